// An event shared by any number of watchers. It is encoded at most once with prev_kv and once
// without.
import { present } from '../base/assert.ts';
import { DataLossError } from '../base/errors.ts';
import { Slab } from '../base/slab.ts';
import { EMPTY_BYTES } from '../base/text.ts';
import { Event, EventType, type KeyValue } from '../wire/gen/kv.ts';
import { Writer, delimitedSize } from '../wire/writer.ts';
import type { WatchableStore } from './store.ts';
import { concatBytes } from '../base/bytes.ts';

/** Tags of the length-delimited fields WatchResponse.events and Event.prev_kv. */
const EVENTS_TAG = 90;
const PREVIOUS_TAG = 26;
/** The size of a single-event WatchResponse, excluding the key and value. */
const RESPONSE_BYTES = 64;

export class SharedEvent {
  readonly type: number;
  readonly kv: KeyValue;
  /** The pre-encoded run that starts with this event, if any. */
  run: EventRun | undefined = undefined;
  readonly count = 1;
  private readonly store: WatchableStore;
  private plain: Uint8Array | undefined = undefined;
  private withPrevious: Uint8Array | undefined = undefined;

  constructor(event: Event, store: WatchableStore) {
    this.type = event.type;
    this.kv = present(event.kv, 'an event has a key-value');
    this.store = store;
  }

  get revision(): number {
    return this.kv.modRevision;
  }

  get isDelete(): boolean {
    return this.type === EventType.DELETE;
  }

  /** Approximate response size for one watcher, excluding prev_kv. */
  get size(): number {
    return RESPONSE_BYTES + this.kv.key.length + this.kv.value.length;
  }

  /** Like `size`, but with prev_kv if requested, which can be far larger than the event. */
  responseBytes(prevKv: boolean): number {
    return prevKv ? RESPONSE_BYTES + this.encoded(true).length : this.size;
  }

  /**
   * Encodes the event as a WatchResponse `events` field. With `prevKv`, it includes the previous
   * value unless that is compacted or damaged. The result is cached and shared.
   */
  encoded(prevKv: boolean): Uint8Array {
    if (prevKv) return (this.withPrevious ??= this.encodeWithPrevious());
    return (this.plain ??= this.encode(EMPTY_BYTES));
  }

  /** Like `encoded`, without caching. */
  encodeUncached(prevKv: boolean, slab: Slab): Uint8Array {
    return prevKv ? this.encodeWithPrevious(slab) : this.encode(EMPTY_BYTES, slab);
  }

  private encodeWithPrevious(slab?: Slab): Uint8Array {
    const isCreation = !this.isDelete && this.kv.createRevision === this.kv.modRevision;
    if (isCreation) return this.encode(EMPTY_BYTES, slab);
    try {
      const previous = this.store.encodedAt(this.kv.key, this.kv.modRevision - 1);
      return this.encode(previous ?? EMPTY_BYTES, slab);
    } catch (error) {
      // Clients already handle a missing prev_kv: kube-apiserver lists the objects again.
      if (error instanceof DataLossError) return this.encode(EMPTY_BYTES, slab);
      throw error;
    }
  }

  /** @param previous an encoded KeyValue, or empty */
  private encode(previous: Uint8Array, slab?: Slab): Uint8Array {
    const event: Event = { type: this.type, kv: this.kv, prevKv: undefined };
    const { length } = previous;
    const size = Event.sizeOf(event) + (length > 0 ? 1 + delimitedSize(length) : 0);
    const fieldBytes = 1 + delimitedSize(size);
    const writer = new Writer(slab?.take(fieldBytes) ?? new Uint8Array(fieldBytes));
    writer.varint(EVENTS_TAG);
    writer.varint(size);
    Event.write(event, writer);
    if (length > 0) {
      writer.varint(PREVIOUS_TAG);
      writer.varint(length);
      writer.bytes.set(previous, writer.position);
    }
    return writer.bytes;
  }
}

/** Consecutive events of one large revision, encoded together. See event-run.ts. */
export class EventRun {
  readonly last: SharedEvent;
  readonly count: number;
  private readonly events: readonly SharedEvent[];
  private plain: Uint8Array | undefined = undefined;
  private withPrevious: Uint8Array | undefined = undefined;

  constructor(events: readonly SharedEvent[]) {
    this.events = events;
    this.count = events.length;
    this.last = present(events.at(-1), 'a run has events');
  }

  /** The concatenation of each event's `encoded` bytes. */
  encoded(prevKv: boolean): Uint8Array {
    if (prevKv) return (this.withPrevious ??= this.joined(true));
    return (this.plain ??= this.joined(false));
  }

  get encodedBytes(): number {
    return (this.plain?.length ?? 0) + (this.withPrevious?.length ?? 0);
  }

  private joined(prevKv: boolean): Uint8Array {
    const slab = new Slab();
    return concatBytes(this.events.map((event) => event.encodeUncached(prevKv, slab)));
  }
}
