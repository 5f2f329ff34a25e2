// Searches keys or values page by page. Matches are streamed immediately, and reading stops when
// the page disconnects.
import { keyAfter } from '../../foundation/base/bytes.ts';
import { isEtcdError } from '../../foundation/base/errors.ts';
import { prefixEnd, type KeyValue } from '../../foundation/client/index.ts';
import type { ClusterReads, View } from './cluster-reads.ts';
import { keyText } from './key-text.ts';
import type { SearchLine } from './messages.ts';
import { partsWithin, permittedRanges, type KeyRange } from './rights.ts';
import { firstKey } from './tree.ts';

/** Per response; the page requests more as needed. */
const MAX_HITS = 1_000;
/** Bytes of context before a match, and from its start. The list is narrow, so both are small. */
const BEFORE = 10;
const FROM_THERE = 110;

export interface Search {
  readonly prefix: Uint8Array;
  readonly text: Uint8Array;
  readonly where: 'key' | 'value';
  /** Where the previous response ended. */
  readonly from: Uint8Array | undefined;
  readonly user: string;
}

export async function* searchKeys(
  reads: ClusterReads,
  { prefix, text, where, from, user }: Search,
  signal: AbortSignal,
): AsyncGenerator<SearchLine, void, void> {
  const view = await reads.view();
  const whole = { key: from ?? firstKey(prefix), rangeEnd: prefixEnd(prefix) };
  const { ranges, total } = await rangesToSearch(reads, whole, { user, view, signal });
  const about = { isStale: view.isStale, isRestricted: ranges[0] !== whole };
  const matches = matcher(text);
  const keysOnly = where !== 'value';
  let left = total;
  let found = 0;
  for (const range of ranges) {
    for await (const kvs of reads.slices({ ...range, keysOnly, view, signal })) {
      const last = kvs.at(-1);
      if (last === undefined) continue;
      const hits = kvs.flatMap((kv) => {
        const at = matches(keysOnly ? kv.key : kv.value);
        return at < 0 ? [] : { key: keyText(kv.key), ...(!keysOnly && { around: around(kv, at) }) };
      });
      left = Math.max(0, left - kvs.length);
      found += hits.length;
      yield { ...about, hits, looked: kvs.length, left, next: keyText(keyAfter(last.key)) };
      if (found >= MAX_HITS && left > 0) return;
    }
  }
  yield { ...about, hits: [], looked: 0, left: 0, next: null };
}

/** The whole range, or else the parts of it that the user may read. */
async function rangesToSearch(
  reads: ClusterReads,
  whole: KeyRange,
  { user, view, signal }: { user: string; view: View; signal: AbortSignal },
): Promise<{ ranges: KeyRange[]; total: number }> {
  const countIn = async (ranges: KeyRange[]) => {
    let total = 0;
    for (const { key, rangeEnd } of ranges)
      total += (await reads.range(key, { rangeEnd, countOnly: true, signal }, view)).count;
    return { ranges, total };
  };
  return countIn([whole]).catch(async (error: unknown) => {
    if (!isEtcdError(error, 'PermissionDenied')) throw error;
    const readable = await permittedRanges(reads.client, user, 'read', signal);
    if (readable.length === 0) throw error;
    return countIn(partsWithin(whole, readable));
  });
}

/**
 * Case-sensitive only if the query contains capitals.
 * @returns the offset of the match, or −1
 */
function matcher(text: Uint8Array): (bytes: Uint8Array) => number {
  const wanted = Buffer.from(text);
  if (/[A-Z]/.test(wanted.toString('latin1')))
    return (bytes) => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).indexOf(wanted);
  const small = wanted.toString('latin1');
  return (bytes) => {
    const all = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1');
    // Lowercase only ASCII letters, because other bytes belong to multi-byte characters.
    const at = all.indexOf(small);
    return at >= 0 || !/[A-Z]/.test(all)
      ? at
      : all.replaceAll(/[A-Z]+/g, (capitals) => capitals.toLowerCase()).indexOf(small);
  };
}

function around({ value }: KeyValue, at: number): string {
  const part = value.subarray(Math.max(0, at - BEFORE), at + FROM_THERE);
  return Buffer.from(part).toString().replaceAll(/\s+/g, ' ');
}
