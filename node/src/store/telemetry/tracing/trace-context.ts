// Parses the W3C Trace Context headers of a request (https://www.w3.org/TR/trace-context/).
import type { CallContext } from '../../../foundation/base/index.ts';

/** The only flag that has an effect: the client is recording this trace. */
export const SAMPLED = 1;
const KNOWN_FLAGS = 3;
/** The standard allows dropping a longer `tracestate`. Each queued span would keep it. */
const MAX_STATE_LENGTH = 512;

/** Identifies a span to its children. */
export interface SpanContext {
  /** 16 bytes. */
  readonly traceId: Uint8Array;
  /** 8 bytes. */
  readonly spanId: Uint8Array;
  readonly flags: number;
  /** Vendor-specific `tracestate`, passed on unchanged. */
  readonly state: string;
}

const TRACEPARENT = new RegExp(
  '^(?<version>[0-9a-f]{2})-(?<trace>[0-9a-f]{32})-(?<span>[0-9a-f]{16})' +
    '-(?<flags>[0-9a-f]{2})(?<more>-.*)?$',
);

/** Returns the client's span for `call`, or undefined if the header is missing or invalid. */
export function parentOf(call: CallContext): SpanContext | undefined {
  const header = call.header('traceparent');
  const parts = header === undefined ? undefined : TRACEPARENT.exec(header)?.groups;
  if (parts === undefined) return undefined;
  const { version, trace = '', span = '', more } = parts;
  const flags = Number.parseInt(parts['flags'] ?? '', 16);
  if (version === 'ff' || /^0+$/.test(trace) || /^0+$/.test(span)) return undefined;
  // Only later versions may add fields or flags.
  if (version === '00' && (more !== undefined || flags > KNOWN_FLAGS)) return undefined;
  const state = call.header('tracestate') ?? '';
  return {
    traceId: Buffer.from(trace, 'hex'),
    spanId: Buffer.from(span, 'hex'),
    flags: flags & KNOWN_FLAGS,
    state: state.length > MAX_STATE_LENGTH ? '' : state,
  };
}
