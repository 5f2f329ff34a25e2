// The public side of a watch: an async iterator of responses, or callbacks.
import { EventType, type Event as WireEvent } from '../wire/gen/kv.ts';
import type { Bytes, KeySelector } from './keys.ts';
import { KeyValue, keyValueOf, type Header } from './results.ts';

export interface WatchOptions extends KeySelector {
  /**
   * The first revision to deliver. By default, the watch starts with the first change after its
   * creation.
   */
  readonly startRevision?: number;
  /** Includes the previous key-value pair in events, unless it has been compacted. */
  readonly prevKv?: boolean;
  /** Filters out put events. */
  readonly noPut?: boolean;
  /** Filters out delete events. */
  readonly noDelete?: boolean;
  /**
   * Requests periodic empty responses while there are no events, so that `revision` keeps
   * advancing.
   */
  readonly progressNotify?: boolean;
  /** Lets the server split large responses, which the client reassembles. Default: true. */
  readonly fragment?: boolean;
  /**
   * Fails the watch if it is not established within this time. By default, it waits for members
   * that are down, and fails after the client's `timeoutMs` only if the TLS settings are wrong.
   */
  readonly timeoutMs?: number;
  /** Cancels the watch and ends the iteration. */
  readonly signal?: AbortSignal;
  /**
   * Maximum number of events buffered for a slow iterator. Beyond it, the watch pauses, and resumes
   * from its revision when the iterator catches up. Default: 10,000.
   */
  readonly maxBufferedEvents?: number;
}

/** A change to one key. */
export interface WatchEvent {
  readonly type: 'put' | 'delete';
  /** For a delete, contains only the key and the revision of the deletion. */
  readonly kv: KeyValue;
  readonly prevKv: KeyValue | undefined;
}

/**
 * The events of one or more complete revisions, in order. A progress notification has no events.
 */
export interface WatchResponse {
  readonly header: Header;
  readonly events: WatchEvent[];
  /** Everything up to this revision has been delivered. */
  readonly revision: number;
}

/** The callback interface of a watch. Callbacks run as responses arrive and must not throw. */
export interface WatchListener {
  events(response: WatchResponse): void;
  progress?(response: WatchResponse): void;
  /** The watch has resumed on a new stream after a failure. No events are lost or duplicated. */
  resumed?(): void;
  /** The watch has ended. `error` is undefined if it was canceled by `cancel` or its signal. */
  end?(error: unknown): void;
}

/** Lets a watch control the hub that carries it. */
export interface WatchControl {
  cancel(): void;
  /** Pauses the watch until `unpark`, because the consumer is slow. */
  park(): void;
  unpark(): void;
}

const DEFAULT_MAX_BUFFERED_EVENTS = 10_000;

/**
 * A running watch. Iterate over it once, or pass a listener when you create it. It survives
 * reconnects and endpoint changes. It ends when you call `cancel` or leave the iteration, or with
 * an error such as WatchCompactedError or PermissionDenied.
 * @example
 * using watch = client.watch('jobs/', { prefix: true }); // canceled at the end of the block
 */
export class Watch implements AsyncIterable<WatchResponse>, Disposable {
  /**
   * Resolves with the store's revision once the watch is established; all later changes are
   * delivered. Rejects if the watch ends first.
   */
  readonly created: Promise<number>;
  readonly key: Bytes;
  readonly #maxBuffered: number;
  readonly #listener: WatchListener | undefined;
  readonly #control: WatchControl;
  readonly #queue: WatchResponse[] = [];
  readonly #waiting: (() => void)[] = [];
  #queuedEvents = 0;
  #parked = false;
  #ended = false;
  #error: unknown;

  /** @internal */
  constructor(
    key: Bytes,
    created: Promise<number>,
    control: WatchControl,
    options: WatchOptions,
    listener: WatchListener | undefined,
  ) {
    this.key = key;
    this.created = created;
    created.catch(() => undefined); // an iterating caller gets the error from the iterator
    this.#control = control;
    this.#maxBuffered = options.maxBufferedEvents ?? DEFAULT_MAX_BUFFERED_EVENTS;
    this.#listener = listener ?? undefined;
  }

  /** Ends the watch. Responses that have already arrived can still be iterated. */
  cancel(): void {
    this.#control.cancel();
  }

  [Symbol.dispose](): void {
    this.cancel();
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<WatchResponse, void, void> {
    try {
      for (;;) {
        const response = this.#shift();
        if (response !== undefined) yield response;
        else if (this.#ended && this.#error !== undefined) throw this.#error;
        else if (this.#ended) return;
        else await new Promise<void>((resolve) => this.#waiting.push(resolve));
      }
    } finally {
      this.cancel();
    }
  }

  /** @internal */
  push(response: WatchResponse): void {
    if (this.#listener !== undefined) {
      if (response.events.length > 0) this.#listener.events(response);
      else this.#listener.progress?.(response);
      return;
    }
    this.#queue.push(response);
    this.#queuedEvents += response.events.length;
    if (this.#queuedEvents > this.#maxBuffered && !this.#parked) {
      this.#parked = true;
      this.#control.park();
    }
    this.#wake();
  }

  /** @internal */
  resumed(): void {
    this.#listener?.resumed?.();
  }

  /** @internal */
  finish(error: unknown): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#error = error;
    this.#listener?.end?.(error);
    this.#wake();
  }

  #shift(): WatchResponse | undefined {
    const response = this.#queue.shift();
    if (response === undefined) return undefined;
    this.#queuedEvents -= response.events.length;
    if (this.#parked && this.#queuedEvents * 2 <= this.#maxBuffered) {
      this.#parked = false;
      this.#control.unpark();
    }
    return response;
  }

  #wake(): void {
    for (const resolve of this.#waiting.splice(0)) resolve();
  }
}

export function watchEvent(raw: WireEvent): WatchEvent | undefined {
  if (raw.kv === undefined) return undefined;
  return {
    type: raw.type === EventType.DELETE ? 'delete' : 'put',
    kv: new KeyValue(raw.kv),
    prevKv: keyValueOf(raw.prevKv),
  };
}
