// The settings of the backup static pod. Its command line is their only copy, so the kubelet
// restarts it when they change, and every command on the node uses the same destination and key.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { hasLocalCluster, nodePaths, podFlags } from './pod-flags.ts';

export const BACKUP_POD = 'binnacle-backup';
/** On the node and in the pod. It holds the status file and restored data directories. */
export const STATE_DIR = '/var/lib/binnacle-backup';
export const STATUS_FILE = join(STATE_DIR, 'backup-status.json');
/** Relative to the Kubernetes directory. */
export const CREDENTIALS_FILE = 'binnacle/credentials';

export interface NodeBackup {
  readonly destination: string;
  readonly clusterName: string;
  readonly keyFile: string | undefined;
  readonly retention: { readonly count: number; readonly days: number };
  readonly compression: 'none' | 'zstd';
  readonly isContinuous: boolean;
  readonly statusFile: string;
  /** Undefined if there is no such file. */
  readonly credentialsFile: string | undefined;
}

/** Undefined unless this node has the backup pod. */
export function nodeBackup(paths = nodePaths()): NodeBackup | undefined {
  const flags = podFlags(paths, `${BACKUP_POD}.yaml`, 'keep-days');
  const destination = flags.get('destination');
  if (destination === undefined || hasLocalCluster(paths)) return undefined;
  const credentialsFile = join(paths.kubernetesDir, CREDENTIALS_FILE);
  return {
    destination,
    clusterName: flags.get('cluster-name') ?? 'binnacle',
    keyFile: flags.get('encryption-key-file'),
    retention: { count: Number(flags.get('keep') ?? 28), days: Number(flags.get('keep-days')) },
    compression: flags.get('compression') === 'zstd' ? 'zstd' : 'none',
    isContinuous: ['', 'true'].includes(flags.get('continuous') ?? 'false'),
    statusFile: flags.get('status-file') ?? STATUS_FILE,
    credentialsFile: existsSync(credentialsFile) ? credentialsFile : undefined,
  };
}
