// Lists the backups at a destination and selects one of them.
import {
  objectsBetween,
  type Destination,
  type Listing,
  type StoredObject,
} from './destinations/destination.ts';
import { correctedDates, redated } from './dates.ts';
import { BackupError, DeniedError } from './errors.ts';
import { backupOf, compareStarts, manifestObject, startedAtMs, type Manifest } from './manifest.ts';
import { loadManifest } from './manifest-store.ts';
import { backupsToChooseFrom, isOwnedBy, type Owner } from './owner.ts';
import { isAhead } from './retention.ts';

/** Number of manifests fetched concurrently. */
const PARALLEL = 8;

const ACCEPTED = '.accepted';

/**
 * Exists once the operator has accepted the new cluster that replaced this backup, or that began
 * this timeline.
 */
export const acceptanceOf = (name: string): string => `${name}${ACCEPTED}`;

export interface Catalog {
  /** Newest first. */
  readonly backups: readonly Manifest[];
  /**
   * Objects without a manifest: of an upload that was interrupted or is still in progress, or of a
   * partly deleted backup.
   */
  readonly orphans: readonly StoredObject[];
  /** Why a backup's data cannot be what its manifest describes, by the backup's name. */
  readonly incomplete: ReadonlyMap<string, string>;
  /** When backups were really saved, by name, if a wrong clock has dated them. See dates.ts. */
  readonly correctedDatesMs?: ReadonlyMap<string, number>;
  /** The upload time of each object, by the destination's clock. */
  readonly storedAtMs?: ReadonlyMap<string, number>;
  /** The backups and timelines that `backup accept` has marked. */
  readonly accepted?: ReadonlySet<string>;
  /** Manifests that cannot be read, with the reason. */
  readonly unreadable: readonly { readonly object: string; readonly reason: string }[];
}

/** @throws BackupError Destination */
export async function loadCatalog(destination: Destination): Promise<Catalog> {
  return catalogOf(destination, await listBackupObjects(destination.openListing()));
}

/** Empty if the credentials can only write, which is enough to save a backup. */
export function loadCatalogIfAllowed(destination: Destination): Promise<Catalog> {
  return loadCatalog(destination).catch((error: unknown) => {
    if (!(error instanceof DeniedError)) throw error;
    return catalogOf(destination, []);
  });
}

/** The names of backups start with a digit, so this does not list the archive's log. */
export async function listBackupObjects(
  listing: Listing,
  isWanted: (name: string) => boolean = () => true,
): Promise<StoredObject[]> {
  const objects: StoredObject[] = [];
  for await (const object of objectsBetween(listing, '', ':'))
    if ((backupOf(object.name) || object.name.endsWith(ACCEPTED)) && isWanted(object.name))
      objects.push(object);
  return objects;
}

/** The catalog for a listing that the caller already has. */
export async function catalogOf(
  destination: Pick<Destination, 'get'>,
  objects: readonly StoredObject[],
): Promise<Catalog> {
  const ours = objects.flatMap((object) => {
    const backup = backupOf(object.name);
    return backup === undefined ? [] : [{ object, ...backup }];
  });
  const manifests = ours.filter(({ isManifest }) => isManifest).map(({ name }) => name);
  const names = new Set(manifests);
  const byBackup = Map.groupBy(ours, ({ name }) => name);
  const load = (name: string) => {
    const numbers = byBackup.get(name)?.flatMap(({ amendment }) => amendment ?? []);
    return loadManifest(destination, { name, amendments: numbers?.sort((a, b) => a - b) });
  };
  const accepted = new Set(
    objects.flatMap(({ name }) => (name.endsWith(ACCEPTED) ? name.slice(0, -ACCEPTED.length) : [])),
  );
  const backups: Manifest[] = [];
  const unreadable: { object: string; reason: string }[] = [];
  for (let at = 0; at < manifests.length; at += PARALLEL) {
    const slice = manifests.slice(at, at + PARALLEL);
    const loaded = await Promise.all(slice.map(load));
    for (const [i, read] of loaded.entries()) {
      if (typeof read === 'string')
        unreadable.push({ object: manifestObject(slice[i] ?? ''), reason: read });
      else if (read !== undefined) backups.push(withReplaced(read, names, accepted));
    }
  }
  const storedAtMs = new Map(objects.map(({ name, modifiedAtMs }) => [name, modifiedAtMs]));
  const correctedDatesMs = correctedDates(backups, storedAtMs);
  const sortKeyOf = ({ name }: Manifest): number => correctedDatesMs.get(name) ?? startedAtMs(name);
  backups.sort((a, b) => sortKeyOf(b) - sortKeyOf(a) || compareStarts(b, a));
  const orphans = ours
    .filter(({ isManifest, name }) => !isManifest && !names.has(name))
    .map(({ object }) => object);
  const incomplete = incompleteAmong(backups, objects);
  return { backups, orphans, incomplete, unreadable, correctedDatesMs, storedAtMs, accepted };
}

