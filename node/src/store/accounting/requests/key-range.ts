// Key ranges as latin1 strings, and how they relate to prefixes.
import { latin1FromBytes, prefixEnd } from '../../../foundation/base/index.ts';
import type { KeyOperation } from '../../apply/index.ts';

export interface TextRange {
  readonly key: string;
  /** As in the API: '' means the single key, and FROM_KEY_ON means all keys from `key` onward. */
  readonly end: string;
}

export const FROM_KEY_ON = '\0';

export interface Prefix {
  readonly first: string;
  /** The first key after the prefix's range, or '' if there is none. */
  readonly after: string;
}

export const prefixOf = (first: string): Prefix => ({ first, after: prefixEnd(first) });

export function rangeOf({ key, rangeEnd }: KeyOperation): TextRange {
  return { key: latin1FromBytes(key), end: rangeEnd.length === 0 ? '' : latin1FromBytes(rangeEnd) };
}

/** Whether the range starts in the prefix or reaches into it. */
export function overlaps({ key, end }: TextRange, { first, after }: Prefix): boolean {
  if (end === '') return key.startsWith(first);
  return (after === '' || key < after) && (end === FROM_KEY_ON || end > first);
}

/** Whether every key of the range has the prefix. */
export function isWithin({ key, end }: TextRange, { first, after }: Prefix): boolean {
  if (!key.startsWith(first)) return false;
  return end === '' || after === '' || (end !== FROM_KEY_ON && end <= after);
}

export function includesKey({ key, end }: TextRange, other: string): boolean {
  if (end === '') return key === other;
  return key <= other && (end === FROM_KEY_ON || other < end);
}
