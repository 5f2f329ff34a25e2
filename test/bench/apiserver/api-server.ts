/** Runs the benchmark's kube-apiserver on a cluster. */
import { execFileSync } from 'node:child_process';
import { ApiServer } from '../../support/api-server.ts';
import type { Cluster } from '../lib/workload.ts';

const binary = (): string => process.env['KUBE_APISERVER'] ?? 'kube-apiserver';

/** @throws Error that explains how to get kube-apiserver, if there is none */
export function apiServerVersion(): string {
  try {
    const output = execFileSync(binary(), ['--version'], { encoding: 'utf8', stdio: 'pipe' });
    return output.trim().replace(/^Kubernetes v/, '');
  } catch (error) {
    const lines = [
      `cannot run ${binary()}: ${(error as Error).message}.`,
      'Put kube-apiserver on PATH, or set KUBE_APISERVER to its path. Download it from',
      'https://kubernetes.io/releases/download/, or install conda-forge’s kubernetes-server.',
      'The RangeStream workload needs version 1.37 or later.',
    ];
    throw new Error(lines.join('\n'), { cause: error });
  }
}

/** Resolves when the API server is ready and has created its namespaces. */
export async function startApiServer(
  cluster: Cluster,
  flags: readonly string[] = [],
  endpoints = cluster.endpoints,
): Promise<ApiServer> {
  const { caFile, certFile, keyFile } = cluster.clientTls!; // these workloads use TLS
  const all = [
    `--etcd-servers=${endpoints.join(',')}`,
    `--etcd-cafile=${caFile}`,
    `--etcd-certfile=${certFile}`,
    `--etcd-keyfile=${keyFile}`,
    // No controller creates the service account that this plugin requires for a pod.
    '--disable-admission-plugins=ServiceAccount',
    ...flags,
  ];
  const options = { binary: binary(), authorization: 'AlwaysAllow' } as const;
  const server = await ApiServer.start(cluster.directory, all, options);
  for (const path of ['/readyz', '/api/v1/namespaces/kube-node-lease'])
    await server.untilServed(path);
  return server;
}
