// The files that the member and the backup pod of a kubeadm node share. They are stored with etcd's
// certificates, because kubeadm mounts that directory in the member's pod, it outlives the data
// directory, and `kubeadm reset` empties it.
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

export const NODE_FILES_DIR = 'binnacle';

export interface NodeFiles {
  readonly directory: string;
  /** A NodeRecord. While it exists, the member does not bootstrap a cluster. */
  readonly record: string;
  /** A copy of the backup status, for the member's metrics. */
  readonly backupStatus: string;
  /** A complete data directory, for a member that has lost its own. */
  readonly restored: string;
  /** Makes the member restart once with --force-new-cluster. */
  readonly forceNewCluster: string;
}

export interface RecordedMember {
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
}

export interface NodeRecord {
  /** The peer URLs of this node's member. */
  readonly peerUrls: readonly string[];
  /** The other members. Undefined if the cluster is known only from its backups. */
  readonly peers?: readonly RecordedMember[] | undefined;
}

/** Undefined unless `caFile` is kubeadm's etcd CA. */
export function nodeFiles(caFile: string): NodeFiles | undefined {
  if (caFile === '' || !existsSync(join(dirname(caFile), 'healthcheck-client.key')))
    return undefined;
  const directory = join(dirname(caFile), NODE_FILES_DIR);
  return {
    directory,
    record: join(directory, 'cluster.json'),
    backupStatus: join(directory, 'backup-status.json'),
    restored: join(directory, 'restored'),
    forceNewCluster: join(directory, 'force-new-cluster'),
  };
}

/** Undefined only if there is no record: a damaged one still shows that there was a cluster. */
export function readNodeRecord({ record }: NodeFiles): NodeRecord | undefined {
  if (!existsSync(record)) return undefined;
  try {
    const { peerUrls, peers } = JSON.parse(readFileSync(record, 'utf8')) as NodeRecord;
    const lists = [peerUrls, ...(peers ?? []).flatMap((one) => [one.peerUrls, one.clientUrls])];
    if (lists.every((urls) => urls.every((url) => URL.canParse(url)))) return { peerUrls, peers };
  } catch {
    // Any other shape is damage too.
  }
  return { peerUrls: [] };
}