/** Drops `replaces` once that backup is gone or accepted. Only acceptance links the two clusters. */
function withReplaced(
  backup: Manifest,
  names: ReadonlySet<string>,
  accepted: ReadonlySet<string>,
): Manifest {
  const { replaces, cluster, lineage = { instance: `${cluster.id}-new`, follows: [] } } = backup;
  if (replaces === undefined) return backup;
  if (accepted.has(replaces)) return { ...backup, replaces: undefined };
  return { ...backup, lineage, replaces: names.has(replaces) ? replaces : undefined };
}

function incompleteAmong(
  backups: readonly Manifest[],
  objects: readonly StoredObject[],
): Map<string, string> {
  const sizes = new Map(objects.map(({ name, bytes }) => [name, bytes]));
  const incomplete = new Map<string, string>();
  for (const { name, data } of backups) {
    const bytes = sizes.get(data.object);
    if (bytes === undefined) incomplete.set(name, `${data.object} is missing`);
    else if (bytes !== data.bytes)
      incomplete.set(name, `${data.object} has ${bytes} bytes instead of ${data.bytes}`);
  }
  return incomplete;
}

/**
 * If the first backup is dated in the future, compare revisions instead: they increase even across
 * in-place restores.
 */
function newestIn(backups: readonly Manifest[], now: Date): Manifest | undefined {
  const [first] = backups;
  if (first === undefined || !isAhead(first, now)) return first;
  return backups.toSorted((a, b) => b.content.revision - a.content.revision)[0];
}

/**
 * Selects a backup. At most one of name, time and revision is set; the default is the newest
 * backup.
 */
export interface Choice {
  /** May name a backup of any cluster. */
  readonly name?: string;
  /** Limits the other selectors to this cluster's backups; see `backupsToChooseFrom`. */
  readonly owner?: Owner | undefined;
  /** Selects the newest backup started at or before this time. */
  readonly time?: Date;
  /** Selects the newest backup at or below this revision. */
  readonly revision?: number;
  /** Uses a backup without verifying it, and also considers safety backups and imports. */
  readonly allowUnverified?: boolean;
}

/** Safety backups and imports hold other data on purpose, so they count only once verified. */
const ROUTINE_REASONS = ['scheduled', 'manual', 'archive'];

const isCandidate = ({ verified, reason }: Manifest, { allowUnverified }: Choice): boolean =>
  verified !== null || allowUnverified === true || ROUTINE_REASONS.includes(reason);

/**
 * The result may be unverified; see recovery/point-in-time/unverified.ts.
 * @throws BackupError NotFound; Damaged if the choice may mean a backup whose manifest is
 * unreadable
 */
