// Records the outcome of the last run for monitoring: in a file or, on Kubernetes, in the ConfigMap
// RELEASE-backup-status and in Events. Members mount the ConfigMap and export it as metrics, and
// `binnacle doctor` reads it.
import { readFile } from 'node:fs/promises';
import { messageOf } from '../../foundation/base/index.ts';
import type { SelectedKit } from '../cluster-config/index.ts';
import {
  CONFIG_MAPS,
  EventRecorder,
  type EventReason,
  KubernetesApi,
  STATEFUL_SETS,
  isKubernetesError,
  runTimeMetadata,
} from '../kubernetes/index.ts';
import { writeAtomically } from '../../foundation/platform/atomic-file.ts';
import { jsonRecordIn } from '../../foundation/platform/json-record.ts';
import { SECONDARY_STATUS_FILE, STATUS_FILE } from '../../foundation/wire/backup-status-files.ts';
import { storedBackupStatus, type BackupStatus } from '../../foundation/wire/backup-status.ts';
import { loadCatalog } from './catalog.ts';
import type { Destination } from './destinations/destination.ts';
import { namesSamePlace } from './destinations/place.ts';
import type { Manifest } from './manifest.ts';
import { isOwnedBy, type Owner } from './owner.ts';
import { isAhead, newestOfCluster } from './retention.ts';

export interface RunResult {
  /** Only this cluster's backups. Undefined if the destination could not be listed. */
  readonly backups: readonly Manifest[] | undefined;
  /** The backup of this run. Credentials that can only write show no other. */
  readonly saved?: Manifest;
  readonly destination: string;
  readonly error?: string;
  readonly warning?: string;
  readonly hasEvicted?: boolean;
  readonly notPrunedBecause?: string | undefined;
}

type Before = Partial<BackupStatus> | undefined;

/** @param previous undefined on the first run */
export function statusAfter(previous: Before, result: RunResult, now: Date): BackupStatus {
  const { backups, saved, destination, error = '', warning = '' } = result;
  const before = unlessMoved(previous, destination);
  const at = now.toISOString();
  const contents = backups ? contentsOf(backups, now) : lastKnownContents(before, now);
  return {
    version: 1,
    lastRunAt: at,
    lastSuccessAt: error === '' ? at : (before?.lastSuccessAt ?? null),
    ...contents,
    ...(saved && { lastBackup: saved.name }),
    lastError: error,
    lastErrorAt: error === '' ? (before?.lastErrorAt ?? null) : at,
    lastWarning: warning,
    lastEvictionAt: result.hasEvicted ? at : before?.lastEvictionAt,
    notPrunedBecause: backups ? result.notPrunedBecause : before?.notPrunedBecause,
    replaces: (newestOfCluster(backups ?? [], now) ?? before)?.replaces,
    destination,
  };
}

/** What was recorded for another bucket says nothing about this one. */
const unlessMoved = (before: Before, destination: string): Before =>
  namesSamePlace(before?.destination || destination, destination) ? before : undefined;

type Contents = Pick<
  BackupStatus,
  'lastVerifiedAt' | 'lastVerified' | 'lastBackup' | 'backups' | 'verifiedBackups'
>;

function contentsOf(backups: readonly Manifest[], now: Date): Contents {
  const newest = backups.find((backup) => backup.verified !== null && !isAhead(backup, now));
  return {
    lastVerifiedAt: newest?.savedAt ?? null,
    lastVerified: newest?.verified
      ? {
          name: newest.name,
          savedAt: newest.savedAt,
          verifiedAt: newest.verified.at,
          revision: newest.verified.revision,
          keys: newest.verified.keys,
          bytes: newest.data.bytes,
          verificationMs: newest.verified.tookMs,
        }
      : null,
    lastBackup: backups[0]?.name,
    backups: backups.length,
    verifiedBackups: backups.filter((backup) => backup.verified !== null).length,
  };
}

function lastKnownContents(before: Before, now: Date): Contents {
  const known = isAhead({ savedAt: before?.lastVerifiedAt ?? '' }, now) ? undefined : before;
  return {
    lastVerifiedAt: known?.lastVerifiedAt ?? null,
    lastVerified: known?.lastVerified ?? null,
    lastBackup: before?.lastBackup,
    backups: before?.backups ?? 0,
    verifiedBackups: before?.verifiedBackups ?? 0,
  };
}

/**
 * Records backups that were verified outside a scheduled run, such as the archiver's. The outcome
 * of the last run is kept.
 * @throws BackupError Destination, and as the sink
 */
