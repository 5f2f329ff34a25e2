// An event shared by any number of watchers. It is encoded at most once with prev_kv and once
// without. Its size is known without encoding it, so that memory can be reserved first.
import { assert, present } from '../../foundation/base/assert.ts';
import { latin1FromBytes, uninitializedBytes, writeLatin1 } from '../../foundation/base/bytes.ts';
import { DataLossError } from '../../foundation/base/errors.ts';
import { EMPTY_BYTES } from '../../foundation/base/text.ts';
import { EventType, KeyValue, type Event } from '../../foundation/wire/gen/kv.ts';
import { Writer, delimitedSize, varintSize } from '../../foundation/wire/writer.ts';
import { StoredEvent, type VersionReader, type WatchableStore } from './store.ts';

/** Tags of WatchResponse.events, and of the fields of Event and KeyValue. */
const EVENTS_TAG = 90;
const TYPE_TAG = 8;
const KV_TAG = 18;
const PREVIOUS_TAG = 26;
const KEY_TAG = 10;
const MOD_REVISION_TAG = 24;
/** The tag and value of Event.type. A put has the default value, which is omitted. */
const TYPE_BYTES = 2;
/** The size of a single-event WatchResponse, excluding the key and value. */
const RESPONSE_BYTES = 64;
/** Larger buffers are not zeroed, and count toward the next garbage collection. */
const LARGE_BYTES = 16 * 1024;

export class SharedEvent {
  /** As latin1. */
  readonly key: string;
  readonly revision: number;
  /** The pre-encoded run that starts with this event, if any. */
  run: EventRun | undefined = undefined;
  /**
   * What was put: decoded if it is new, and encoded if it is from the history. Undefined for a
   * deletion, of which one revision can hold millions.
   */
  private readonly put: KeyValue | StoredEvent | undefined;
  readonly store: WatchableStore;
  private plain: Uint8Array | undefined = undefined;
  private withPrevious: Uint8Array | undefined = undefined;
  /** The size of the previous KeyValue, once it has been measured. */
  private previousBytes: number | undefined = undefined;
  /** A view of the store's page, which saves reading a measured value again. */
  private previous: Uint8Array | undefined = undefined;

  constructor(event: Event | StoredEvent, store: WatchableStore) {
    const isDelete = event.type === EventType.DELETE;
    this.store = store;
    if (event instanceof StoredEvent) {
      this.put = isDelete ? undefined : event;
      this.key = event.key;
      this.revision = event.revision;
    } else {
      const kv = present(event.kv, 'an event has a key-value');
      this.put = isDelete ? undefined : kv;
      this.key = latin1FromBytes(kv.key);
      this.revision = kv.modRevision;
    }
  }

  get count(): number {
    return 1;
  }

  get isDelete(): boolean {
    return this.put === undefined;
  }

  /** May decode the event on every call. */
  get kv(): KeyValue {
    const { put = new StoredEvent(this.key, this.revision, EMPTY_BYTES) } = this;
    return put instanceof StoredEvent ? put.kv : put;
  }

  /** The length of the key plus that of the value. */
  get payloadBytes(): number {
    const { put, key } = this;
    return key.length + (put instanceof StoredEvent ? put.valueBytes : (put?.value.length ?? 0));
  }

  /** Approximate response size for one watcher. prev_kv can be far larger than the event. */
  responseBytes(prevKv: boolean): number {
    return RESPONSE_BYTES + (prevKv ? this.encoded(true).length : this.payloadBytes);
  }

  /** Whether a watcher needs the previous value. */
  get isMeasured(): boolean {
    return this.previousBytes !== undefined;
  }

  /** The length of `encoded`, or more if the previous value has been compacted since. */
  sizeBytes(prevKv: boolean): number {
    if (!prevKv) return this.plain?.length ?? this.fieldBytes(0);
    if (this.withPrevious !== undefined) return this.withPrevious.length;
    return this.fieldBytes((this.previousBytes ??= this.readPrevious().length));
  }

  /** Returns the size of the previous value. Call `forgetPrevious` before the next write. */
  measurePrevious(reader: VersionReader): number {
    this.previous = this.readPrevious(reader);
    return (this.previousBytes = this.previous.length);
  }

  /** Keeps only the size of the previous value. */
  forgetPrevious(): void {
    this.previous = undefined;
  }

  /**
   * Encodes the event as a WatchResponse `events` field. With `prevKv`, it includes the previous
   * value unless that is compacted or damaged. The result is cached and shared.
   */
  encoded(prevKv: boolean): Uint8Array {
    if (prevKv) return (this.withPrevious ??= this.encode(this.readPrevious()));
    return (this.plain ??= this.encode(EMPTY_BYTES));
  }

