// Collects and diagnoses the state of scheduled backups.
import { existsSync } from 'node:fs';
import { REPLACED, isRestored } from '../client/archive-summary.ts';
import type { KubeadmMember } from '../kubeadm/member.ts';
import { isOnNodeDisk, mountProblem } from '../kubeadm/mount.ts';
import { nodeBackup } from '../kubeadm/backup-settings.ts';
import { RecordError, parseJsonRecord } from '../platform/json-record.ts';
import { storedBackupStatus } from '../wire/backup-status.ts';
import { readTextFileSync } from '../platform/user-files.ts';
import { stateFinding, type Finding } from './finding.ts';
import type { BackupObservation, NodeObservation, Observation } from './observation.ts';

const DAY_MS = 24 * 3_600_000;
const BACKUP_DUE_DAYS = 2;

/** Undefined if the file is missing: either no backup job runs, or its status is not visible from here. */
export function observeBackup(file: string): BackupObservation | undefined {
  if (file === '') return undefined;
  try {
    const status = parseJsonRecord(storedBackupStatus, readTextFileSync(file, 'configuration'));
    return {
      file,
      lastVerifiedMs: Date.parse(String(status.lastVerifiedAt)) || undefined,
      lastError: status.lastError || undefined,
      lastVerified: status.lastVerified ?? undefined,
      replaces: status.replaces,
    };
  } catch (error) {
    if (!(error instanceof RecordError)) return undefined;
    return { file, lastVerifiedMs: undefined, lastError: undefined, damage: error.message };
  }
}

/** Undefined where the backup pod's settings are not visible, as in the etcd pod. */
export async function observeNode({ files }: KubeadmMember): Promise<NodeObservation | undefined> {
  const node = nodeBackup();
  if (node === undefined) return undefined;
  return {
    destination: node.destination,
    isContinuous: node.isContinuous,
    isRecorded: existsSync(files.record),
    isOnNodeDisk: await isOnNodeDisk(node),
    mountError: await mountProblem(node.destination),
  };
}

export function backupFindings(seen: Observation): Finding[] {
  const earlier = replacedData(seen);
  return [
    ...(earlier ? [stateFinding('the cluster', 'cluster-replaced', earlier)] : []),
    ...nodeFindings(seen),
    ...scheduleFindings(seen),
  ];
}

function replacedData({ archive, backup, endpoints }: Observation): string | undefined {
  if (archive?.error.startsWith(REPLACED)) return archive.error.slice(REPLACED.length);
  // A leader that is cut off has an old revision, which says nothing about the cluster.
  const { status } =
    endpoints.find(
      ({ status, isConfirmed }) =>
        isConfirmed !== false && status && status.leader === status.header.memberId,
    ) ?? {};
  if (status === undefined || backup === undefined) return undefined;
  const { revision } = status.header;
  if (isRestored({ revision, index: status.raftAppliedIndex })) return undefined;
  const { lastVerified, replaces } = backup;
  if (replaces !== undefined) return `backup ${replaces}`;
  if (lastVerified === undefined || lastVerified.revision <= revision) return undefined;
  return `backup ${lastVerified.name} has revision ${lastVerified.revision}, but the cluster only ${revision}`;
}

function nodeFindings({ node, archive, hasQuorum }: Observation): Finding[] {
  if (node === undefined) return [];
  const findings: Finding[] = [];
  if (node.mountError !== undefined)
    findings.push({
      severity: 'critical',
      what: 'this node cannot write backups',
      advice: node.mountError,
    });
  else if (node.isOnNodeDisk)
    findings.push({
      severity: 'note',
      what: `the backups in ${node.destination} are on this node's own disk`,
      advice: 'mount a file system that survives the node there, or use object storage',
    });
  if (hasQuorum && node.isContinuous && archive === undefined)
    findings.push({
      severity: 'warning',
      what: 'backup.continuous is set, but nothing is being archived',
      advice:
        'etcd cannot be archived: after a rollback, switch to Binnacle again or turn backup.continuous off. Otherwise, check the log of the backup pod',
    });
  if (hasQuorum && !node.isRecorded)
    findings.push({
      severity: 'warning',
      what: "this node's member would start an empty cluster if it lost its data, because the backup pod has not recorded its cluster",
      advice:
        'generate the backup pod again with `binnacle static-pods`, install it, and check its log',
    });
  return findings;
}

function scheduleFindings({ backup, nowMs }: Observation): Finding[] {
  if (backup === undefined) return [];
  const { file, lastVerifiedMs, lastError, damage } = backup;
  const warning = (what: string): Finding[] => [
    {
      severity: 'warning',
      what: lastError === undefined ? what : `${what}: ${lastError}`,
      advice: `check the log of the last backup job (${file})`,
    },
  ];
  if (damage !== undefined) return warning(`the backup status is damaged (${damage})`);
  if (lastVerifiedMs === undefined) return warning('no backup has been verified yet');
  const days = Math.floor((nowMs - lastVerifiedMs) / DAY_MS);
  if (days >= BACKUP_DUE_DAYS) return warning(`the last verified backup is ${days} days old`);
  return lastError === undefined ? [] : warning('the last backup failed');
}