export function choose(
  catalog: Catalog,
  choice: Choice,
  destination: string,
  now = new Date(),
): Manifest {
  const { name, owner, time, revision } = choice;
  if (name !== undefined) {
    const named = catalog.backups.find((backup) => backup.name === name);
    if (named !== undefined) return named;
    const damaged = catalog.unreadable.find(({ object }) => object === manifestObject(name));
    if (damaged !== undefined) throw new BackupError('Damaged', damaged.reason);
    throw new BackupError('NotFound', `backup ${name} not found at ${destination}`);
  }
  const backups = backupsToChooseFrom(catalog.backups, owner, destination);
  const fitting = backups.filter(
    (backup) => backup.failed === null && fits(redated(catalog, backup), choice),
  );
  const usable = fitting.filter((backup) => isCandidate(backup, choice));
  const found = newestIn(usable, now);
  const isLater = laterThan(found, backups, choice);
  const damaged = catalog.unreadable.findLast(({ object }) => isLater(object));
  if (damaged !== undefined) {
    const older = found ? `Select an older one with --name=${found.name}, or repair` : 'Repair';
    throw new BackupError(
      'Damaged',
      `cannot select a backup at ${destination}: ${damaged.reason}. ${older} or delete the manifest`,
    );
  }
  if (found !== undefined) return found;
  if (fitting.length > 0) {
    throw new BackupError(
      'NotFound',
      `${fitting.length} backups at ${destination} match, but all are safety backups or imports: select one with --name`,
    );
  }
  const wanted =
    time !== undefined
      ? ` taken at or before ${time.toISOString()}`
      : revision !== undefined
        ? ` at or below revision ${revision}`
        : '';
  throw new BackupError(
    'NotFound',
    `no usable backup${wanted} found at ${destination} (${backups.length} in total)`,
  );
}

/** The newer backups that suit the choice, but have failed or are not candidates. */
function unusableAfter({ backups }: Catalog, choice: Choice, chosen: Manifest): Manifest[] {
  return backups
    .filter((one) => isOwnedBy(one, chosen.cluster) && fits(one, choice))
    .filter((one) => compareStarts(one, chosen) > 0)
    .filter((one) => one.failed !== null || !isCandidate(one, choice));
}

/** Describes the newer backups that `choose` passed over, newest first. */
export function skippedBackups(catalog: Catalog, choice: Choice, chosen: Manifest): string[] {
  const own = catalog.backups.filter((backup) => isOwnedBy(backup, chosen.cluster));
  const isLater = laterThan(chosen, own, choice);
  const withoutManifest = catalog.orphans
    .filter(({ name }) => isLater(name))
    .map(({ name }) => `${backupOf(name)?.name} has no manifest, so it is unfinished or damaged`);
  const unusable = unusableAfter(catalog, choice, chosen).map(
    ({ name, failed, reason }) =>
      `${name} ${failed ? 'failed verification' : `has the reason ${reason}`}`,
  );
  return [...new Set(withoutManifest), ...unusable].sort().reverse();
}

/**
 * The same cluster has another name when it is reached in another way. An equal ID does not prove
 * that, so it is only reported.
 */
export function newerUnderOtherName(
  { backups }: Catalog,
  choice: Choice,
  chosen: Manifest,
): Manifest | undefined {
  if (choice.name !== undefined) return undefined;
  const later = backups.filter(({ savedAt }) => savedAt >= chosen.savedAt);
  const ids = new Set([chosen.cluster.id]);
  for (const { cluster, restore } of later.toReversed())
    if (restore && ids.has(cluster.id)) ids.add(restore.clusterId);
  return later.find(
    (one) =>
      ids.has(one.cluster.id) &&
      !isOwnedBy(one, chosen.cluster) &&
      one.failed === null &&
      fits(one, choice),
  );
}

function fits({ savedAt, content }: Manifest, { time, revision = Infinity }: Choice): boolean {
  return Date.parse(savedAt) <= (time?.getTime() ?? Infinity) && content.revision <= revision;
}

/**
 * Tests whether an object may belong to a backup that suits the choice better than `chosen`.
 * Without a manifest only the time in its name is known, and the neighboring backups bound its
 * revision.
 */
function laterThan(
  chosen: Manifest | undefined,
  backups: readonly Manifest[],
  choice: Choice,
): (object: string) => boolean {
  const after = chosen?.name ?? '';
  const tooNew = backups.findLast((backup) => backup.name > after && !fits(backup, choice));
  return (object) => {
    const name = backupOf(object)?.name ?? '';
    const isInTime = startedAtMs(name) <= (choice.time?.getTime() ?? Infinity);
    return name > after && isInTime && (tooNew === undefined || name < tooNew.name);
  };
}
