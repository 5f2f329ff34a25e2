// `binnacle backup run`, the command for scheduled backups: saves, verifies, prunes, and records
// the outcome, including failures.
import { messageOf } from '../../foundation/base/index.ts';
import type { ClusterAccess } from '../cluster-access/index.ts';
import { loadCatalog, loadCatalogIfAllowed } from './catalog.ts';
import { compressedBytesOfCluster } from './compressed-size.ts';
import { copyDelay } from './copy-backoff.ts';
import type { Destination } from './destinations/destination.ts';
import type { SealingKey } from './encryption.ts';
import { BackupError } from './errors.ts';
import { acceptNewCluster, identifyCluster } from './identify.ts';
import { deletable, identityOf, type Identity } from './lineage.ts';
import { instanceOf, type Manifest } from './manifest.ts';
import { isOwnedBy, ownedBy, type Owner } from './owner.ts';
import { prune } from './prune.ts';
import { Receipt } from './receipt.ts';
import { whyNotDelete } from './same-place.ts';
import { save } from './save.ts';
import { readKey, type BackupSettings } from './settings.ts';
import { statusAfter, type RunResult, type StatusSink } from './status.ts';
import { verify } from './verify.ts';
import { BackupVolume, VOLUME_FULL } from './volume.ts';

export interface RunOptions {
  readonly access: ClusterAccess;
  /** Opened during the run, so that an invalid destination is reported like any other failure. */
  readonly openDestination: () => Promise<Destination>;
  readonly settings: BackupSettings;
  /** Accepts this cluster as the successor of one whose data it lacks. */
  readonly accepts?: boolean;
  /** Copies the database even though the last copies were in vain. */
  readonly isForced?: boolean;
  readonly isManual?: boolean;
  readonly status: StatusSink;
  readonly note: (line: string) => void;
}

export interface RunReport {
  readonly backup: Manifest;
  /** A problem that did not affect the backup, or ''. */
  readonly warning: string;
}

/** @throws BackupError after recording the status, if possible. Completed steps are not undone. */
export async function run(options: RunOptions): Promise<RunReport> {
  const { status } = options;
  let destination: Destination | undefined;
  let hasEvicted = false;
  try {
    const key = await readKey(options.settings);
    destination = await options.openDestination();
    const { backup, ...done } = await work(options, destination, key, () => (hasEvicted = true));
    const warning = done.warning || (hasEvicted ? VOLUME_FULL : '');
    await tryToRecord(options, destination, { warning, saved: backup, hasEvicted });
    const { name, data, verified } = backup;
    if (verified !== null) {
      await status.emitEvent(
        'BackupVerified',
        `${name}: verified by restoring it into a temporary member: revision ${verified.revision}, ${verified.keys} keys, ${data.bytes} bytes, in ${verified.tookMs} ms`,
      );
    }
    return { backup, warning };
  } catch (error) {
    await tryToRecord(options, destination, { error: messageOf(error), hasEvicted });
    await status.emitEvent('BackupFailed', messageOf(error));
    throw error;
  } finally {
    destination?.close();
  }
}

