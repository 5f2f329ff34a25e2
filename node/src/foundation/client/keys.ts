// Key, value and range conversions.
import { copyBytes, type KeyRange } from '../base/bytes.ts';
import { EMPTY_BYTES, utf8FromText } from '../base/text.ts';
import { check } from './arguments.ts';

/** A key or value. Strings are encoded as UTF-8. */
export type Bytes = string | Uint8Array;

/** Extends a key to a range. Set at most one option; with none, only the key itself is selected. */
export interface KeySelector {
  /** Selects all keys with the key as their prefix. An empty key selects all keys. */
  readonly prefix?: boolean;
  /** Selects all keys in [key, rangeEnd). */
  readonly rangeEnd?: Bytes;
  /** Selects all keys greater than or equal to the key. */
  readonly fromKey?: boolean;
}

const ZERO = new Uint8Array([0]);

export const SELECTORS = ['prefix', 'rangeEnd', 'fromKey'];

export const toBytes = (bytes: Bytes): Uint8Array =>
  typeof bytes === 'string' ? utf8FromText(bytes) : bytes;

/**
 * Serializes a value as JSON for use as a key's value. `KeyValue.json` parses it.
 * @example await client.put('jobs/1', json({ state: 'new' }));
 * @throws TypeError for values that JSON cannot represent: undefined, functions, bigints and
 * circular references
 */
export function json(value: unknown): string {
  const text: string | undefined = JSON.stringify(value);
  if (text === undefined) throw new TypeError(`cannot serialize ${typeof value} as JSON`);
  return text;
}

/** @throws TypeError if more than one selector is set */
export function keyRange(key: Bytes, selector: KeySelector = {}): KeyRange {
  check({ key, ...(selector.rangeEnd !== undefined && { rangeEnd: selector.rangeEnd }) });
  const start = toBytes(key);
  const { prefix = false, fromKey = false, rangeEnd } = selector;
  if ([prefix, fromKey, rangeEnd !== undefined].filter(Boolean).length > 1) {
    throw new TypeError('set only one of prefix, rangeEnd and fromKey');
  }
  if (rangeEnd !== undefined) return { key: start, rangeEnd: toBytes(rangeEnd) };
  if (fromKey) return { key: start.length === 0 ? ZERO : start, rangeEnd: ZERO };
  if (!prefix) return { key: start, rangeEnd: EMPTY_BYTES };
  if (start.length === 0) return { key: ZERO, rangeEnd: ZERO };
  return { key: start, rangeEnd: prefixEnd(start) };
}

/**
 * Returns the first key after all keys with `prefix`, or [0] (the end of the keyspace) if there is
 * none.
 */
export function prefixEnd(prefix: Uint8Array): Uint8Array {
  for (let i = prefix.length - 1; i >= 0; i--) {
    const byte = prefix[i] ?? 0;
    if (byte === 0xff) continue;
    const end = copyBytes(prefix, 0, i + 1);
    end[i] = byte + 1;
    return end;
  }
  return ZERO;
}

/** Whether `rangeEnd` means the end of the keyspace. */
export function isAtEnd(rangeEnd: Uint8Array): boolean {
  return rangeEnd.length === 1 && rangeEnd[0] === 0;
}
