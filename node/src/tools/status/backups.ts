// Collects and diagnoses the state of scheduled backups.
import { existsSync } from 'node:fs';
import { REPLACED, isRestored } from '../../foundation/client/archive-summary.ts';
import type { KubeadmMember } from '../../operations/kubeadm/member.ts';
import { isOnNodeDisk, mountProblem } from '../../operations/kubeadm/mount.ts';
import { nodeBackup } from '../../operations/kubeadm/index.ts';
import { RecordError, parseJsonRecord } from '../../foundation/platform/json-record.ts';
import { BACKUP_DUE_HOURS, storedBackupStatus } from '../../foundation/wire/backup-status.ts';
import { readTextFileSync } from '../../foundation/platform/user-files.ts';
import { stateFinding, type Finding } from './finding.ts';
import type { BackupObservation, NodeObservation, Observation } from './observation.ts';

const HOUR_MS = 3_600_000;

/**
 * Undefined if the file is missing: either no backup job runs, or its status is not visible from
 * here.
 */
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
      notPrunedBecause: status.notPrunedBecause,
      lastEvictionMs: Date.parse(status.lastEvictionAt ?? '') || undefined,
      maxAgeHours: status.maxAgeHours,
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
    ...scheduleFindings('backup', seen.backup, seen.nowMs),
    ...scheduleFindings('secondary backup', seen.secondaryBackup, seen.nowMs),
    ...pruningFindings('backup', seen.backup),
    ...pruningFindings('secondary backup', seen.secondaryBackup),
    ...evictionFindings(seen),
    ...secondaryFindings(seen),
  ];
}

function pruningFindings(
  kind: 'backup' | 'secondary backup',
  backup: BackupObservation | undefined,
): Finding[] {
  if (backup?.notPrunedBecause === undefined) return [];
  // The Job's message states the problem first, then the fix.
  const [problem, ...fix] = backup.notPrunedBecause.split('. ');
  const again = `The next ${kind} checks again`;
  return [
    {
      severity: 'warning',
      what: `old ${kind}s are not deleted: ${problem}`,
      advice: [...fix, again].join('. '),
    },
  ];
}

function evictionFindings({ backup, nowMs }: Observation): Finding[] {
  if (nowMs - (backup?.lastEvictionMs ?? -Infinity) >= BACKUP_DUE_HOURS * HOUR_MS) return [];
  return [
    {
      severity: 'warning',
      what: 'the backup volume is full, so backups are deleted before their retention ends',
      advice:
        'raise backup.destination.volume.size, or lower backup.retention; see docs/alerts/backup-volume-full.md',
    },
  ];
}

/** A leader that is cut off has an old revision, which says nothing about the cluster. */
const leaderStatus = ({ endpoints }: Observation) =>
  endpoints.find(
    ({ status, isConfirmed }) =>
      isConfirmed !== false && status && status.leader === status.header.memberId,
  )?.status;

function replacedData(seen: Observation): string | undefined {
  const { archive, backup } = seen;
  if (archive?.error.startsWith(REPLACED)) return archive.error.slice(REPLACED.length);
  return missingBackup(seen, backup);
}

/** Describes the backup whose data the cluster lacks, if there is one. */
function missingBackup(
  seen: Observation,
  backup: BackupObservation | undefined,
): string | undefined {
  const status = leaderStatus(seen);
  if (status === undefined || backup === undefined) return undefined;
  const { revision } = status.header;
  if (isRestored({ revision, index: status.raftAppliedIndex })) return undefined;
  const { lastVerified, replaces } = backup;
  if (replaces !== undefined) return `backup ${replaces}`;
  if (lastVerified === undefined || lastVerified.revision <= revision) return undefined;
  return `backup ${lastVerified.name} has revision ${lastVerified.revision}, but the cluster only ${revision}`;
}

function secondaryFindings(seen: Observation): Finding[] {
  const earlier = missingBackup(seen, seen.secondaryBackup);
  if (earlier !== undefined)
    return [
      {
        ...stateFinding('the cluster', 'cluster-replaced', `secondary ${earlier}`),
        advice:
          'restore that data with `kubectl binnacle restore --secondary NAME`. If the new cluster is intended, run `kubectl binnacle backup accept --secondary`',
      },
    ];
  const status = leaderStatus(seen);
  const last = seen.secondaryBackup?.lastVerified;
  if (status === undefined || last === undefined) return [];
  // Without a restore, the revision cannot have grown by more than the number of log entries.
  const growth = status.header.revision - last.revision;
  if (!isRestored({ revision: growth, index: status.raftAppliedIndex })) return [];
  return [
    {
      severity: 'warning',
      what: `the cluster was restored after its last secondary backup (${last.name}), so a recovery from that backup could repeat revisions`,
      advice: 'run `kubectl binnacle backup --secondary`',
    },
  ];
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

function scheduleFindings(
  kind: 'backup' | 'secondary backup',
  backup: BackupObservation | undefined,
  nowMs: number,
): Finding[] {
  if (backup === undefined) return [];
  const { file, lastVerifiedMs, lastError, damage, maxAgeHours = BACKUP_DUE_HOURS } = backup;
  const warning = (what: string): Finding[] => [
    {
      severity: 'warning',
      what: lastError === undefined ? what : `${what}: ${lastError}`,
      advice: `check the log of the last ${kind} job (${file})`,
    },
  ];
  if (damage !== undefined) return warning(`the ${kind} status is damaged (${damage})`);
  if (lastVerifiedMs === undefined) return warning(`no ${kind} has been verified yet`);
  const hours = Math.floor((nowMs - lastVerifiedMs) / HOUR_MS);
  const age = hours < 48 ? `${hours} hours` : `${Math.floor(hours / 24)} days`;
  if (hours >= maxAgeHours) return warning(`the last verified ${kind} is ${age} old`);
  return lastError === undefined ? [] : warning(`the last ${kind} failed`);
}
