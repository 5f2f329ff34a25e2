// Searches keys or values page by page. Matches are streamed immediately, and reading stops when
// the page disconnects.
import { keyAfter } from '../base/bytes.ts';
import type { KeyValue } from '../client/index.ts';
import { prefixEnd } from '../client/keys.ts';
import type { ClusterReads } from './cluster-reads.ts';
import { keyText } from './key-text.ts';
import type { SearchLine } from './messages.ts';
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
}

export async function* searchKeys(
  reads: ClusterReads,
  { prefix, text, where, from }: Search,
  signal: AbortSignal,
): AsyncGenerator<SearchLine, void, void> {
  const view = await reads.view();
  const key = from ?? firstKey(prefix);
  const rangeEnd = prefixEnd(prefix);
  const { count: total } = await reads.range(key, { rangeEnd, countOnly: true, signal }, view);
  const matches = matcher(text);
  const keysOnly = where !== 'value';
  let looked = 0;
  let found = 0;
  for await (const kvs of reads.slices({ key, rangeEnd, keysOnly, view, signal })) {
    const hits = kvs.flatMap((kv) => {
      const at = matches(keysOnly ? kv.key : kv.value);
      return at < 0 ? [] : { key: keyText(kv.key), ...(!keysOnly && { around: around(kv, at) }) };
    });
    looked += kvs.length;
    found += hits.length;
    const line = { hits, looked, total: Math.max(total, looked), isStale: view.isStale };
    const last = kvs.at(-1);
    if (found >= MAX_HITS && last !== undefined && looked < total) {
      yield { ...line, next: keyText(keyAfter(last.key)) };
      return;
    }
    yield line;
  }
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
