// Chooses the backups to delete early from a volume that is too small for the retention policy.
// Space for two copies is enough.
import type { Catalog } from './catalog.ts';
import { BackupError } from './errors.ts';
import type { Manifest } from './manifest.ts';
import { isOwnedBy, type Owner } from './owner.ts';
import { isAhead, newestOfCluster } from './retention.ts';

export interface Shortage {
  readonly owner: Owner;
  readonly missingBytes: number;
  /** Whether backups are verified, so that only a verified one counts as a good copy. */
  readonly verifies: boolean;
  /** The name of the backup that is being restored. */
  readonly restoring?: string | undefined;
}

export interface Eviction {
  readonly deleted: readonly Manifest[];
  /** No good backup would remain, so this one must pass verification first. */
  readonly unproven?: Manifest;
}

/** These may be the only copy of their state, although nobody has verified them. */
const isUnique = ({ reason }: Manifest): boolean => ['before-restore', 'imported'].includes(reason);
const isOfCluster = ({ reason }: Manifest): boolean => reason !== 'imported';

/**
 * Deletes nothing unless a backup remains and the next one then fits.
 * @throws BackupError if an imported snapshot takes the space
 */
export function planEviction(
  { backups, incomplete }: Pick<Catalog, 'backups' | 'incomplete'>,
  { owner, missingBytes, verifies, restoring }: Shortage,
  now = new Date(),
): Eviction {
  const all = backups
    .filter((one) => one.archive === undefined && isOwnedBy(one, owner) && !isAhead(one, now))
    .sort((a, b) => b.savedAt.localeCompare(a.savedAt));
  const { replaces } = newestOfCluster(all, now) ?? {};
  const own = all.filter((one) => replaces === undefined || one.replaces === replaces);
  const intact = own.filter(({ name, failed }) => failed === null && !incomplete.has(name));
  const good = intact.filter(({ verified }) => verified !== null || !verifies);
  const isValuable = (one: Manifest): boolean => good.includes(one) || isUnique(one);
  const valuable = intact.filter(isValuable);
  const restored = intact.find(({ name }) => name === restoring);
  // An import has other data, so it is kept alongside the cluster's newest backup, never instead.
  const kept = restored ?? valuable.find(isOfCluster) ?? valuable[0] ?? intact[0];
  if (kept === undefined) return { deleted: [] };
  const alsoKept = restored ?? valuable[0] ?? kept;
  // Otherwise a job that keeps failing would evict the good backups.
  const best = good.find(isOfCluster);
  // Unlike the cluster's own backups, an import has no other backup that resembles it.
  const newestImport = intact.find((one) => !isOfCluster(one));
  // During a restore, the restored backup and the safety backup stand in for `best`.
  const deletedLast = restored === undefined ? [newestImport, best] : [best, newestImport];
  const rank = (one: Manifest): number =>
    deletedLast.includes(one) ? 2 + deletedLast.indexOf(one) : Number(isValuable(one));
  const deleted: Manifest[] = [];
  let freedBytes = 0;
  for (const backup of own.toReversed().sort((a, b) => rank(a) - rank(b))) {
    if (freedBytes >= missingBytes) break;
    if (backup === kept || backup === alsoKept || backup.name === restoring) continue;
    deleted.push(backup);
    if (!incomplete.has(backup.name)) freedBytes += backup.data.bytes;
  }
  if (freedBytes < missingBytes && alsoKept !== kept)
    throw new BackupError(
      'Destination',
      `cannot make space on the backup volume: it must keep both the cluster's backup ${kept.name} and the newer imported snapshot ${alsoKept.name}. Raise backup.destination.volume.size, restore the snapshot, or delete its files`,
    );
  if (freedBytes < missingBytes || deleted.length === 0) return { deleted: [] };
  const isProven = good.some((one) => one === kept || (isOfCluster(one) && !deleted.includes(one)));
  return isProven ? { deleted } : { deleted, unproven: kept };
}
