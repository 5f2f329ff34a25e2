// Counts the usage under a prefix by scanning keys, for clusters whose members do not track it.
import { prefixEnd, type KeyValue } from '../../foundation/client/index.ts';
import { KeyValue as WireKeyValue } from '../../foundation/wire/gen/kv.ts';
import type { ClusterReads } from './cluster-reads.ts';
import { keyText } from './key-text.ts';
import type { CountLine, PrefixSize } from './messages.ts';
import { firstKey } from './tree.ts';

const SLASH = 0x2f;
/** The database stores each encoded key-value pair under its revision, as etcd does. */
const REVISION_BYTES = 17;
/** The number of prefixes and keys that are listed individually. */
const MAX_LISTED = 300;
const REPORT_INTERVAL_MS = 400;

type Size = { -readonly [Field in keyof PrefixSize]: PrefixSize[Field] };

export interface Count {
  readonly prefix: Uint8Array;
  /** Leaves out this many of the largest entries, which the page has listed before. */
  readonly skipped: number;
  /** Only keys without a slash. */
  readonly isFlat: boolean;
}

/** Yields intermediate results, so that the page fills in during the scan. */
export async function* countPrefixes(
  reads: ClusterReads,
  { prefix, skipped, isFlat }: Count,
  signal: AbortSignal,
): AsyncGenerator<CountLine, void, void> {
  const view = await reads.view();
  const key = firstKey(prefix);
  const rangeEnd = prefixEnd(prefix);
  const { count } = await reads.range(key, { rangeEnd, countOnly: true, signal }, view);
  const sizes = new Map<string, Size>();
  const other: Size = { prefix: '', isKey: false, keys: 0, bytes: 0, writes: 0 };
  const largestFirst = (): Size[] => [...sizes.values()].sort((a, b) => b.bytes - a.bytes);
  const kept = skipped + MAX_LISTED;
  let looked = 0;
  let reportedMs = 0;
  const line = (total: number): CountLine => {
    const sorted = largestFirst();
    const rest = sorted.slice(kept).reduce(sum, { ...other });
    const listed = [...sorted.slice(skipped, kept), ...(rest.keys > 0 ? [rest] : [])];
    return { sizes: listed, looked, total, isStale: view.isStale };
  };
  for await (const kvs of reads.slices({ key, rangeEnd, keysOnly: false, view, signal })) {
    for (const kv of kvs)
      if (!isFlat || !kv.key.includes(SLASH)) sum(sizeFor(sizes, kv, prefix.length), sizeOf(kv));
    looked += kvs.length;
    // The keys are sorted, so only the folders of the last one can still grow.
    const last = keyText(kvs.at(-1)?.key ?? key);
    for (const size of largestFirst().slice(kept))
      if (!last.startsWith(size.prefix) && sizes.delete(size.prefix)) sum(other, size);
    if (performance.now() - reportedMs < REPORT_INTERVAL_MS) continue;
    reportedMs = performance.now();
    yield line(Math.max(count, looked));
  }
  yield line(looked);
}

/**
 * Groups two levels below the prefix, because the first level of Kubernetes keys is a single
 * folder.
 */
function sizeFor(sizes: Map<string, Size>, { key }: KeyValue, from: number): Size {
  const first = key.indexOf(SLASH, from + 1);
  const second = first < 0 ? first : key.indexOf(SLASH, first + 2);
  const slash = second < 0 ? first : second;
  const name = keyText(slash < 0 ? key : key.subarray(0, slash + 1));
  const size = sizes.getOrInsert(name, {
    prefix: name,
    isKey: slash < 0,
    keys: 0,
    bytes: 0,
    writes: 0,
  });
  return size;
}

/** The size is the members' `liveBytes`. A key's version is the number of writes since its creation. */
const sizeOf = (kv: KeyValue): Omit<PrefixSize, 'prefix' | 'isKey'> => ({
  keys: 1,
  bytes: REVISION_BYTES + WireKeyValue.sizeOf(kv),
  writes: kv.version,
});

function sum(size: Size, { keys, bytes, writes }: Omit<PrefixSize, 'prefix' | 'isKey'>): Size {
  size.keys += keys;
  size.bytes += bytes;
  size.writes += writes;
  return size;
}
