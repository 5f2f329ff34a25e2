// Encodes watch responses. Each event and header is encoded once and shared by all watchers that
// receive it.
import {
  EMPTY_BYTES,
  MESSAGE_PREFIX_BYTES,
  MessageBlock,
  present,
  writeMessagePrefix,
  type WatchId,
} from '../../foundation/base/index.ts';
import { WatchResponse, type ResponseHeader } from '../../foundation/wire/gen/rpc.ts';
import { Writer, bigVarintSize, encode, varintSize } from '../../foundation/wire/index.ts';
import { pieceAt, wantsPrevious, type SharedEvent, type Watcher } from '../watch/index.ts';
import { headerOf, type MemberApi } from './member-api.ts';

/** `fragment: true`, field 7 of WatchResponse. */
const FRAGMENT_FIELD = new Uint8Array([56, 1]);

/** Encodes the `header` field. Caches the last value, which is usually needed again. */
export class HeaderField {
  private revision = -1;
  private term = -1;
  private bytes: Uint8Array = new Uint8Array(0);

  of(member: MemberApi, revision: number): Uint8Array {
    const { term } = member.raft();
    if (revision !== this.revision || term !== this.term) {
      const header = headerOf(member, revision);
      this.bytes = encode(WatchResponse, WatchResponse.create({ header }));
      this.revision = revision;
      this.term = term;
    }
    return this.bytes;
  }
}

/**
 * A block of consecutive responses that deliver the same events to several watchers of one call.
 * All calls can share one instance, because it is written out before the next `fill`.
 */
export class ResponseBlock extends MessageBlock {
  size = 0;
  private headerField: Uint8Array = EMPTY_BYTES;
  private watchers: readonly Watcher[] = [];
  private events: readonly SharedEvent[] = [];

  fill(
    headerField: Uint8Array,
    watchers: readonly Watcher[],
    events: readonly SharedEvent[],
  ): this {
    this.headerField = headerField;
    this.watchers = watchers;
    this.events = events;
    const plainBytes = eventBytes(events, false);
    const fullBytes = watchers.some(wantsPrevious) ? eventBytes(events, true) : 0;
    const fixedBytes = MESSAGE_PREFIX_BYTES + headerField.length;
    let size = 0;
    for (const watcher of watchers) {
      size += fixedBytes + idFieldSize(watcher) + (wantsPrevious(watcher) ? fullBytes : plainBytes);
    }
    this.size = size;
    return this;
  }

  get count(): number {
    return this.watchers.length;
  }

  write(target: Uint8Array, at: number): void {
    const { watchers } = this;
    const writer = new Writer(target, at);
    let first = 0;
    while (first < watchers.length) first = this.writeIdentical(first, writer);
  }

  /**
   * Writes the response for the watcher at `first`, then copies it for the following watchers whose
   * responses differ only in the ID, doubling the copied span each time. Returns the index of the
   * next watcher to write.
   */
  private writeIdentical(first: number, writer: Writer): number {
    const { watchers, headerField } = this;
    const { bytes: target, position: start } = writer;
    this.writeOne(present(watchers[first], 'first < watchers.length'), writer);
    const size = writer.position - start;
    const hi = this.endOfIdentical(first);
    const end = start + size * (hi - first);
    for (let done = size; start + done < end; done *= 2) {
      target.copyWithin(start + done, start, Math.min(start + done, end - done));
    }
    const toId = MESSAGE_PREFIX_BYTES + headerField.length;
    for (let i = first + 1, at = start + size; i < hi; i++, at += size) {
      writer.position = at + toId;
      writeIdField(present(watchers[i], 'i < watchers.length'), writer);
    }
    writer.position = end;
    return hi;
  }

  private writeOne(watcher: Watcher, writer: Writer): void {
    const { headerField, events } = this;
    const target = writer.bytes;
    const start = writer.position;
    writer.position = start + MESSAGE_PREFIX_BYTES;
    copyTo(writer, headerField);
    writeIdField(watcher, writer);
    const { prevKv } = watcher.options;
    for (let at = 0; at < events.length;) {
      const piece = pieceAt(events, at);
      copyTo(writer, piece.encoded(prevKv));
      at += piece.count;
    }
    writeMessagePrefix(target, start, writer.position - start - MESSAGE_PREFIX_BYTES);
  }

