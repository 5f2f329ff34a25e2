// One level of the tree that slashes make of keys. What lies in a folder is jumped over, so a million keys below it cost one request.
import { keyAfter, prefixEnd } from '../client/keys.ts';
import type { ClusterReads } from './cluster-reads.ts';
import { keyText } from './key-text.ts';
import type { Entry, TreeLine } from './messages.ts';

const SLASH = 0x2f;
const FIRST_LIMIT = 64;
const [MIN_LIMIT, MAX_LIMIT] = [16, 1_000];
/** So many entries an answer: the page asks for more when the user scrolls there. */
const MAX_ENTRIES = 1_000;

export interface Level {
  readonly prefix: Uint8Array;
  /** Where a former answer ended; undefined: at its beginning. */
  readonly from: Uint8Array | undefined;
}

export async function* levelOf(
  reads: ClusterReads,
  { prefix, from }: Level,
  signal: AbortSignal,
): AsyncGenerator<TreeLine, void, void> {
  const view = await reads.view();
  const rangeEnd = prefixEnd(prefix);
  let key = from ?? firstKey(prefix);
  let limit = FIRST_LIMIT;
  for (let found = 0; ;) {
    const page = await reads.range(key, { rangeEnd, limit, keysOnly: true, signal }, view);
    const entries = entriesOf(
      page.kvs.map((kv) => kv.key),
      prefix,
    );
    found += entries.length;
    const { revision } = page;
    const line = { entries: entries.map(({ entry }) => entry), revision, isStale: view.isStale };
    const last = entries.at(-1);
    if (!page.more || last === undefined) {
      yield line;
      return;
    }
    key = last.behind;
    if (found >= MAX_ENTRIES) {
      yield { ...line, next: keyText(key) };
      return;
    }
    yield line;
    // Many keys in few folders were read for nothing.
    limit = entries.length * 4 < page.kvs.length ? limit / 2 : limit * 2;
    limit = Math.max(MIN_LIMIT, Math.min(limit, MAX_LIMIT));
  }
}

/** etcd takes no empty key. */
export function firstKey(prefix: Uint8Array): Uint8Array {
  return prefix.length === 0 ? new Uint8Array(1) : prefix;
}

function entriesOf(
  keys: readonly Uint8Array[],
  prefix: Uint8Array,
): { entry: Entry; behind: Uint8Array }[] {
  const entries: { entry: Entry; behind: Uint8Array }[] = [];
  let folder: Uint8Array | undefined;
  for (const key of keys) {
    if (folder !== undefined && startsWith(key, folder)) continue;
    // A name has one character at least, so that keys which begin with a slash lie in no folder without a name.
    const slash = key.indexOf(SLASH, prefix.length + 1);
    folder = slash < 0 ? undefined : key.subarray(0, slash + 1);
    entries.push(
      folder === undefined
        ? { entry: { kind: 'key', key: keyText(key) }, behind: keyAfter(key) }
        : { entry: { kind: 'folder', key: keyText(folder) }, behind: prefixEnd(folder) },
    );
  }
  return entries;
}

function startsWith(key: Uint8Array, prefix: Uint8Array): boolean {
  return key.length >= prefix.length && prefix.every((byte, i) => key[i] === byte);
}
