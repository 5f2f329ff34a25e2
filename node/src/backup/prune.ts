// `binnacle backup prune`: deletes expired backups and the remains of interrupted uploads.
import { loadCatalog, type Catalog } from './catalog.ts';
import { destinationTimeMs, redated } from './dates.ts';
import type { Destination } from './destinations/destination.ts';
import { unlessImmutable } from './errors.ts';
import type { Manifest } from './manifest.ts';
import { removeBackup } from './manifest-store.ts';
import { ownedBy, ownerText, type Owner } from './owner.ts';
import { expired, type Retention } from './retention.ts';

/** A manifest is written shortly after its data, so data of this age without one is abandoned. */
const ORPHAN_AGE_MS = 60 * 60_000;
/** A clock that is further than this after the last upload is checked before it expires a backup. */
const TRUSTED_AHEAD_MS = 24 * 3_600_000;

export interface Pruned {
  readonly deleted: readonly Manifest[];
  /** Number of expired backups that are still immutable. A later run deletes them. */
  readonly locked: number;
  /** Number of orphaned data objects and interrupted uploads. */
  readonly leftovers: number;
  readonly kept: Catalog;
}

export interface PruneOptions {
  /** Prunes only this cluster's backups. If undefined, prunes those of every cluster. */
  readonly owner?: Owner | undefined;
  /** The default is this machine's clock, unless the destination's shows that it is ahead. */
  readonly now?: Date;
  readonly dryRun?: boolean;
}

/** @throws BackupError Destination */
export async function prune(
  destination: Destination,
  retention: Retention,
  { owner, now, dryRun = false }: PruneOptions = {},
): Promise<Pruned> {
  const catalog = await loadCatalog(destination);
  const dueAt = (timeMs: number) => dueAmong(catalog, owner, retention, new Date(timeMs));
  let nowMs = now?.getTime() ?? Date.now();
  const lastStoredMs = [...(catalog.storedAtMs?.values() ?? [])].reduce(
    (a, b) => Math.max(a, b),
    0,
  );
  const certain = dueAt(Math.min(nowMs, lastStoredMs + TRUSTED_AHEAD_MS));
  const dependsOnClock = dueAt(nowMs).some((backup) => !certain.includes(backup));
  if (now === undefined && !dryRun && dependsOnClock)
    nowMs = Math.min(nowMs, (await destinationTimeMs(destination)) ?? Infinity);
  const due = dueAt(nowMs);
  const deleted: Manifest[] = [];
  for (const backup of due)
    if (dryRun || (await removeBackup(destination, backup))) deleted.push(backup);
  let leftovers = 0;
  for (const name of abandonedIn(catalog, nowMs))
    if (dryRun || (await unlessImmutable(destination.remove(name)))) leftovers++;
  if (!dryRun) leftovers += await destination.sweep();
  const backups = catalog.backups.filter((backup) => !deleted.includes(backup));
  return { deleted, locked: due.length - deleted.length, leftovers, kept: { ...catalog, backups } };
}

function dueAmong(catalog: Catalog, owner: Owner | undefined, retention: Retention, now: Date) {
  // The archiver prunes its base backups by the recovery window.
  const concerned = ownedBy(catalog.backups, owner).filter(({ archive }) => archive === undefined);
  const dated = concerned.map((backup) => redated(catalog, backup));
  // Retention applies per cluster, so that a busy cluster does not evict another's backups.
  const due = [...Map.groupBy(dated, ({ cluster }) => ownerText(cluster)).values()].flatMap(
    (backups) => expired(backups, retention, now),
  );
  return due.map((backup) => concerned[dated.indexOf(backup)]!);
}

export const abandonedIn = ({ orphans }: Catalog, nowMs: number): string[] =>
  orphans
    .filter(({ modifiedAtMs }) => modifiedAtMs < nowMs - ORPHAN_AGE_MS)
    .map(({ name }) => name);
