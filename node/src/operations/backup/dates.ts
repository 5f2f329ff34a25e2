// A backup is dated by the clock of the machine that saved it. Revisions and the destination's
// upload times show when that clock was wrong.
import { randomBytes } from 'node:crypto';
import type { Destination } from './destinations/destination.ts';
import { BackupError, isBackupError } from './errors.ts';
import { instanceOf, type Manifest } from './manifest.ts';
import { isOwnedBy, ownerText } from './owner.ts';

/** A backup's date agrees with its upload time if the upload ended within this time of it. */
const UPLOAD_MS = 30 * 60_000;

interface Dated {
  readonly correctedDatesMs?: ReadonlyMap<string, number>;
}

/**
 * The upload times of the backups whose dates are wrong. An upload time alone proves nothing,
 * because a copy has a new one. A date is wrong only if both the revisions and the upload times
 * contradict its order relative to a backup on which the two clocks agree.
 */
export function correctedDates(
  backups: readonly Manifest[],
  storedAtMs: ReadonlyMap<string, number>,
): Map<string, number> {
  const all = backups
    .filter(({ reason, data }) => reason !== 'imported' && storedAtMs.has(data.object))
    .map((backup) => ({
      name: backup.name,
      history: `${ownerText(backup.cluster)} ${instanceOf(backup)}`,
      revision: backup.content.revision,
      savedMs: Date.parse(backup.savedAt),
      storedMs: storedAtMs.get(backup.data.object)!,
    }));
  const corrected = new Map<string, number>();
  for (const history of Map.groupBy(all, (one) => one.history).values()) {
    const trusted = new Set(
      history.filter((one) => Math.abs(one.storedMs - one.savedMs) <= UPLOAD_MS),
    );
    for (const one of history.filter((backup) => !trusted.has(backup))) {
      const isContradicted = [...trusted].some((other) => {
        const order = Math.sign(one.revision - other.revision);
        const isStoredInOrder = order * (one.storedMs - other.storedMs) > 0;
        return isStoredInOrder && order * (one.savedMs - other.savedMs) < 0;
      });
      if (isContradicted) corrected.set(one.name, one.storedMs);
    }
  }
  return corrected;
}

export function dateMsOf({ correctedDatesMs }: Dated, { name, savedAt }: Manifest): number {
  return correctedDatesMs?.get(name) ?? Date.parse(savedAt);
}

/** The backup with its corrected date, for decisions. The result must not be stored. */
export function redated(catalog: Dated, backup: Manifest): Manifest {
  const dateMs = catalog.correctedDatesMs?.get(backup.name);
  return dateMs === undefined ? backup : { ...backup, savedAt: new Date(dateMs).toISOString() };
}

/**
 * Reports that the chosen backup was selected by a corrected date.
 * @throws BackupError Refused if it may not be the latest one, or the last one before a time
 */
export function dateWarnings(
  catalog: Dated & { readonly backups: readonly Manifest[] },
  { time, revision }: { readonly time?: Date; readonly revision?: number },
  chosen: Manifest,
): string[] {
  const { name, savedAt, cluster, content } = chosen;
  const actual = redated(catalog, chosen).savedAt;
  if (actual !== savedAt)
    return [`backup ${name} is dated by a wrong clock: it was stored at ${actual}`];
  const own = catalog.backups.filter(
    (one) =>
      isOwnedBy(one, cluster) &&
      instanceOf(one) === instanceOf(chosen) &&
      one.reason !== 'imported',
  );
  const at = own.indexOf(chosen);
  const higher = own
    .slice(at + 1)
    .find((one) => one.failed === null && one.content.revision > chosen.newestRevision);
  const next = own[at - 1];
  const isBehind = next !== undefined && next.newestRevision < content.revision;
  const other = time === undefined ? higher : isBehind ? next : undefined;
  if (other === undefined || revision !== undefined) return [];
  throw new BackupError(
    'Refused',
    `the order of the backups is uncertain: ${name} has revision ${content.revision}, but the ${other === next ? 'later' : 'earlier'} backup ${other.name} has revision ${other.content.revision}. Either a clock was wrong, or the cluster lost data. Select a backup with --revision or --name`,
  );
}

/** Reads the destination's clock from an empty object. Undefined if that cannot be written. */
export async function destinationTimeMs(destination: Destination): Promise<number | undefined> {
  const prefix = `clock-${randomBytes(4).toString('hex')}`;
  const name = `${prefix}.probe`;
  const unlessRejected = (error: unknown): undefined => {
    if (!isBackupError(error)) throw error;
  };
  try {
    await destination.put(name, new Uint8Array(0));
    const [object] = await destination.openListing()(prefix, 1);
    await destination.remove(name).catch(unlessRejected);
    return object?.name === name ? object.modifiedAtMs : undefined;
  } catch (error) {
    return unlessRejected(error);
  }
}
