// A fixed point in time, or another cluster's backups, in bootstrap.from apply once: the setting
// stays in the configuration, and applying it again after a later loss would discard everything
// that the cluster has backed up since.
import {
  bootstrapMarker,
  dateMsOf,
  isBackupError,
  isOwnedBy,
  listMarkers,
  loadCatalog,
  openDestination,
  ownerText,
  startedAtMs,
  unlessImmutable,
  type Destination,
  type Owner,
} from '../backup/index.ts';

const TOLERATED_SKEW_MS = 10 * 60_000;

export interface BootstrapClaim {
  readonly owner: Owner;
  /** Where the cluster writes its own backups. */
  readonly ownUrl: string;
  /** Identifies what bootstrap.from selects. */
  readonly selection: readonly string[];
  /** Whether bootstrap.from selects the data of another cluster or destination. */
  readonly isClone: boolean;
}

/**
 * Records at the cluster's own destination that bootstrap.from is being applied.
 * @returns why the cluster's own latest state must be restored instead, if so
 * @throws BackupError Destination
 */
export async function claimBootstrap(
  { owner, ownUrl, selection, isClone }: BootstrapClaim,
  now: Date,
): Promise<string | undefined> {
  const marker = bootstrapMarker([ownerText(owner), ...selection]);
  const destination = await openDestination(ownUrl);
  try {
    await destination.prepare();
    const [stored = marker, ...copies] = (await listMarkers(destination)).get(marker) ?? [];
    const appliedAt = await readMarker(destination, stored);
    const catalog = await loadCatalog(destination);
    const { backups, unreadable } = catalog;
    const newest = backups.find((backup) => isOwnedBy(backup, owner) && backup.failed === null);
    // A backup whose manifest is unreadable may be the cluster's own. The restore then reports it.
    const savedMs = [
      newest === undefined ? NaN : dateMsOf(catalog, newest),
      ...unreadable.map(({ object }) => startedAtMs(object)),
    ];
    const appliedMs = Date.parse(appliedAt ?? '');
    // A marker from a clock that was ahead would make every later backup look older than it.
    const isMisdated = appliedMs > now.getTime() + TOLERATED_SKEW_MS && newest !== undefined;
    if (isMisdated || savedMs.some((ms) => ms > appliedMs))
      return `bootstrap.from was already applied at ${appliedAt}, and the cluster has been backed up since: restoring its own latest state instead. To apply bootstrap.from again, delete ${copies.length > 0 ? `${marker}*` : stored} at ${destination.label}`;
    if (appliedAt === undefined && isClone && newest && newest.renewedMarkers !== true)
      return `the cluster has a backup of its own (${newest.name}), and the marker that shows whether bootstrap.from was applied before may have expired: restoring its own latest state instead. To apply bootstrap.from, take a backup of the restored cluster, and bootstrap it again`;
    const content = { appliedAt: now.toISOString(), cluster: ownerText(owner), selection };
    await unlessImmutable(destination.put(marker, Buffer.from(`${JSON.stringify(content)}\n`)));
    return undefined;
  } finally {
    destination.close();
  }
}

async function readMarker(destination: Destination, name: string): Promise<string | undefined> {
  let text: string;
  try {
    text = Buffer.from(await destination.get(name)).toString();
  } catch (error) {
    if (isBackupError(error, 'NotFound')) return undefined;
    throw error;
  }
  const appliedAt = /"appliedAt":"([^"]+)"/.exec(text)?.[1] ?? '';
  if (!Number.isNaN(Date.parse(appliedAt))) return appliedAt;
  throw new Error(
    `${name} at ${destination.label} is damaged, so it is unknown whether bootstrap.from was applied before. Delete it to apply bootstrap.from`,
  );
}
