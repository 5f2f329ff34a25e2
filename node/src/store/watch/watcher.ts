// A watcher: its options, its position in the history, and its state in the hub.
import type { WatchId } from '../../foundation/base/ids.ts';
import type { SharedEvent } from './shared-event.ts';
import type { ClientCosts } from '../../foundation/base/client-costs.ts';
import type { Holder } from '../../foundation/base/shared-budget.ts';
import type { CallContext } from '../../foundation/base/call.ts';

/** The end of an open-ended range. Keys are latin1, so this character sorts after all of them. */
export const END_OF_KEYS = '\uffff';

export interface WatchOptions {
  /** Encoded as latin1. */
  readonly key: string;
  /**
   * Exclusive. Undefined watches only `key`, and END_OF_KEYS watches everything from `key` onward.
   */
  readonly end: string | undefined;
  /** The first revision to report, which may be in the future. 0 means the next revision. */
  readonly startRevision: number;
  /** Whether events include the previous key-value. */
  readonly prevKv: boolean;
  readonly noPut: boolean;
  readonly noDelete: boolean;
  readonly progressNotify: boolean;
  /** Whether a large response may be split between events of one revision. */
  readonly fragment: boolean;
}

const MAX_SMALL_ID = BigInt(Number.MAX_SAFE_INTEGER);

/**
 * - synced: up to date, and receives new events immediately.
 * - behind: reading old events until it catches up (etcd's unsynced).
 * - parked: its sink is full, so only its revision is kept until the sink drains (etcd's victims).
 */
export type WatcherState = 'synced' | 'behind' | 'parked' | 'ended';

/** The part of a WatchStream that is reached through its watchers. */
export interface WatcherStream {
  readonly sink: WatchSink;
  readonly watchers: Map<WatchId, Watcher>;
  readonly blocked: boolean;
  readonly recovering: boolean;
  readonly wanting: Watcher[];
  behindCount: number;
  heldBytes: number;
  readonly holder: Holder;
  admits(watcher: Watcher, events: readonly SharedEvent[], copies?: number): boolean;
  block(isWritable: boolean, events: number): void;
  settle(): void;
  endCompacted(watcher: Watcher, compactRevision: number): void;
}

export class Watcher {
  readonly id: WatchId;
  /**
   * The ID as a number, or −1 if it is outside [0, 2^53). Lets most IDs be encoded without bigint
   * arithmetic.
   */
  readonly smallId: number;
  readonly stream: WatcherStream;
  readonly options: WatchOptions;
  /** Events before this revision were already delivered or were not requested. */
  minRevision = 0;
  /**
   * Where a client would resume it: after the last event or progress notification that it was sent.
   */
  resumeRevision = 0;
  state: WatcherState = 'ended';
  /** Number of events sent to this watcher. */
  events = 0;
  /** Whether no event has been sent since the last progress notification was due. */
  quiet = true;

  /** The watcher's position in its group's index. */
  list: Watcher[] | undefined = undefined;
  slot = -1;
  /** Events collected for this watcher in the current pass. */
  batch: SharedEvent[] | undefined = undefined;
  /** The size that `batch` will have when it is encoded. */
  batchBytes = 0;

  constructor(id: WatchId, stream: WatcherStream, options: WatchOptions) {
    this.id = id;
    this.smallId = id >= 0n && id <= MAX_SMALL_ID ? Number(id) : -1;
    this.stream = stream;
    this.options = options;
  }

  /** Approximate memory use. */
  get heldBytes(): number {
    return heldBytesOf(this.options);
  }

  wants(event: SharedEvent): boolean {
    return event.isDelete ? !this.options.noDelete : !this.options.noPut;
  }
}

export const wantsPrevious = (watcher: Watcher): boolean => watcher.options.prevKv;

const WATCHER_BYTES = 600;

/**
 * Estimates a watcher's memory. A client can open any number of watchers, with keys of any length.
 */
export function heldBytesOf({ key, end }: WatchOptions): number {
  return WATCHER_BYTES + key.length + (end?.length ?? 0);
}

/**
 * Receives a stream's messages. Each send method always accepts the message, and returns false if
 * the sink is now full.
 */
export interface WatchSink {
  /** The client that the stream's costs are charged to. */
  readonly client?: ClientCosts | undefined;
  /** The call that the watchers belong to, if any. */
  readonly call?: CallContext;
  /**
   * Whether there is memory to send these events to `copies` watchers like this one. If not,
   * `drained` waits for it.
   */
  admits?(watcher: Watcher, events: readonly SharedEvent[], copies: number): boolean;
  /** Reserves memory for the watcher's batch so far, if that is possible without waiting. */
  tryReserve?(watcher: Watcher): boolean;
  /** What the transport allocates to send the watcher's batch, besides the encoded events. */
  copyBytes?(watcher: Watcher): number;
  /**
   * Sends the watcher's events for one or more complete revisions. It has then seen everything up
   * to `revision`.
   */
  sendEvents(watcher: Watcher, revision: number, events: readonly SharedEvent[]): boolean;
  /** Like `sendEvents` for each of `watchers`, which all belong to one stream. */
  sendToAll(
    watchers: readonly Watcher[],
    revision: number,
    events: readonly SharedEvent[],
  ): boolean;
  /**
   * The watcher, or with INVALID_WATCH_ID every watcher of the stream, has seen everything up to
   * `revision`.
   */
  sendProgress(watchId: WatchId, revision: number): boolean;
  /** The watcher was canceled because its next revision is compacted. */
  sendCompacted(watchId: WatchId, compactRevision: number): boolean;
  /** Resolves when the sink can accept more, or is closed. */
  drained(): Promise<void>;
}
