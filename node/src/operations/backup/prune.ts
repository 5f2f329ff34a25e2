// `binnacle backup prune`: deletes expired backups and the remains of interrupted uploads.
import { loadCatalog, type Catalog } from './catalog.ts';
import { destinationTimeMs, redated } from './dates.ts';
import type { Destination } from './destinations/destination.ts';
import { unlessImmutable } from './errors.ts';
import { deletable, type Identity } from './lineage.ts';
import type { Manifest } from './manifest.ts';
import { removeBackup } from './manifest-store.ts';
import { ownedBy, ownerText, type Owner } from './owner.ts';
import { applyRetention, type Applied, type WantedRetention } from './policy/retention.ts';
import { expired } from './retention.ts';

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
  /** The names that were not pruned, because several clusters use them. */
  readonly shared: readonly string[];
  /** Why more is kept than the command's own retention would keep. */
  readonly advice: readonly string[];
  readonly kept: Catalog;
}

export interface PruneOptions {
  /** Prunes only this cluster's backups. If undefined, prunes those of every cluster. */
  readonly owner?: Owner | undefined;
  /** The owner's cluster. Without it, a name that several clusters use is not pruned. */
  readonly running?: Identity | undefined;
  /** The default is this machine's clock, unless the destination's shows that it is ahead. */
  readonly now?: Date;
  readonly dryRun?: boolean;
  readonly note?: (line: string) => void;
}

/**
 * Each cluster's policy at the destination decides, together with `wanted`.
 * @throws BackupError Destination, Damaged
 */
export async function prune(
  destination: Destination,
  wanted: WantedRetention,
  { owner, running, now, note, dryRun = false }: PruneOptions = {},
): Promise<Pruned> {
  const catalog = await loadCatalog(destination);
  const { lineages, shared } = lineagesIn(catalog, owner, running);
  const policies: (Applied & Lineage)[] = [];
  for (const one of lineages) {
    const place = { destination, owner: one.owner, note };
    policies.push({ ...one, ...(await applyRetention(place, one.backups, wanted, dryRun)) });
  }
  const dueAt = (timeMs: number) =>
    policies.flatMap((policy) => dueAmong(catalog, policy, new Date(timeMs)));
  const localMs = now?.getTime() ?? Date.now();
  const lastStoredMs = [...(catalog.storedAtMs?.values() ?? [])].reduce(
    (a, b) => Math.max(a, b),
    0,
  );
  let probe: Promise<number> | undefined;
  /** The earlier of the two clocks. If the destination's is unknown, its last upload stands in. */
  const agreedMs = (): Promise<number> =>
    now !== undefined || dryRun
      ? Promise.resolve(localMs)
      : (probe ??= destinationTimeMs(destination).then((ms) =>
          Math.min(localMs, ms ?? lastStoredMs),
        ));
  const trustedMs = Math.min(localMs, lastStoredMs + TRUSTED_AHEAD_MS);
  const certain = dueAt(trustedMs);
  const dependsOnClock = dueAt(localMs).some((backup) => !certain.includes(backup));
  const due = dependsOnClock ? dueAt(await agreedMs()) : certain;
  const deleted: Manifest[] = [];
  for (const backup of due)
    if (dryRun || (await removeBackup(destination, backup))) deleted.push(backup);
  let leftovers = 0;
  const hasOrphans = abandonedIn(catalog, localMs).length > 0;
  for (const name of hasOrphans ? abandonedIn(catalog, await agreedMs()) : [])
    if (dryRun || (await unlessImmutable(destination.remove(name)))) leftovers++;
  if (!dryRun) leftovers += await destination.sweep(agreedMs);
  const backups = catalog.backups.filter((backup) => !deleted.includes(backup));
  const locked = due.length - deleted.length;
  const advice = policies.flatMap((policy) => policy.advice ?? []);
  return { deleted, locked, leftovers, shared, advice, kept: { ...catalog, backups } };
}

interface Lineage {
  readonly owner: Owner;
  readonly backups: readonly Manifest[];
}

/** Retention applies to each lineage, so that a busy cluster does not evict another's backups. */
function lineagesIn(catalog: Catalog, owner: Owner | undefined, running: Identity | undefined) {
  const lineages: Lineage[] = [];
  const shared: string[] = [];
  const names = Map.groupBy(ownedBy(catalog.backups, owner), ({ cluster }) => ownerText(cluster));
  for (const [name, [first]] of names) {
    const { cluster } = first!;
    // The archiver prunes its base backups by the recovery window.
    const backups = deletable(catalog, cluster, running)?.backups.filter((one) => !one.archive);
    if (backups === undefined) shared.push(name);
    else lineages.push({ owner: cluster, backups: ownedBy(backups, cluster) });
  }
  return { lineages, shared };
}

function dueAmong(catalog: Catalog, { backups, retention, held }: Applied & Lineage, now: Date) {
  const dated = backups.map((backup) => redated(catalog, backup));
  const due = expired(dated, retention, now).map((backup) => backups[dated.indexOf(backup)]!);
  return due.filter((backup) => !held.includes(backup));
}

export const abandonedIn = ({ orphans }: Catalog, nowMs: number): string[] =>
  orphans
    .filter(({ modifiedAtMs }) => modifiedAtMs < nowMs - ORPHAN_AGE_MS)
    .map(({ name }) => name);
