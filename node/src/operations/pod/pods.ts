// Names and addresses of a StatefulSet's members, all derived from this pod's name.
import { createServer } from 'node:net';
import type { ClusterMember } from '../../store/apply/index.ts';
import { CLIENT_PORT, PEER_PORT, podHost, probeUrl } from '../kubernetes/index.ts';
import {
  ConfigError,
  type KubernetesConfig,
  type ServerConfig,
} from '../../store/server-flags/index.ts';

export type Environment = Readonly<Record<string, string | undefined>>;
export type Scheme = 'http' | 'https';

export interface Pods {
  readonly statefulSet: string;
  readonly namespace: string;
  /** The ordinal of this pod. */
  readonly ordinal: number;
  /** The pod name, which is also the member name. */
  nameOf(ordinal: number): string;
  hostOf(ordinal: number): string;
  peerUrlOf(ordinal: number, scheme: Scheme): string;
  clientUrlOf(ordinal: number, scheme: Scheme): string;
  /** Serves metrics and probes. Never uses TLS. */
  probeUrlOf(ordinal: number): string;
  /**
   * Finds a member's ordinal by its name, or by its peer URL if it has not published a name yet.
   */
  ordinalOf(member: Pick<ClusterMember, 'name' | 'peerUrls'>): number | undefined;
}

/**
 * Reads POD_NAME and POD_NAMESPACE. Tests that run members without pods set BINNACLE_TEST_POD_HOSTS
 * to a pattern such as `127.0.9.%d`, where %d is the ordinal plus one.
 * @throws ConfigError if a variable is missing or invalid
 */
export function podsOf(config: KubernetesConfig, environment: Environment): Pods {
  const { statefulSet, service, clusterDomain } = config;
  const podName = required(environment, 'POD_NAME');
  const namespace = required(environment, 'POD_NAMESPACE');
  const pattern =
    environment['BINNACLE_TEST_POD_HOSTS'] ??
    podHost({ name: statefulSet, service, namespace, clusterDomain }, '%o');
  const ordinal = ordinalIn(podName, statefulSet);
  if (ordinal === undefined) {
    throw new ConfigError(
      `POD_NAME is ${JSON.stringify(podName)}, which is not the name of a pod of StatefulSet ${statefulSet} (${statefulSet}-0, ${statefulSet}-1, …)`,
    );
  }
  const hostOf = (of: number): string =>
    pattern.replace('%o', String(of)).replace('%d', String(of + 1));
  const ordinalOfHost = (host: string): number | undefined => {
    const named = ordinalIn(host.split('.')[0] ?? '', statefulSet);
    const candidates = named === undefined ? Array.from({ length: 64 }, (_, i) => i) : [named];
    return candidates.find((candidate) => hostOf(candidate) === host);
  };
  return {
    statefulSet,
    namespace,
    ordinal,
    nameOf: (of) => `${statefulSet}-${of}`,
    hostOf,
    peerUrlOf: (of, scheme) => `${scheme}://${hostOf(of)}:${PEER_PORT}`,
    clientUrlOf: (of, scheme) => `${scheme}://${hostOf(of)}:${CLIENT_PORT}`,
    probeUrlOf: (of) => probeUrl(hostOf(of)),
    ordinalOf({ name, peerUrls }) {
      if (name !== '') return ordinalIn(name, statefulSet);
      return peerUrls
        .map((url) => ordinalOfHost(new URL(url).hostname))
        .find((one) => one !== undefined);
    },
  };
}

/** `binnacle-3` → 3 */
function ordinalIn(podName: string, statefulSet: string): number | undefined {
  if (!podName.startsWith(`${statefulSet}-`)) return undefined;
  const rest = podName.slice(statefulSet.length + 1);
  return /^(0|[1-9]\d{0,8})$/.test(rest) ? Number(rest) : undefined;
}

function required(environment: Environment, name: string): string {
  const value = environment[name] ?? '';
  if (value !== '') return value;
  throw new ConfigError(
    `--discovery-mode=kubernetes requires the environment variable ${name}; set it from the pod's metadata (fieldRef)`,
  );
}

/**
 * Adds this pod's addresses to the configuration. `listenHost` is the bind address, such as
 * 0.0.0.0.
 */
export function configOfPod(
  config: ServerConfig,
  pods: Pods,
  scheme: Scheme,
  listenHost: string,
): ServerConfig {
  const { ordinal } = pods;
  const name = pods.nameOf(ordinal);
  const host = listenHost.includes(':') ? `[${listenHost}]` : listenHost;
  const peerUrl = pods.peerUrlOf(ordinal, scheme);
  return Object.freeze({
    ...config,
    name,
    listenPeerUrls: [`${scheme}://${host}:${PEER_PORT}`],
    listenClientUrls: [`${scheme}://${host}:${CLIENT_PORT}`],
    advertisePeerUrls: [peerUrl],
    advertiseClientUrls: [pods.clientUrlOf(ordinal, scheme)],
    initialCluster: `${name}=${peerUrl}`,
  });
}

/**
 * The wildcard address, dual-stack if IPv6 is available. Tests without pods bind the simulated
 * pod's address.
 */
export async function listenHostOf(pods: Pods, environment: Environment): Promise<string> {
  if (environment['BINNACLE_TEST_POD_HOSTS'] !== undefined) return pods.hostOf(pods.ordinal);
  const hasIpv6 = await new Promise<boolean>((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(false));
    server.listen({ host: '::', port: 0 }, () => server.close(() => resolve(true)));
  });
  return hasIpv6 ? '::' : '0.0.0.0';
}
