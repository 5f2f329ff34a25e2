// Frees space in a backup directory for one more copy of the database.
import { statfs } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { loadCatalog } from './catalog.ts';
import type { Destination } from './destinations/destination.ts';
import { DirectoryDestination } from './destinations/directory.ts';
import { serviceOf } from './destinations/urls.ts';
import type { SealingKey } from './encryption.ts';
import { isBackupError } from './errors.ts';
import { planEviction, type Eviction, type Shortage } from './free-space.ts';
import type { Manifest } from './manifest.ts';
import { removeBackup } from './manifest-store.ts';
import { verify } from './verify.ts';

/** For encryption, the manifest, and a database that grows before it is copied. */
const MARGIN = 1.05;
/** A running job keeps writing, and adds the manifest right after the data. */
const IDLE_MS = 10_000;

export const VOLUME_FULL =
  'the backup volume is too small for backup.retention, so the oldest backups are deleted early. Raise backup.destination.volume.size, or lower the retention';

export interface SpaceRequest extends Omit<Shortage, 'missingBytes'> {
  readonly databaseBytes: number;
  /** Otherwise only unfinished uploads are deleted. */
  readonly prunesWhenFull: boolean;
  readonly key: SealingKey | undefined;
  readonly note: (line: string) => void;
}

/**
 * Does nothing in a bucket. Returns the backups that it has deleted.
 * @throws BackupError
 */
export async function reserveSpace(
  destination: Destination,
  request: SpaceRequest,
): Promise<readonly Manifest[]> {
  if ((await missingBytesOf(destination, request)) <= 0) return [];
  await removeLeftovers(destination, request);
  const { deleted } = await provenEviction(destination, request, 0);
  for (const backup of deleted) {
    await removeBackup(destination, backup);
    request.note(`deleted ${backup.name}: ${VOLUME_FULL}`);
  }
  return deleted;
}

/**
 * The backups that `reserveSpace` would delete.
 * @param proves runs the verification that it would need now
 */
export async function previewSpace(
  destination: Destination,
  request: SpaceRequest,
  proves: boolean,
): Promise<readonly Manifest[]> {
  if ((await missingBytesOf(destination, request)) <= 0) return [];
  const leftovers = await leftoversOf(destination, request);
  const bytes = leftovers.reduce((sum, one) => sum + one.bytes, 0);
  return (await (proves ? provenEviction : eviction)(destination, request, bytes)).deleted;
}

async function missingBytesOf({ label }: Destination, { databaseBytes }: SpaceRequest) {
  // Some network file systems report no size.
  const found = serviceOf(label) ? undefined : await statfs(label).catch(() => undefined);
  return found?.blocks ? databaseBytes * MARGIN - found.bavail * found.bsize : 0;
}

async function eviction(
  destination: Destination,
  request: SpaceRequest,
  leftoverBytes: number,
): Promise<Eviction> {
  if (!request.prunesWhenFull) return { deleted: [] };
  const missingBytes = (await missingBytesOf(destination, request)) - leftoverBytes;
  return planEviction(await loadCatalog(destination), { ...request, missingBytes });
}

async function provenEviction(
  destination: Destination,
  request: SpaceRequest,
  leftoverBytes: number,
): Promise<Eviction> {
  for (const tried = new Set<string>(); ;) {
    const plan = await eviction(destination, request, leftoverBytes);
    const { unproven } = plan;
    if (unproven === undefined) return plan;
    if (tried.has(unproven.name)) return { deleted: [] };
    tried.add(unproven.name);
    request.note(
      `verifying ${unproven.name}, because the volume has no space to keep another backup`,
    );
    await verify(destination, unproven, { key: request.key }).catch((error: unknown) => {
      if (!isBackupError(error, 'Damaged')) throw error;
      request.note(error.message);
    });
  }
}

async function leftoversOf(destination: Destination, { prunesWhenFull }: SpaceRequest) {
  const parts = await new DirectoryDestination(destination.label).partialUploads();
  return [...parts, ...(prunesWhenFull ? (await loadCatalog(destination)).orphans : [])];
}

/** Watches them instead of trusting their age, because a file server has its own clock. */
async function removeLeftovers(destination: Destination, request: SpaceRequest): Promise<void> {
  const before = (await leftoversOf(destination, request)).map((one) => JSON.stringify(one));
  if (before.length === 0) return;
  await sleep(IDLE_MS);
  for (const leftover of await leftoversOf(destination, request)) {
    if (!before.includes(JSON.stringify(leftover))) continue;
    await destination.remove(leftover.name);
    request.note(`deleted ${leftover.name}, which an interrupted backup left behind`);
  }
}
