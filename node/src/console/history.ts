// A key's history. Each version is read at the revision just before the next one was written.
import { structuredPatch } from 'diff';
import { isEtcdError } from '../base/errors.ts';
import { WatchCompactedError } from '../client/errors.ts';
import type { Client } from '../client/index.ts';
import type { ClusterReads } from './cluster-reads.ts';
import { factsOf } from './key.ts';
import { keyText } from './key-text.ts';
import type { DifferenceResponse, HistoryLine } from './messages.ts';
import { showValue } from './value.ts';

/** Per response; the page requests more as needed. */
const MAX_VERSIONS = 100;
/** Time limit for diffing very different texts. */
const COMPARE_MS = 2_000;
const PROGRESS_INTERVAL_MS = 250;

/**
 * Yields versions newest first, back to the key's creation or the last compaction.
 * @param before 0 means the latest revision
 */
export async function* versionsOf(
  reads: ClusterReads,
  key: Uint8Array,
  before: number,
  signal: AbortSignal,
): AsyncGenerator<HistoryLine, void, void> {
  let revision = before;
  for (let i = 0; i < MAX_VERSIONS; i++) {
    const view = await reads.view();
    view.revision = revision;
    const page = await reads.range(key, { signal }, view).catch((error: unknown) => {
      if (!isEtcdError(error, 'Compacted')) throw error;
    });
    const [kv] = page?.kvs ?? [];
    if (kv === undefined) {
      yield { versions: [], end: page === undefined ? 'compacted' : 'missing' };
      return;
    }
    yield { versions: [{ type: 'put', readableAt: view.revision, ...factsOf(kv) }] };
    revision = kv.modRevision - 1;
    if (kv.version === 1) {
      yield { versions: [], end: 'created' };
      return;
    }
  }
}

/**
 * Yields all of a key's events before a revision, oldest first, including deletions. The member has
 * to scan all changes to all keys since the last compaction.
 */
export async function* earlierVersions(
  client: Client,
  key: Uint8Array,
  before: number,
  signal: AbortSignal,
): AsyncGenerator<HistoryLine, void, void> {
  let startRevision = 1;
  for (;;) {
    const watch = client.watch(key, { startRevision, signal });
    // A member responds to a progress request only once the watch has caught up, so keep asking.
    const asking = setInterval(() => client.requestProgress(), PROGRESS_INTERVAL_MS);
    try {
      for await (const { events, revision } of watch) {
        const versions = events
          .filter(({ kv }) => kv.modRevision < before)
          .map(({ type, kv }) => ({ type, readableAt: kv.modRevision, ...factsOf(kv) }));
        if (versions.length > 0) yield { versions };
        if (revision >= before - 1) break;
      }
      return;
    } catch (error) {
      if (!(error instanceof WatchCompactedError)) throw error;
      startRevision = error.compactRevision + 1;
    } finally {
      clearInterval(asking);
    }
  }
}

/** @param from 0 compares with an empty value */
export async function differenceOf(
  reads: ClusterReads,
  key: Uint8Array,
  { from, to }: { readonly from: number; readonly to: number },
  signal: AbortSignal,
): Promise<DifferenceResponse> {
  const textAt = async (revision: number): Promise<string> => {
    if (revision === 0) return '';
    const { isStale } = await reads.view();
    const [kv] = (await reads.range(key, { signal }, { revision, isStale })).kvs;
    return kv === undefined ? '' : `${(await showValue(kv.value, undefined)).shown}\n`;
  };
  const before = await textAt(from);
  const after = await textAt(to);
  const name = keyText(key);
  const patch = structuredPatch(name, name, before, after, undefined, undefined, {
    context: 3,
    timeout: COMPARE_MS,
  });
  if (patch === undefined) return { isTooLarge: true, parts: [] };
  return {
    isTooLarge: false,
    parts: patch.hunks.map(({ newStart, lines }) => ({ at: newStart, lines })),
  };
}
