// Exports or deletes the keys that are selected in the tree.
import { lineOf } from '../../foundation/client/export.ts';
import {
  compare,
  op,
  prefixEnd,
  type Client,
  type KeyValue,
} from '../../foundation/client/index.ts';
import type { ClusterReads, View } from './cluster-reads.ts';
import { keyEntries, needing, READ_WRITE } from './denials.ts';
import { keyBytes, keyText } from './key-text.ts';
import type { ChangeReport, DeletePreview, Entry, KeyText } from './messages.ts';
import { RequestError } from './parameters.ts';

/** etcd allows 128 operations per transaction. */
const BATCH = 100;
const MAX_NAMED = 200;

/** @throws RequestError if the input is not a list of entries */
export function entriesFrom(json: string): Entry[] {
  const entries: unknown = JSON.parse(json);
  const isEntry = (one: unknown): one is Entry =>
    typeof one === 'object' &&
    one !== null &&
    'key' in one &&
    typeof one.key === 'string' &&
    'kind' in one &&
    (one.kind === 'folder' || one.kind === 'key');
  if (!Array.isArray(entries) || !entries.every(isEntry) || entries.length === 0)
    throw new RequestError('request', 'nothing is selected');
  // Drop entries inside a selected folder, which would otherwise be processed twice.
  const folders = entries.filter(({ kind }) => kind === 'folder');
  return entries.filter(
    (entry) => !folders.some((one) => one !== entry && entry.key.startsWith(one.key)),
  );
}

async function* keysOf(
  reads: ClusterReads,
  entries: readonly Entry[],
  { view, keysOnly, signal }: { view: View; keysOnly: boolean; signal: AbortSignal },
): AsyncGenerator<readonly KeyValue[], void, void> {
  for (const entry of entries) {
    const key = keyBytes(entry.key);
    try {
      if (entry.kind === 'folder') {
        yield* reads.slices({ key, rangeEnd: prefixEnd(key), keysOnly, view, signal });
        continue;
      }
      // Read the latest revision, because the preview's may be compacted before the user confirms.
      const latest = { ...view, revision: 0 };
      const { kvs, revision } = await reads.range(key, { keysOnly, signal }, latest);
      view.revision ||= revision;
      yield kvs;
    } catch (error) {
      needing(['read'], [entry])(error);
    }
  }
}

/** Uses the format of `binnacle backup export`. */
export async function* exportEntries(
  reads: ClusterReads,
  entries: readonly Entry[],
  signal: AbortSignal,
): AsyncGenerator<string, void, void> {
  const view = await reads.view();
  for await (const kvs of keysOf(reads, entries, { view, keysOnly: false, signal }))
    yield kvs.map(lineOf).join('');
}

/** Returns the number of keys that would be deleted, and the first of their names. */
export async function previewDeletion(
  reads: ClusterReads,
  entries: readonly Entry[],
  signal: AbortSignal,
): Promise<DeletePreview> {
  const view = await reads.view();
  const keys: KeyText[] = [];
  let count = 0;
  for (const { kind, key } of entries) {
    const options = { prefix: kind === 'folder', limit: MAX_NAMED, keysOnly: true, signal };
    const page = await reads
      .range(keyBytes(key), options, view)
      .catch(needing(['read'], [{ kind, key }]));
    count += page.count;
    keys.push(...page.kvs.slice(0, MAX_NAMED - keys.length).map((kv) => keyText(kv.key)));
  }
  return { keys, count, revision: view.revision };
}

/**
 * Deletes the previewed keys, except those that another client has written since.
 * @param revision the preview's revision
 */
export async function* deleteEntries(
  client: Client,
  reads: ClusterReads,
  { entries, revision }: { readonly entries: readonly Entry[]; readonly revision: number },
  signal: AbortSignal,
): AsyncGenerator<ChangeReport, void, void> {
  const view = { revision, isStale: false };
  const report = { changed: 0, conflicts: 0, conflicting: new Array<KeyText>() };
  for await (const kvs of keysOf(reads, entries, { view, keysOnly: true, signal }))
    for (let i = 0; i < kvs.length; i += BATCH) {
      const keys = kvs.slice(i, i + BATCH).map(({ key }) => key);
      const count = await deleteUnchanged(client, keys, revision, signal);
      report.changed += count ?? 0;
      yield report;
      for (const key of count === undefined ? keys : []) {
        const one = await deleteUnchanged(client, [key], revision, signal);
        if (one !== undefined) report.changed += one;
        else if (report.conflicts++ < MAX_NAMED) report.conflicting.push(keyText(key));
        yield report;
      }
    }
}

/**
 * Deletes all keys or none.
 * @returns undefined if any was written after `revision`
 */
async function deleteUnchanged(
  client: Client,
  keys: readonly Uint8Array[],
  revision: number,
  signal: AbortSignal,
): Promise<number | undefined> {
  const result = await client
    .txn()
    .if(...keys.map((key) => compare.modRevision(key, '<', revision + 1)))
    .thenDo(...keys.map((key) => op.delete(key)))
    .commit({ signal })
    .catch(needing(READ_WRITE, keyEntries(keys)));
  if (!result.succeeded) return undefined;
  return result.results.reduce((sum, { deleted }) => sum + deleted, 0);
}
