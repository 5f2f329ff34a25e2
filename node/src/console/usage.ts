// Counts the usage under a prefix by scanning keys, for clusters whose members do not track it.
import type { KeyValue } from '../client/index.ts';
import { prefixEnd } from '../client/keys.ts';
import type { ClusterReads } from './cluster-reads.ts';
import { keyText } from './key-text.ts';
import type { CountLine, PrefixSize } from './messages.ts';
import { firstKey } from './tree.ts';

const SLASH = 0x2f;
/** The number of prefixes listed individually, and the number tracked. */
const MAX_LISTED = 300;
const MAX_KEPT = 10_000;
const REPORT_INTERVAL_MS = 400;

type Size = { -readonly [Field in keyof PrefixSize]: PrefixSize[Field] };

/** Yields intermediate results, so that the page fills in during the scan. */
export async function* countPrefixes(
  reads: ClusterReads,
  prefix: Uint8Array,
  signal: AbortSignal,
): AsyncGenerator<CountLine, void, void> {
  const view = await reads.view();
  const key = firstKey(prefix);
  const rangeEnd = prefixEnd(prefix);
  const { count } = await reads.range(key, { rangeEnd, countOnly: true, signal }, view);
  const sizes = new Map<string, Size>();
  const other: Size = { prefix: '', isKey: false, keys: 0, bytes: 0, writes: 0 };
  let looked = 0;
  let reportedMs = 0;
  const line = (): CountLine => {
    const sorted = [...sizes.values()].sort((a, b) => b.bytes - a.bytes);
    const rest = sorted.slice(MAX_LISTED).reduce(sum, { ...other });
    return {
      sizes: sorted.slice(0, MAX_LISTED),
      other: rest,
      looked,
      total: Math.max(count, looked),
    };
  };
  for await (const kvs of reads.slices({ key, rangeEnd, keysOnly: false, view, signal })) {
    for (const kv of kvs) sum(sizeFor(sizes, other, kv, prefix.length), sizeOf(kv));
    looked += kvs.length;
    if (performance.now() - reportedMs < REPORT_INTERVAL_MS) continue;
    reportedMs = performance.now();
    yield line();
  }
  yield line();
}

/**
 * Groups two levels below the prefix, because the first level of Kubernetes keys is a single
 * folder.
 */
function sizeFor(sizes: Map<string, Size>, other: Size, { key }: KeyValue, from: number): Size {
  const first = key.indexOf(SLASH, from + 1);
  const second = first < 0 ? first : key.indexOf(SLASH, first + 2);
  const slash = second < 0 ? first : second;
  const name = keyText(slash < 0 ? key : key.subarray(0, slash + 1));
  const known = sizes.get(name);
  if (known !== undefined) return known;
  if (sizes.size >= MAX_KEPT) return other;
  const made = { prefix: name, isKey: slash < 0, keys: 0, bytes: 0, writes: 0 };
  sizes.set(name, made);
  return made;
}

/** A key's version is the number of writes since its creation. */
const sizeOf = ({ key, value, version }: KeyValue): Omit<PrefixSize, 'prefix' | 'isKey'> => ({
  keys: 1,
  bytes: key.length + value.length,
  writes: version,
});

function sum(size: Size, { keys, bytes, writes }: Omit<PrefixSize, 'prefix' | 'isKey'>): Size {
  size.keys += keys;
  size.bytes += bytes;
  size.writes += writes;
  return size;
}
