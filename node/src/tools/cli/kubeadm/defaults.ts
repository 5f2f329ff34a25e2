// On a control plane node and in its pods, commands need no flags to reach the member that kubeadm
// runs.
import { randomUUID } from 'node:crypto';
import { CREDENTIALS_FILE_VARIABLES } from '../../../operations/backup/destinations/credential-variables.ts';
import { serviceOf } from '../../../operations/backup/destinations/urls.ts';
import type { ClusterAccess } from '../../../operations/cluster-access/index.ts';
import {
  kubeadmMember,
  soleMember,
  type KubeadmMember,
} from '../../../operations/kubeadm/member.ts';
import { nodeBackup, type NodeBackup } from '../../../operations/kubeadm/index.ts';
import { tunnels } from '../../../foundation/platform/tunnels.ts';
import type { Flags } from '../../terminal/flags.ts';
import { note } from '../../terminal/progress.ts';

type Defaults = Readonly<Record<string, string>>;

/** The node's certificate is presented only to its own member. */
export function ownMember(flags: Flags): KubeadmMember | undefined {
  const isElsewhere = flags.isGiven('discovery-srv') || tunnels() !== undefined;
  const member = isElsewhere ? undefined : kubeadmMember();
  const own = member?.clientUrls.flatMap((url) => [url, url.replace('https://', '')]) ?? [];
  const given = flags.isGiven('endpoints') ? flags.list('endpoints') : [];
  return given.every((endpoint) => own.includes(endpoint)) ? member : undefined;
}

const hasCertificate = (flags: Flags): boolean => flags.isGiven('cert') || flags.isGiven('key');

/**
 * For the commands that take etcdctl's flags. With a certificate of the user's, they connect as
 * etcdctl does.
 */
export function nodeDefaults(flags: Flags): Defaults {
  const member = ownMember(flags);
  if (member === undefined) return {};
  const { caFile: cacert, certFile: cert, keyFile: key } = member.client;
  return {
    'backup-status-file': nodeBackup()?.statusFile ?? member.files.backupStatus,
    ...(!hasCertificate(flags) && { endpoints: member.endpoint, cacert, cert, key }),
  };
}

/** For backups and restores. */
export function nodeCluster(flags: Flags): ClusterAccess | undefined {
  const member = ownMember(flags);
  if (member === undefined || hasCertificate(flags)) return undefined;
  const caFile = (flags.isGiven('cacert') && flags.text('cacert')) || member.client.caFile;
  return {
    kind: 'endpoints',
    name: nodeBackup()?.clusterName ?? 'binnacle',
    endpoints: [member.endpoint],
    tls: { client: { ...member.client, caFile }, peer: member.peer },
  };
}

/**
 * A restored data directory gets this member's name and peer URL, so that etcd.yaml needs no
 * change.
 */
export async function restoreDefaults(flags: Flags): Promise<Defaults> {
  const member = kubeadmMember();
  if (member === undefined || flags.text('data-dir') === '' || flags.isGiven('initial-cluster'))
    return {};
  const sole = soleMember(member);
  note(
    `The restored cluster has one member, ${sole}. Do not start it while the members of other control plane nodes are running.`,
  );
  // With kubeadm's token, the first node would get its old cluster ID again, and former peers could
  // connect to it.
  return { 'initial-cluster': sole, 'initial-cluster-token': `restored-${randomUUID()}` };
}

/** Points the destination's SDK at the node's credentials, unless the user has set others. */
export function useNodeCredentials({ destination, credentialsFile }: NodeBackup): void {
  // With a directory as the destination, the file serves commands that are given an S3 URL.
  const variable = CREDENTIALS_FILE_VARIABLES[serviceOf(destination) ?? 's3'];
  if (credentialsFile !== undefined) process.env[variable] ??= credentialsFile;
}
