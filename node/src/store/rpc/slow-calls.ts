// Logs slow calls.
import type { CallContext } from '../../foundation/base/call.ts';
import { durationText } from '../../foundation/base/humanize.ts';
import type { Logger } from '../../foundation/base/logger.ts';
import type { CallObserver } from './grpc/environment.ts';

/** Additional log fields for a slow call. */
export type SlowCallFields = (call: CallContext, durationMs: number) => Record<string, unknown>;

/**
 * Wraps `observer` to log slow unary calls. Streams are excluded, because clients decide how long
 * they last.
 */
export function withSlowCallLog(
  observer: CallObserver = {},
  limitMs: number,
  logger: Logger,
  fieldsOf?: SlowCallFields,
): CallObserver {
  return {
    ...observer,
    finished(path, kind, status, durationMs, call) {
      observer.finished?.(path, kind, status, durationMs, call);
      if (kind !== 'unary' || durationMs <= limitMs) return;
      logger.warn('request stats', {
        method: path,
        'time spent': durationText(durationMs),
        'grpc-code': status,
        ...fieldsOf?.(call, durationMs),
      });
    },
  };
}