  private endOfIdentical(first: number): number {
    const { watchers } = this;
    const like = present(watchers[first], 'first < watchers.length');
    const idSize = idFieldSize(like);
    let hi = first + 1;
    for (; hi < watchers.length; hi++) {
      const watcher = present(watchers[hi], 'hi < watchers.length');
      if (wantsPrevious(watcher) !== wantsPrevious(like) || idFieldSize(watcher) !== idSize) break;
    }
    return hi;
  }
}

/** Like `eventBytes`, but encodes nothing. */
export function measureEvents(events: readonly SharedEvent[], prevKv: boolean): number {
  let bytes = 0;
  for (let at = 0; at < events.length;) {
    const piece = pieceAt(events, at);
    bytes += piece.sizeBytes(prevKv);
    at += piece.count;
  }
  return bytes;
}

function eventBytes(events: readonly SharedEvent[], prevKv: boolean): number {
  let bytes = 0;
  for (let at = 0; at < events.length;) {
    const piece = pieceAt(events, at);
    bytes += piece.encoded(prevKv).length;
    at += piece.count;
  }
  return bytes;
}

function copyTo(writer: Writer, part: Uint8Array): void {
  writer.bytes.set(part, writer.position);
  writer.position += part.length;
}

const WATCH_ID_TAG = 16;

function idFieldSize({ smallId, id }: Watcher): number {
  if (smallId === 0) return 0;
  return 1 + (smallId > 0 ? varintSize(smallId) : bigVarintSize(id));
}

function writeIdField({ smallId, id }: Watcher, writer: Writer): void {
  if (smallId === 0) return;
  writer.varint(WATCH_ID_TAG);
  if (smallId > 0) writer.varint(smallId);
  else writer.bigVarint(id);
}

/** Returns the parts of a single response with all `events`, without copying them. */
export function eventParts(
  headerField: Uint8Array,
  watcher: Watcher,
  events: readonly SharedEvent[],
): Uint8Array[] {
  const parts = [headerField, idField(watcher)];
  for (let at = 0; at < events.length;) {
    const piece = pieceAt(events, at);
    parts.push(piece.encoded(watcher.options.prevKv));
    at += piece.count;
  }
  return parts;
}

function idField(watcher: Watcher): Uint8Array {
  const writer = new Writer(new Uint8Array(idFieldSize(watcher)));
  writeIdField(watcher, writer);
  return writer.bytes;
}

/**
 * Like `eventParts`, but splits the events into responses below `maxBytes` where possible. All but
 * the last are marked as fragments.
 */
export function fragmentParts(
  headerField: Uint8Array,
  watcher: Watcher,
  events: readonly SharedEvent[],
  maxBytes: number,
): Uint8Array[][] {
  const whole = eventParts(headerField, watcher, events);
  if (events.length < 2 || lengthOf(whole) < maxBytes) return [whole];
  const responses: Uint8Array[][] = [];
  const head = whole.slice(0, 2);
  const headLength = lengthOf(head);
  let current: Uint8Array[] = [];
  let length = headLength + FRAGMENT_FIELD.length;
  for (const event of whole.slice(2)) {
    if (current.length > 0 && length + event.length >= maxBytes) {
      responses.push([...head, FRAGMENT_FIELD, ...current]);
      current = [];
      length = headLength + FRAGMENT_FIELD.length;
    }
    current.push(event);
    length += event.length;
  }
  responses.push([...head, ...current]);
  return responses;
}

/** A response without events. */
export function controlResponse(
  header: ResponseHeader,
  watchId: WatchId,
  more: Partial<WatchResponse> = {},
): WatchResponse {
  return WatchResponse.create({ header, watchId, ...more });
}

function lengthOf(parts: readonly Uint8Array[]): number {
  let length = 0;
  for (const part of parts) length += part.length;
  return length;
}
