// Keeps backups going on a volume that is too small for the retention policy, by deleting the oldest ones early.
import { statfs } from 'node:fs/promises';
import { loadCatalog } from './catalog.ts';
import type { Destination } from './destinations/destination.ts';
import { manifestObject, type Manifest } from './manifest.ts';
import { isOwnedBy, type Owner } from './owner.ts';
import { expired } from './retention.ts';

/** For encryption, the manifest, and a database that grows before it is copied. */
const MARGIN = 1.05;

export async function freeBytesOf(directory: string): Promise<number> {
  const { bavail, bsize } = await statfs(directory);
  return bavail * bsize;
}

export interface SpaceRequest {
  readonly owner: Owner;
  readonly databaseBytes: number;
  readonly freeBytes: number;
  /** Whether backups are verified, so that only a verified one counts as a good copy. */
  readonly verifies: boolean;
}

/**
 * Deletes nothing unless a good backup remains and the next one then fits.
 * @returns the deleted backups
 * @throws BackupError Destination
 */
export async function freeSpace(
  destination: Destination,
  { owner, databaseBytes, freeBytes, verifies }: SpaceRequest,
  now = new Date(),
): Promise<Manifest[]> {
  let missingBytes = databaseBytes * MARGIN - freeBytes;
  if (missingBytes <= 0) return [];
  const { backups, incomplete } = await loadCatalog(destination);
  const own = backups.filter((one) => one.archive === undefined && isOwnedBy(one, owner));
  const candidates = expired(own, { count: 1, days: 0 }, now);
  const isGood = ({ name, failed, verified }: Manifest): boolean =>
    failed === null && !incomplete.has(name) && (verified !== null || !verifies);
  const kept = own.find(isGood);
  if (kept === undefined) return [];
  // Otherwise a job that keeps failing would evict the good backups. A safety backup may be the only copy of its state.
  const isSpare = (one: Manifest): boolean => !isGood(one) && one.reason !== 'before-restore';
  const ordered = candidates
    .filter((one) => one !== kept)
    .reverse()
    .sort((a, b) => Number(isSpare(b)) - Number(isSpare(a)));
  const deleted: Manifest[] = [];
  for (const backup of ordered) {
    if (missingBytes <= 0) break;
    deleted.push(backup);
    if (!incomplete.has(backup.name)) missingBytes -= backup.data.bytes;
  }
  if (missingBytes > 0) return [];
  for (const { name, data } of deleted) {
    await destination.remove(manifestObject(name));
    await destination.remove(data.object);
  }
  return deleted;
}
