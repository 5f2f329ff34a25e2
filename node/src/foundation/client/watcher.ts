// The hub's state for one watch: its request and its progress.
import type { Event as WireEvent } from '../wire/gen/kv.ts';
import {
  FilterType,
  WatchCreateRequest,
  type WatchResponse as WireResponse,
} from '../wire/gen/rpc.ts';
import { keyRange, type Bytes } from './keys.ts';
import type { Namespace } from './namespace.ts';
import { headerOf } from './results.ts';
import { watchEvent, type WatchEvent, type WatchOptions, type Watch } from './watch.ts';

export class Watcher {
  /** Resolves with the revision at which the server first confirmed the watch. */
  readonly created: Promise<number>;
  sink!: Watch;
  onEnd: (() => void) | undefined;
  /** The server's ID for the watch on the current stream. */
  watchId: bigint | undefined;
  /** The consumer is slow, so the watch is kept off the stream. */
  isParked = false;
  hasEnded = false;
  readonly #request: WatchCreateRequest;
  readonly #namespace: Namespace | undefined;
  /** The first undelivered revision; 0 until the server reports the current revision. */
  #nextRevision: number;
  #fragments: WireEvent[] = [];
  #wasConfirmed = false;
  #resolveCreated!: (revision: number) => void;
  #rejectCreated!: (error: unknown) => void;

  constructor(key: Bytes, options: WatchOptions, namespace?: Namespace) {
    this.#namespace = namespace;
    const range = keyRange(key, options);
    const filters: number[] = [];
    if (options.noPut) filters.push(FilterType.NOPUT);
    if (options.noDelete) filters.push(FilterType.NODELETE);
    this.#request = WatchCreateRequest.create({
      ...(namespace?.watched(range) ?? range),
      filters,
      prevKv: options.prevKv ?? false,
      progressNotify: options.progressNotify ?? false,
      fragment: options.fragment ?? true,
    });
    this.#nextRevision = options.startRevision ?? 0;
    this.created = new Promise((resolve, reject) => {
      this.#resolveCreated = resolve;
      this.#rejectCreated = reject;
    });
  }

  /** Starts at the first undelivered revision. */
  createRequest(): WatchCreateRequest {
    return { ...this.#request, startRevision: this.#nextRevision };
  }

  confirmed(response: WireResponse): void {
    const { revision } = headerOf(response.header);
    this.watchId = response.watchId;
    // Pin the start revision, so that a reconnect misses no events.
    if (this.#nextRevision === 0) this.#nextRevision = revision + 1;
    if (this.#wasConfirmed) this.sink.resumed();
    this.#wasConfirmed = true;
    this.#resolveCreated(revision);
  }

  /** Discards incomplete fragments, which are requested again. */
  disconnected(): void {
    this.watchId = undefined;
    this.#fragments = [];
  }

  received(response: WireResponse): void {
    if (response.fragment || this.#fragments.length > 0) {
      for (const event of response.events) this.#fragments.push(event);
      if (response.fragment) return;
      response.events = this.#fragments;
      this.#fragments = [];
    }
    if (response.events.length === 0) return this.progressed(response);
    const events: WatchEvent[] = [];
    let lastRevision = 0;
    for (const raw of response.events) {
      this.#namespace?.shortenEvent(raw);
      const event = watchEvent(raw);
      if (event === undefined) continue;
      lastRevision = event.kv.modRevision;
      events.push(event);
    }
    this.#deliver(response, events, lastRevision);
  }

  /**
   * Handles a progress notification: all events up to the header's revision have been delivered.
   */
  progressed(response: WireResponse): void {
    this.#deliver(response, [], headerOf(response.header).revision);
  }

  end(error: unknown): void {
    if (this.hasEnded) return;
    this.hasEnded = true;
    this.onEnd?.();
    this.#rejectCreated(error ?? new Error('the watch was canceled'));
    this.sink.finish(error);
  }

  #deliver(response: WireResponse, events: WatchEvent[], revision: number): void {
    // A watch may start at a future revision, which progress must not move back.
    this.#nextRevision = Math.max(this.#nextRevision, revision + 1);
    this.sink.push({ header: headerOf(response.header), events, revision });
  }
}
