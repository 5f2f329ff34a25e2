// Lists one level of the key tree, splitting at slashes. A folder's content is skipped, so even a
// million keys in it cost one request.
import { keyAfter } from '../../foundation/base/bytes.ts';
import { equalBytes } from '../../foundation/base/index.ts';
import { prefixEnd } from '../../foundation/client/index.ts';
import type { ClusterReads } from './cluster-reads.ts';
import { keyText } from './key-text.ts';
import type { Counts, Entry, TreePart } from './messages.ts';

const SLASH = 0x2f;
const FIRST_LIMIT = 64;
const MIN_LIMIT = 16;
const MAX_LIMIT = 1_000;
/** Per response; the page requests more as the user scrolls. */
const MAX_ENTRIES = 1_000;
const MAX_REQUESTS = 30;

export interface Level {
  readonly prefix: Uint8Array;
  /** The bounds of one part of a long level. */
  readonly from?: Uint8Array | undefined;
  readonly to?: Uint8Array | undefined;
}

export async function levelOf(
  reads: ClusterReads,
  { prefix, from, to }: Level,
  signal: AbortSignal,
): Promise<TreePart> {
  const view = await reads.view();
  const rangeEnd = to ?? prefixEnd(prefix);
  // A part that the page already shows may grow without being split.
  const allowance = to === undefined ? 1 : 2;
  const result = { entries: new Array<Entry>(), isStale: view.isStale };
  let key = from ?? firstKey(prefix);
  let limit = FIRST_LIMIT;
  for (let requests = 1; ; requests++) {
    const page = await reads.range(key, { rangeEnd, limit, keysOnly: true, signal }, view);
    const entries = entriesOf(
      page.kvs.map((kv) => kv.key),
      prefix,
    );
    result.entries.push(...entries.map(({ entry }) => entry));
    const last = entries.at(-1);
    if (!page.more || last === undefined || equalBytes(last.next, rangeEnd)) return result;
    key = last.next;
    if (result.entries.length >= allowance * MAX_ENTRIES || requests >= allowance * MAX_REQUESTS)
      return { ...result, next: keyText(key) };
    // Shrink the page if most of its keys were skipped inside folders.
    limit = entries.length * 4 < page.kvs.length ? limit >> 1 : limit * 2;
    limit = Math.max(MIN_LIMIT, Math.min(limit, MAX_LIMIT));
  }
}

export async function countsOf(
  reads: ClusterReads,
  prefixes: readonly Uint8Array[],
  signal: AbortSignal,
): Promise<Counts> {
  const view = await reads.view();
  const counts: Record<string, number> = {};
  for (const prefix of prefixes) {
    const options = { prefix: true, countOnly: true, signal };
    counts[keyText(prefix)] = (await reads.range(prefix, options, view)).count;
  }
  return { counts };
}

/** etcd rejects an empty key. */
export function firstKey(prefix: Uint8Array): Uint8Array {
  return prefix.length === 0 ? new Uint8Array(1) : prefix;
}

function entriesOf(
  keys: readonly Uint8Array[],
  prefix: Uint8Array,
): { entry: Entry; next: Uint8Array }[] {
  const entries: { entry: Entry; next: Uint8Array }[] = [];
  let folder: Uint8Array | undefined;
  for (const key of keys) {
    if (folder !== undefined && equalBytes(key.subarray(0, folder.length), folder)) continue;
    // A name has at least one character, so that a leading slash does not create an unnamed folder.
    const slash = key.indexOf(SLASH, prefix.length + 1);
    folder = slash < 0 ? undefined : key.subarray(0, slash + 1);
    entries.push(
      folder === undefined
        ? { entry: { kind: 'key', key: keyText(key) }, next: keyAfter(key) }
        : { entry: { kind: 'folder', key: keyText(folder) }, next: prefixEnd(folder) },
    );
  }
  return entries;
}
