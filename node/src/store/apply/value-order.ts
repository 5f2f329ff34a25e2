// Sorts a range by value, the one order that the index cannot provide.
import {
  EMPTY_BYTES,
  Selection,
  Slab,
  compareBytes,
  copyBytes,
} from '../../foundation/base/index.ts';
import { latin1FromRange, textOrder, type Order, type Steps } from '../../foundation/base/index.ts';
import type { EncodedSink, RangeCursor, ReadAhead } from '../storage/index.ts';
import { KeyValue } from '../../foundation/wire/gen/kv.ts';
import { SortOrder, type RangeRequest } from '../../foundation/wire/gen/rpc.ts';
import { decode, encode } from '../../foundation/wire/index.ts';
import { MANY_COPIES } from './result-keys.ts';

const STEP_KEYS = 256;
const START_BYTES = 128;

interface Candidate {
  /** The start of the value, as latin1. Strings are ten times as fast to compare as bytes. */
  readonly start: string;
  /** Only needed if `start` is not all of it. */
  readonly value: Uint8Array;
  readonly encoded: Uint8Array;
}

function byValue(a: Candidate, b: Candidate): number {
  if (a.start !== b.start || a.start.length < START_BYTES) return textOrder(a.start, b.start);
  return compareBytes(a.value, b.value);
}

/**
 * Passes the cursor's keys to `sink` in the request's order.
 * @returns whether the request's limit has excluded a key
 */
export function* readByValue(
  cursor: RangeCursor,
  request: RangeRequest,
  sink: EncodedSink,
  memory: ReadAhead,
): Steps<boolean> {
  const isDescending = request.sortOrder === SortOrder.DESCEND;
  const order: Order<Candidate> = isDescending ? (a, b) => byValue(b, a) : byValue;
  const selection = new Selection(order, request.limit);
  let copies: Slab | undefined;
  const add = (encoded: Uint8Array): void => {
    const { value } = decode(KeyValue, encoded);
    const start = latin1FromRange(value, 0, Math.min(value.length, START_BYTES));
    if (!selection.wants({ start, value, encoded })) return;
    // A shared buffer would keep the keys alive that a limit drops.
    if (request.limit <= 0 && selection.items.length === MANY_COPIES) copies = new Slab();
    const copy = copies?.copy(encoded) ?? copyBytes(encoded);
    const kept = start.length < START_BYTES ? EMPTY_BYTES : decode(KeyValue, copy).value;
    selection.items.push({ start, value: kept, encoded: copy });
  };
  for (const _ of cursor.read({ add }, memory)) {
    yield* selection.trim();
    yield;
  }
  yield* selection.finish();
  const { items, more } = selection;
  for (const [at, { encoded }] of items.entries()) {
    sink.add(request.keysOnly ? withoutValue(encoded) : encoded, items.length - at - 1);
    if (at % STEP_KEYS === STEP_KEYS - 1) yield;
  }
  return more;
}

const withoutValue = (encoded: Uint8Array): Uint8Array =>
  encode(KeyValue, { ...decode(KeyValue, encoded), value: EMPTY_BYTES });