async function work(
  options: RunOptions,
  destination: Destination,
  key: SealingKey | undefined,
  onEviction: () => void,
): Promise<RunReport> {
  const { access, settings, note, accepts } = options;
  const { verifies, prunesWhenFull } = settings;
  /**
   * Credentials without delete permission are a common safeguard, so a failed prune does not fail
   * the backup.
   */
  const makeRoom = async (running: Identity): Promise<string> => {
    try {
      const obstacle = await whyNotDelete(destination, settings);
      if (obstacle !== undefined) throw new BackupError('Refused', obstacle);
      const pruned = await prune(destination, settings, { owner: access, running, note });
      for (const { name } of pruned.deleted) note(`deleted ${name}`);
      return pruned.advice.join('; ');
    } catch (error) {
      return `old backups could not be deleted: ${messageOf(error)}`;
    }
  };
  const measureCompressed = () => compressedBytesOfCluster(access);
  const volume = new BackupVolume(destination, {
    owner: access,
    access,
    settings,
    key,
    note,
    measureCompressed,
    onEviction,
  });
  // Also prune before saving, so that lowering the retention frees up a full destination.
  await destination.prepare();
  // If the cluster does not respond, nothing shows which backups are its own. `save` reports that.
  const catalog = await loadCatalogIfAllowed(destination);
  const running = (await identifyCluster(access, catalog).catch(() => undefined))?.identity;
  const earlyWarning = running === undefined ? '' : await makeRoom(running);
  if (earlyWarning !== '') note(earlyWarning);
  if (!options.isForced) await requireUsefulCopy(options, destination, key, running);
  const marks = {
    ...(prunesWhenFull && { prunesWhenFull }),
    ...(options.isManual && { isManual: true }),
  };
  const receipt = new Receipt();
  const saving = save(access, destination, {
    reason: 'scheduled',
    accepts,
    settings,
    key,
    note,
    reserve: (databaseBytes) => volume.reserve(databaseBytes),
    marks,
    receipt,
  });
  let backup = await volume.explaining(saving);
  note(
    `saved ${backup.name}: revision ${backup.content.revision} or later, ${backup.data.bytes} bytes`,
  );
  if (verifies) {
    backup = await verify(destination, backup, { key, source: access, receipt });
    note(`verified ${backup.name} in ${backup.verified?.tookMs ?? 0} ms`);
  }
  if (accepts) await acceptNewCluster(destination, access, instanceOf(backup));
  const warning = await makeRoom(identityOf(backup));
  if (warning !== '' && warning !== earlyWarning) note(warning);
  return { backup, warning };
}

/**
 * After repeated failures, verifying the last copy shows whether their cause is gone.
 * @throws BackupError Refused
 */
async function requireUsefulCopy(
  { access, settings: { verifies, prunesWhenFull } }: RunOptions,
  destination: Destination,
  key: SealingKey | undefined,
  running: Identity | undefined,
): Promise<void> {
  const catalog = deletable(await loadCatalogIfAllowed(destination), access, running);
  if (catalog === undefined) return;
  // On such a volume, the next copy takes their space.
  const orphans = prunesWhenFull ? [] : catalog.orphans;
  const delay = copyDelay({ ...catalog, orphans }, access, 'scheduled', { verifies });
  if (delay === undefined) return;
  const refusal = `${delay}. To take one now, add --force`;
  const last = catalog.backups.find((one) => one.reason === 'scheduled' && isOwnedBy(one, access));
  if (!verifies || last?.verified !== null || last.failed !== null)
    throw new BackupError('Refused', refusal);
  await verify(destination, last, { key }).catch((error: unknown) => {
    throw new BackupError('Refused', `${messageOf(error)}; ${refusal}`, { cause: error });
  });
}

/**
 * Failing the job here would repeat the backup for as long as the API server is down. The next
 * run's status includes this backup.
 */
async function tryToRecord(
  { access, status, settings, note }: RunOptions,
  destination: Destination | undefined,
  outcome: Pick<RunResult, 'error' | 'warning' | 'saved' | 'hasEvicted'>,
): Promise<void> {
  try {
    const before = await status.read();
    const found =
      destination && (await inspect(destination, access, settings, outcome.saved).catch(() => {}));
    const result = { backups: undefined, ...found, destination: settings.url, ...outcome };
    await status.write(statusAfter(before, result, new Date()));
  } catch (error) {
    note(`the status could not be written: ${messageOf(error)}`);
  }
}

async function inspect(
  destination: Destination,
  owner: Owner,
  settings: BackupSettings,
  saved: Manifest | undefined,
) {
  const catalog = await loadCatalog(destination);
  const { backups } = (saved && deletable(catalog, owner, identityOf(saved))) ?? catalog;
  return {
    backups: ownedBy(backups, owner),
    notPrunedBecause: await whyNotDelete(destination, settings),
  };
}