export async function recordVerified(
  sink: StatusSink,
  destination: Destination,
  owner: Owner,
): Promise<void> {
  const backups = (await loadCatalog(destination)).backups.filter((one) => isOwnedBy(one, owner));
  if (backups.every(({ verified }) => verified === null)) return;
  const before = unlessMoved(await sink.read(), destination.label);
  const now = new Date();
  const after = statusAfter(before, { backups, destination: destination.label }, now);
  await sink.write({
    ...after,
    ...before,
    ...contentsOf(backups, now),
    replaces: after.replaces,
    destination: after.destination,
  });
}

export interface StatusSink {
  read(): Promise<Partial<BackupStatus> | undefined>;
  write(status: BackupStatus): Promise<void>;
  /** Emits an Event. Never fails. */
  emitEvent(reason: EventReason, message: string): Promise<void>;
  close(): void;
}

/** Replaces the file atomically. */
export function statusFile(path: string): StatusSink {
  return {
    read: async () => parse(await readFile(path, 'utf8').catch(() => undefined)),
    async write(status) {
      writeAtomically(path, textOf(status), 0o644);
    },
    emitEvent: () => Promise.resolve(),
    close: () => {},
  };
}

/** For a run whose outcome says nothing about the destinations that are monitored. */
export const NO_STATUS: StatusSink = {
  read: () => Promise.resolve(undefined),
  write: () => Promise.resolve(),
  emitEvent: () => Promise.resolve(),
  close: () => {},
};

/**
 * The job's service account needs permission to read, create and patch the ConfigMap, and to write
 * Events.
 */
export function kubernetesStatus(
  kit: SelectedKit,
  note: (line: string) => void,
  api: KubernetesApi = KubernetesApi.forJob(),
): StatusSink {
  const { name, namespace } = kit;
  const target = { namespace, name: `${name}-backup-status` };
  const secondary = kit.isSecondary ? kit.secondaryBackup : undefined;
  const key = secondary ? SECONDARY_STATUS_FILE : STATUS_FILE;
  const complain = (error: unknown): void => {
    note(`an Event could not be written: ${messageOf(error)}`);
  };
  /** `kubectl describe` finds Events by the UID of the involved object. */
  const recorder = async (): Promise<EventRecorder> => {
    const found = await api.find(STATEFUL_SETS, { namespace, name });
    const uid = found?.metadata.uid;
    const about = { apiVersion: 'apps/v1', kind: 'StatefulSet', namespace, name };
    const reference = uid === undefined ? about : { ...about, uid };
    return new EventRecorder(api, reference, 'binnacle-backup', complain);
  };
  return {
    read: async () => parse((await api.find(CONFIG_MAPS, target))?.data?.[key]),
    async write(status) {
      const data = {
        [key]: textOf({ ...status, ...(secondary && { maxAgeHours: secondary.maxAgeHours }) }),
      };
      const body = { metadata: runTimeMetadata(kit, target), data };
      const patch = () => api.patch(CONFIG_MAPS, target, 'merge', body);
      const stored = await patch()
        .catch((error: unknown) => {
          if (!isKubernetesError(error, 'NotFound')) throw error;
          return api.create(CONFIG_MAPS, body);
        })
        .catch((error: unknown) => {
          // The Job of the other destination has just created the ConfigMap.
          if (!isKubernetesError(error, 'AlreadyExists')) throw error;
          return patch();
        });
      if (isOfRemovedSecondary(kit, stored.data?.[SECONDARY_STATUS_FILE]))
        await api.patch(CONFIG_MAPS, target, 'merge', { data: { [SECONDARY_STATUS_FILE]: null } });
    },
    emitEvent: (reason, message) =>
      recorder()
        .then((events) =>
          events.record({ reason, message: secondary ? `secondary: ${message}` : message }),
        )
        .catch(complain),
    close: () => api.close(),
  };
}

/**
 * `doctor` cannot read kit.json, so it would report a removed secondary destination as overdue
 * forever. A status that is newer than this process may be of a destination that was just added.
 */
function isOfRemovedSecondary(kit: SelectedKit, text: string | undefined): boolean {
  if (kit.secondaryBackup !== undefined || text === undefined) return false;
  return !(Date.parse(parse(text)?.lastRunAt ?? '') > performance.timeOrigin);
}

function textOf(status: BackupStatus): string {
  return `${JSON.stringify(status, undefined, 2)}\n`;
}

/**
 * An invalid status is treated as missing, and the next run replaces it from the destination's
 * contents.
 */
const parse = (text: string | undefined): Partial<BackupStatus> | undefined =>
  jsonRecordIn(storedBackupStatus, text);
