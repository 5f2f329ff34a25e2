// In the directory of a local cluster, commands without --endpoints connect to that cluster.
// Elsewhere, they connect to the member of a control plane node, if there is one.
import { localCluster } from '../../operations/cluster-access/local-cluster.ts';
import { workingDirectory } from '../../foundation/platform/process/invocation.ts';
import { tunnels } from '../../foundation/platform/tunnels.ts';
import { nodeDefaults } from './kubeadm/defaults.ts';
import type { Flags } from '../terminal/flags.ts';

/**
 * Defaults for the endpoint, certificate and login flags. The cluster's credentials are presented
 * only to its own members.
 * @throws BackupError if the state file is corrupt
 */
export async function localDefaults(
  flags: Flags,
  directory = workingDirectory(),
): Promise<Readonly<Record<string, string>>> {
  // The plugin is meant for the cluster on Kubernetes, wherever it runs.
  if (tunnels() !== undefined) return {};
  const cluster = await localCluster(directory);
  if (cluster === undefined) return nodeDefaults(flags);
  const given = flags.isGiven('endpoints') ? flags.list('endpoints') : [];
  const own = new Set(cluster.endpoints.flatMap((url) => [url, url.replace(/^\w+:\/\//, '')]));
  if (!given.every((endpoint) => own.has(endpoint))) return {};
  const { caFile, certFile, keyFile } = cluster.tls?.client ?? {};
  const hasOwn = flags.isGiven('cert') || flags.isGiven('key');
  const hasLogin = ['user', 'password', 'auth-jwt-token'].some((name) => flags.isGiven(name));
  return {
    ...(hasLogin ? {} : cluster.login),
    ...(given.length > 0 ? {} : { endpoints: cluster.endpoints.join(',') }),
    ...(caFile === undefined || flags.isGiven('cacert') ? {} : { cacert: caFile }),
    ...(certFile === undefined || keyFile === undefined || hasOwn
      ? {}
      : { cert: certFile, key: keyFile }),
  };
}
