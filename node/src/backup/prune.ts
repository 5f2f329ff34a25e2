// `binnacle backup prune`: deletes what retention gives up, and what uploads that were cut off left behind.
import { loadCatalog, type Catalog } from './catalog.ts';
import type { Destination } from './destination.ts';
import { manifestObject, type Manifest } from './manifest.ts';
import { isOwnedBy, ownerText, type Owner } from './owner.ts';
import { expired, type Retention } from './retention.ts';

/** Data becomes visible, or is written to, shortly before its manifest: what has lain for this long gets none any more. */
const ORPHAN_AGE_MS = 60 * 60_000;

export interface Pruned {
  readonly deleted: readonly Manifest[];
  /** Data without a manifest, and uploads that were cut off. */
  readonly leftovers: number;
  readonly kept: Catalog;
}

export interface PruneOptions {
  /** Whose backups the retention is for: others keep theirs. Undefined: for every cluster's. */
  readonly owner?: Owner | undefined;
  readonly now?: Date;
  readonly dryRun?: boolean;
}

/** @throws BackupError Destination */
export async function prune(
  destination: Destination,
  retention: Retention,
  { owner, now = new Date(), dryRun = false }: PruneOptions = {},
): Promise<Pruned> {
  const catalog = await loadCatalog(destination);
  const concerned = catalog.backups.filter((one) => owner === undefined || isOwnedBy(one, owner));
  // Each cluster's are counted by themselves: a busy one displaces no other's.
  const deleted = [...Map.groupBy(concerned, ({ cluster }) => ownerText(cluster)).values()].flatMap(
    (backups) => expired(backups, retention, now),
  );
  const old = now.getTime() - ORPHAN_AGE_MS;
  const orphans = catalog.orphans.filter(({ modifiedAtMs }) => modifiedAtMs < old);
  let leftovers = orphans.length;
  if (!dryRun) {
    // The manifest first: what is cut off in between is data that does not count.
    for (const { name, data } of deleted) {
      await destination.remove(manifestObject(name));
      await destination.remove(data.object);
    }
    for (const { name } of orphans) await destination.remove(name);
    leftovers += await destination.sweep();
  }
  const backups = catalog.backups.filter((backup) => !deleted.includes(backup));
  return { deleted, leftovers, kept: { ...catalog, backups } };
}
