// Compares this member's keys with the snapshot of a leader that has no landmarks, such as etcd,
// before the snapshot replaces them.
import { messageOf } from '../../../foundation/base/index.ts';
import { ReadOnlyBackend } from '../../storage/index.ts';
import type { HistoryDeps } from '../deps.ts';

/** Returns the difference. Undefined if there is none, or if either database cannot be read. */
export async function keysConflict(
  { world, boot, state, logger }: HistoryDeps,
  snapshotIndex: number,
): Promise<string | undefined> {
  let copy: ReadOnlyBackend | undefined;
  try {
    copy = await ReadOnlyBackend.peek(world, boot.files.databasePath(snapshotIndex));
    const revision = await state.store.revisionContradictedBy(copy);
    // A snapshot that is older than the database lacks revisions, and will be ignored.
    if (revision === undefined || state.consistentIndex.index > snapshotIndex) return undefined;
    return `its snapshot does not have the keys that were committed here at revision ${revision}`;
  } catch (error) {
    const fields = { 'snapshot-index': snapshotIndex, error: messageOf(error) };
    logger.warn("failed to compare the leader's snapshot with this member's keys", fields);
    return undefined;
  } finally {
    await copy?.close();
  }
}
