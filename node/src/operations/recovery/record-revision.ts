// Records the revision that a restore continues from, where the restore may write.
import { isBackupError, recordRevision, type ArchiveSource } from '../backup/index.ts';

/** A clone has only read access, and a full destination must not prevent a recovery. */
export async function tryRecordRevision(
  { destination, note }: ArchiveSource,
  revision: number,
  restore: string,
  members: Iterable<string>,
): Promise<void> {
  try {
    await recordRevision(destination, revision, restore, members);
  } catch (error) {
    if (!isBackupError(error, 'Destination')) throw error;
    note?.(
      `${destination.label} is not writable, so it does not know that revision ${revision} is in use. Back up the restored cluster soon`,
    );
  }
}
