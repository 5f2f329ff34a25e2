// Finds what a user with limited permissions can read and write.
import { keyAfter } from '../../foundation/base/bytes.ts';
import { prefixEnd, type Client } from '../../foundation/client/index.ts';
import { keyText } from './key-text.ts';
import type { KeyText } from './messages.ts';

export interface KeyRange {
  readonly key: Uint8Array;
  /** A single zero byte means all further keys. */
  readonly rangeEnd: Uint8Array;
}

export type Access = 'read' | 'write';

/** Sorted by their start. Users are allowed to query their own roles. */
export async function permittedRanges(
  client: Client,
  user: string,
  wanted: Access,
  signal: AbortSignal,
): Promise<KeyRange[]> {
  const found: KeyRange[] = [];
  for (const role of user === '' ? [] : await client.auth.rolesOf(user, { signal }))
    for (const { access, key, rangeEnd } of await client.auth.permissionsOf(role, { signal }))
      if (access === wanted || access === 'readwrite')
        found.push({ key, rangeEnd: rangeEnd.length === 0 ? keyAfter(key) : rangeEnd });
  return found.sort((a, b) => Buffer.compare(a.key, b.key));
}

export function prefixesIn(ranges: readonly KeyRange[]): KeyText[] {
  const prefixes = ranges.filter(({ key, rangeEnd }) => !Buffer.compare(prefixEnd(key), rangeEnd));
  return [...new Set(prefixes.map(({ key }) => keyText(key)))];
}

const isOpen = (end: Uint8Array): boolean => end.length === 1 && end[0] === 0;
const isBefore = (key: Uint8Array, end: Uint8Array): boolean =>
  isOpen(end) || Buffer.compare(key, end) < 0;

/** The parts of `wanted` that the sorted ranges cover, each once. */
export function partsWithin(wanted: KeyRange, ranges: readonly KeyRange[]): KeyRange[] {
  const parts: KeyRange[] = [];
  let from = wanted.key;
  for (const range of ranges) {
    const key = Buffer.compare(range.key, from) > 0 ? range.key : from;
    const endsFirst = !isOpen(range.rangeEnd) && isBefore(range.rangeEnd, wanted.rangeEnd);
    const { rangeEnd } = endsFirst ? range : wanted;
    if (!isBefore(key, rangeEnd)) continue;
    parts.push({ key, rangeEnd });
    if (!endsFirst) break;
    from = rangeEnd;
  }
  return parts;
}

/** Whether the sorted ranges leave no gap in `wanted`. */
export function covers(ranges: readonly KeyRange[], wanted: KeyRange): boolean {
  let reached = wanted.key;
  for (const { key, rangeEnd } of partsWithin(wanted, ranges)) {
    if (Buffer.compare(key, reached) !== 0) return false;
    if (Buffer.compare(rangeEnd, wanted.rangeEnd) === 0) return true;
    reached = rangeEnd;
  }
  return false;
}
