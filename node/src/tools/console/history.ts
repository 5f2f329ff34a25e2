// A key's history. Each version is read at the revision just before the next one was written.
import { structuredPatch } from 'diff';
import { isEtcdError } from '../../foundation/base/errors.ts';
import { EMPTY_BYTES, equalBytes } from '../../foundation/base/index.ts';
import { WatchCompactedError } from '../../foundation/client/errors.ts';
import type { ClusterReads } from './cluster-reads.ts';
import { eventsUpTo } from './events.ts';
import { factsOf } from './key.ts';
import type { Difference, EarlierVersions, Version, Versions } from './messages.ts';
import { differentTexts } from './value.ts';

/** Time limit for diffing very different texts. */
const COMPARE_MS = 2_000;
const MAX_LINES = 5_000;
const MAX_EARLIER = 1_000;

/** Newest first, back to the key's creation or the last compaction. */
export async function versionsOf(
  reads: ClusterReads,
  key: Uint8Array,
  limit: number,
  signal: AbortSignal,
): Promise<Versions> {
  const view = await reads.view();
  const versions: Version[] = [];
  const result = { versions, isStale: view.isStale };
  while (versions.length < limit) {
    const page = await reads.range(key, { signal }, view).catch((error: unknown) => {
      if (!isEtcdError(error, 'Compacted')) throw error;
    });
    const [kv] = page?.kvs ?? [];
    if (kv === undefined) return { ...result, end: page === undefined ? 'compacted' : 'missing' };
    versions.push({ type: 'put', readableAt: view.revision, ...factsOf(kv) });
    if (kv.version === 1) return { ...result, end: 'created' };
    view.revision = kv.modRevision - 1;
  }
  return result;
}

/**
 * All of a key's changes before a revision, including deletions. The member has to scan the changes
 * to all keys since the last compaction.
 * @param before 0 includes the latest revision
 */
export async function earlierVersions(
  reads: ClusterReads,
  key: Uint8Array,
  before: number,
  signal: AbortSignal,
): Promise<EarlierVersions> {
  const view = await reads.view();
  const last = before > 0 ? before - 1 : (await reads.range(key, { signal }, view)).revision;
  for (let compacted = 0; ;) {
    try {
      const versions: Version[] = [];
      let omitted = 0;
      // A compaction keeps the value that was current, but not its event.
      const base = { ...view, revision: compacted };
      const [kv] = compacted === 0 ? [] : (await reads.range(key, { signal }, base)).kvs;
      if (kv !== undefined && kv.modRevision <= last)
        versions.push({ type: 'put', readableAt: compacted, ...factsOf(kv) });
      const options = { startRevision: compacted + 1, signal };
      for await (const { events } of eventsUpTo(reads.client, key, last, options)) {
        for (const { type, kv } of events.filter(({ kv }) => kv.modRevision <= last))
          versions.push({ type, readableAt: kv.modRevision, ...factsOf(kv) });
        omitted += versions.splice(0, versions.length - MAX_EARLIER).length;
      }
      return { versions: versions.reverse(), omitted, compactRevision: compacted };
    } catch (error) {
      if (!(error instanceof WatchCompactedError)) throw error;
      compacted = error.compactRevision;
    }
  }
}

/** A revision of 0 stands for a key that does not exist. */
export async function differenceOf(
  reads: ClusterReads,
  key: Uint8Array,
  { from, to }: { readonly from: number; readonly to: number },
  signal: AbortSignal,
): Promise<Difference> {
  const view = await reads.view();
  const valueAt = async (revision: number): Promise<Uint8Array> => {
    if (revision === 0) return EMPTY_BYTES;
    const { kvs } = await reads.range(key, { signal }, { ...view, revision });
    return kvs[0]?.value ?? EMPTY_BYTES;
  };
  return changedLines(await valueAt(from), await valueAt(to));
}

/** A unified diff of two values, in the best format in which they differ. */
export async function changedLines(old: Uint8Array, current: Uint8Array): Promise<Difference> {
  if (equalBytes(old, current))
    return { lines: [], note: `The value is ${old.length === 0 ? 'empty' : 'unchanged'}.` };

  const { before, after, isSubtle } = await differentTexts(old, current);
  const options = { context: 3, timeout: COMPARE_MS };
  const patch = structuredPatch('', '', before, after, undefined, undefined, options);
  if (patch === undefined) return { lines: [], note: 'The versions are too different to compare.' };
  const lines = patch.hunks.flatMap(({ newStart, lines }) =>
    newStart > 1 ? [`line ${newStart}`, ...lines] : lines,
  );
  const notes = [
    isSubtle && 'The versions differ only in white space, notation or managed fields.',
    lines.length > MAX_LINES && `${lines.length - MAX_LINES} more lines are not shown.`,
  ];
  return { lines: lines.slice(0, MAX_LINES), note: notes.filter(Boolean).join(' ') };
}