  /** The encoded KeyValue before this event, or empty. Valid until the next write. */
  readPrevious(reader: VersionReader = this.store): Uint8Array {
    if (this.previous !== undefined) return this.previous;
    if (this.isCreation) return EMPTY_BYTES;
    try {
      return reader.encodedAt(this.key, this.revision - 1) ?? EMPTY_BYTES;
    } catch (error) {
      // Clients already handle a missing prev_kv: kube-apiserver lists the objects again.
      if (error instanceof DataLossError) return EMPTY_BYTES;
      throw error;
    }
  }

  /** The number of bytes that `write` writes. */
  fieldBytes(previousBytes: number): number {
    return 1 + delimitedSize(this.messageBytes(this.kvBytes, previousBytes));
  }

  /** @param previous an encoded KeyValue, or empty */
  write(previous: Uint8Array, writer: Writer): void {
    const { kvBytes } = this;
    writer.varint(EVENTS_TAG);
    writer.varint(this.messageBytes(kvBytes, previous.length));
    if (this.isDelete) {
      writer.varint(TYPE_TAG);
      writer.varint(EventType.DELETE);
    }
    writer.varint(KV_TAG);
    writer.varint(kvBytes);
    this.writeKv(writer);
    if (previous.length === 0) return;
    writer.varint(PREVIOUS_TAG);
    writer.bytesField(previous);
  }

  private writeKv(writer: Writer): void {
    const { put, key } = this;
    const { bytes } = writer;
    if (put instanceof StoredEvent) {
      bytes.set(put.encodedKv, writer.position);
      writer.position += put.encodedKv.length;
    } else if (put !== undefined) KeyValue.write(put, writer);
    else {
      writer.varint(KEY_TAG);
      writer.varint(key.length);
      writer.position = writeLatin1(key, bytes, writer.position);
      writer.varint(MOD_REVISION_TAG);
      writer.varint(this.revision);
    }
  }

  private get kvBytes(): number {
    const { put, key, revision } = this;
    if (put === undefined) return 1 + delimitedSize(key.length) + 1 + varintSize(revision);
    return put instanceof StoredEvent ? put.encodedKv.length : KeyValue.sizeOf(put);
  }

  private get isCreation(): boolean {
    const { put } = this;
    return put instanceof StoredEvent ? put.isCreation : put?.createRevision === this.revision;
  }

  private messageBytes(kvBytes: number, previousBytes: number): number {
    const typeBytes = this.isDelete ? TYPE_BYTES : 0;
    const previousFieldBytes = previousBytes > 0 ? 1 + delimitedSize(previousBytes) : 0;
    return typeBytes + 1 + delimitedSize(kvBytes) + previousFieldBytes;
  }

  private encode(previous: Uint8Array): Uint8Array {
    const size = this.fieldBytes(previous.length);
    const writer = new Writer(size < LARGE_BYTES ? new Uint8Array(size) : uninitializedBytes(size));
    this.write(previous, writer);
    assert(writer.position === size, 'an event leaves no byte uninitialized');
    return writer.bytes;
  }
}

/** Consecutive events, encoded together. See event-run.ts. */
export class EventRun {
  readonly last: SharedEvent;
  readonly count: number;
  private readonly events: readonly SharedEvent[];
  private plain: Uint8Array | undefined = undefined;
  private withPrevious: Uint8Array | undefined = undefined;
  private plainBytes: number | undefined = undefined;
  private withPreviousBytes: number | undefined = undefined;

  constructor(events: readonly SharedEvent[]) {
    this.events = events;
    this.count = events.length;
    this.last = present(events.at(-1), 'a run has events');
  }

  /** The concatenation of each event's `encoded` bytes. */
  encoded(prevKv: boolean): Uint8Array {
    if (!prevKv) return (this.plain ??= this.encode([]));
    if (this.withPrevious !== undefined) return this.withPrevious;
    const reader = this.last.store.nearbyReader();
    return (this.withPrevious = this.encode(this.events.map((one) => one.readPrevious(reader))));
  }

  sizeBytes(prevKv: boolean): number {
    return prevKv
      ? (this.withPreviousBytes ??= this.sum(true))
      : (this.plainBytes ??= this.sum(false));
  }

  private sum(prevKv: boolean): number {
    return this.events.reduce((sum, event) => sum + event.sizeBytes(prevKv), 0);
  }

  private encode(previous: readonly Uint8Array[]): Uint8Array {
    const { events } = this;
    let size = 0;
    for (let i = 0; i < events.length; i++) size += events[i]!.fieldBytes(previous[i]?.length ?? 0);
    const writer = new Writer(uninitializedBytes(size));
    for (let i = 0; i < events.length; i++) events[i]!.write(previous[i] ?? EMPTY_BYTES, writer);
    assert(writer.position === size, 'a run leaves no byte uninitialized');
    return writer.bytes;
  }
}
