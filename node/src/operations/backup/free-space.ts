// Chooses the backups to delete early from a volume that is too small for the retention policy.
// Space for two copies is enough.
import type { Catalog } from './catalog.ts';
import { isSafetyBackup, type Manifest } from './manifest.ts';
import { isOwnedBy, type Owner } from './owner.ts';
import { isAhead } from './retention.ts';

export interface Shortage {
  readonly owner: Owner;
  readonly missingBytes: number;
  /** The part of `missingBytes` that is only a precaution. It is dropped if it cannot be freed. */
  readonly marginBytes?: number;
  /** Whether backups are verified, so that only a verified one counts as a good copy. */
  readonly verifies: boolean;
  /** The name of the backup that is being restored. */
  readonly restoring?: string | undefined;
}

export interface Eviction {
  readonly deleted: readonly Manifest[];
  /** No good backup would remain, so this one must pass verification first. */
  readonly unproven?: Manifest;
  /** Set if the next backup does not fit, whatever is deleted. */
  readonly shortfall?: Shortfall;
}

export interface Shortfall {
  /** How much the volume must grow, including the margin. */
  readonly bytes: number;
  readonly kept: readonly Manifest[];
}

/** These may be the only copy of their state, although nobody has verified them. */
const isUnique = (one: Manifest): boolean => isSafetyBackup(one) || one.reason === 'imported';
const isOfCluster = ({ reason }: Manifest): boolean => reason !== 'imported';

/** Deletes nothing unless a backup remains and the next one then fits. */
export function planEviction(
  { backups, incomplete }: Pick<Catalog, 'backups' | 'incomplete'>,
  { owner, missingBytes, marginBytes = 0, verifies, restoring }: Shortage,
  now = new Date(),
): Eviction {
  const own = backups
    .filter((one) => one.archive === undefined && isOwnedBy(one, owner) && !isAhead(one, now))
    .sort((a, b) => b.savedAt.localeCompare(a.savedAt));
  const intact = own.filter(({ name, failed }) => failed === null && !incomplete.has(name));
  const good = intact.filter(({ verified }) => verified !== null || !verifies);
  const isValuable = (one: Manifest): boolean => good.includes(one) || isUnique(one);
  const valuable = intact.filter(isValuable);
  const restored = intact.find(({ name }) => name === restoring);
  // An import has other data, so it is kept alongside the cluster's newest backup, never instead.
  const kept = restored ?? valuable.find(isOfCluster) ?? valuable[0] ?? intact[0];
  if (kept === undefined)
    return missingBytes > marginBytes
      ? { deleted: [], shortfall: { bytes: missingBytes, kept: [] } }
      : { deleted: [] };
  const alsoKept = restored ?? valuable[0] ?? kept;
  // Otherwise a job that keeps failing would evict the good backups.
  const best = good.find(isOfCluster);
  // Unlike the cluster's own backups, an import has no other backup that resembles it.
  const newestImport = intact.find((one) => !isOfCluster(one));
  // During a restore, the restored backup and the safety backup stand in for `best`.
  const deletedLast = restored === undefined ? [newestImport, best] : [best, newestImport];
  const rank = (one: Manifest): number =>
    deletedLast.includes(one) ? 2 + deletedLast.indexOf(one) : Number(isValuable(one));
  const candidates = own
    .toReversed()
    .sort((a, b) => rank(a) - rank(b))
    .filter((one) => one !== kept && one !== alsoKept && one.name !== restoring);
  const bytesOf = ({ name, data }: Manifest): number => (incomplete.has(name) ? 0 : data.bytes);
  const freeableBytes = candidates.reduce((sum, one) => sum + bytesOf(one), 0);
  const wantedBytes = freeableBytes >= missingBytes ? missingBytes : missingBytes - marginBytes;
  if (freeableBytes < wantedBytes) {
    const shortfall = { bytes: missingBytes - freeableBytes, kept: [...new Set([kept, alsoKept])] };
    return { deleted: [], shortfall };
  }
  const deleted: Manifest[] = [];
  let freedBytes = 0;
  for (const backup of candidates) {
    if (freedBytes >= wantedBytes) break;
    deleted.push(backup);
    freedBytes += bytesOf(backup);
  }
  if (deleted.length === 0) return { deleted };
  const isProven = good.some((one) => one === kept || (isOfCluster(one) && !deleted.includes(one)));
  return isProven ? { deleted } : { deleted, unproven: kept };
}
