// Records the outcome of the last run for monitoring: in a file or, on Kubernetes, in the ConfigMap
// RELEASE-backup-status and in Events. Members mount the ConfigMap and export it as metrics, and
// `binnacle doctor` reads it.
import { readFile } from 'node:fs/promises';
import { messageOf } from '../base/index.ts';
import {
  CONFIG_MAPS,
  EventRecorder,
  type EventReason,
  KubernetesApi,
  STATEFUL_SETS,
  isKubernetesError,
  runTimeMetadata,
  type KitFile,
} from '../kubernetes/index.ts';
import { writeAtomically } from '../platform/atomic-file.ts';
import { jsonRecordIn } from '../platform/json-record.ts';
import { storedBackupStatus, type BackupStatus } from '../wire/backup-status.ts';
import { loadCatalog } from './catalog.ts';
import type { Destination } from './destinations/destination.ts';
import type { Manifest } from './manifest.ts';
import { isOwnedBy, type Owner } from './owner.ts';
import { isAhead, newestOfCluster } from './retention.ts';

export interface RunResult {
  /** Only this cluster's backups. */
  readonly backups: readonly Manifest[];
  readonly destination: string;
  readonly error?: string;
  readonly warning?: string;
}

/** @param before the previous status; undefined on the first run */
export function statusAfter(
  before: Partial<BackupStatus> | undefined,
  { backups, destination, error = '', warning = '' }: RunResult,
  now: Date,
): BackupStatus {
  const at = now.toISOString();
  const newest = backups.find((backup) => backup.verified !== null && !isAhead(backup, now));
  const verified = newest?.verified;
  const savedAt = before?.lastVerifiedAt ?? '';
  const known = isAhead({ savedAt }, now) ? undefined : before;
  return {
    version: 1,
    lastRunAt: at,
    lastSuccessAt: error === '' ? at : (before?.lastSuccessAt ?? null),
    lastVerifiedAt: newest?.savedAt ?? known?.lastVerifiedAt ?? null,
    lastVerified:
      newest === undefined || verified === undefined || verified === null
        ? (known?.lastVerified ?? null)
        : {
            name: newest.name,
            savedAt: newest.savedAt,
            verifiedAt: verified.at,
            revision: verified.revision,
            keys: verified.keys,
            bytes: newest.data.bytes,
            verificationMs: verified.tookMs,
          },
    lastError: error,
    lastErrorAt: error === '' ? (before?.lastErrorAt ?? null) : at,
    lastWarning: warning,
    replaces: (newestOfCluster(backups, now) ?? before)?.replaces,
    backups: backups.length,
    verifiedBackups: backups.filter((backup) => backup.verified !== null).length,
    destination,
  };
}

/**
 * Records backups that were verified outside a scheduled run, such as the archiver's. The outcome of the last run is kept.
 * @throws BackupError Destination, and as the sink
 */
export async function recordVerified(
  sink: StatusSink,
  destination: Destination,
  owner: Owner,
): Promise<void> {
  const backups = (await loadCatalog(destination)).backups.filter((one) => isOwnedBy(one, owner));
  if (backups.every(({ verified }) => verified === null)) return;
  const before = await sink.read();
  const after = statusAfter(before, { backups, destination: destination.label }, new Date());
  await sink.write({
    ...after,
    ...before,
    lastVerifiedAt: after.lastVerifiedAt,
    lastVerified: after.lastVerified,
    replaces: after.replaces,
    backups: after.backups,
    verifiedBackups: after.verifiedBackups,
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

const KEY = 'status.json';

/**
 * The job's service account needs permission to read, create and patch the ConfigMap, and to write
 * Events.
 */
export function kubernetesStatus(
  kit: KitFile,
  note: (line: string) => void,
  api: KubernetesApi = KubernetesApi.forJob(),
): StatusSink {
  const { name, namespace } = kit;
  const target = { namespace, name: `${name}-backup-status` };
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
    read: async () => parse((await api.find(CONFIG_MAPS, target))?.data?.[KEY]),
    async write(status) {
      const data = { [KEY]: textOf(status) };
      const metadata = runTimeMetadata(kit, target);
      try {
        await api.patch(CONFIG_MAPS, target, 'merge', { metadata, data });
      } catch (error) {
        if (!isKubernetesError(error, 'NotFound')) throw error;
        await api.create(CONFIG_MAPS, { metadata, data });
      }
    },
    emitEvent: (reason, message) =>
      recorder()
        .then((events) => events.record({ reason, message }))
        .catch(complain),
    close: () => api.close(),
  };
}

function textOf(status: BackupStatus): string {
  return `${JSON.stringify(status, undefined, 2)}\n`;
}

/** An invalid status is treated as missing, and the next run replaces it from the destination's contents. */
const parse = (text: string | undefined): Partial<BackupStatus> | undefined =>
  jsonRecordIn(storedBackupStatus, text);
