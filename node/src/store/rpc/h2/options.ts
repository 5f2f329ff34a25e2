// The settings and shared state that a connection gets from its server.
import type { Logger } from '../../../foundation/base/logger.ts';
import type { Clock } from '../../../foundation/base/world.ts';
import type { ProcessBudget } from '../memory/budget.ts';
import type { Connection } from './connection.ts';
import type { FairScheduler } from './fair-scheduler.ts';
import type { FlushQueue } from './sender.ts';
import type { Stream } from './stream.ts';

export interface ConnectionOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly budget: ProcessBudget;
  readonly flushQueue: FlushQueue;
  readonly readScheduler: FairScheduler;
  /** A stream's receive window, before any extension for an oversized message. */
  readonly streamWindowBytes: number;
  readonly connectionWindowBytes: number;
  /** SETTINGS_MAX_HEADER_LIST_SIZE. Also limits the encoded block. */
  readonly maxHeaderListBytes: number;
  readonly maxConcurrentStreams: number;
  /** Reading pauses while more than this is waiting to be written. */
  readonly pauseBytes: number;
  readonly keepaliveMinTimeMs: number;
  /** 0 disables server pings. */
  readonly keepaliveIntervalMs: number;
  readonly keepaliveTimeoutMs: number;
  /** Must set `stream.sink`, and call `connection.callSettled` once when the handler settles. */
  readonly onRequest: (stream: Stream) => void;
  readonly onClose: (connection: Connection) => void;
}
