// Compares a backup's stored data with its checksums, which is much cheaper than verifying it in a
// temporary member.
import { messageOf } from '../../foundation/base/index.ts';
import { updateManifest } from './manifest-store.ts';
import { isBackupError } from './errors.ts';
import type { Manifest } from './manifest.ts';
import type { ArchiveSource } from './archive/ranges.ts';
import { readSnapshot } from './read-backup.ts';

/**
 * Marks a damaged backup as failed, and returns what is wrong.
 * @throws BackupError Key, Destination
 */
export async function checkStoredData(
  { destination, key, note }: ArchiveSource,
  backup: Manifest,
  now = new Date(),
): Promise<string | undefined> {
  try {
    for await (const _ of readSnapshot(destination, backup, key));
    return undefined;
  } catch (error) {
    // The backup may have been pruned meanwhile. Marking it as failed would then recreate its
    // manifest.
    if (isBackupError(error, 'NotFound')) return `the data of backup ${backup.name} is missing`;
    if (!isBackupError(error, 'Damaged')) throw error;
    const failed = { at: now.toISOString(), reason: error.message };
    await updateManifest(destination, { ...backup, verified: null, failed }).catch((failure) =>
      note?.(`cannot mark backup ${backup.name} as failed: ${messageOf(failure)}`),
    );
    return `backup ${backup.name} is damaged: ${error.message}`;
  }
}
