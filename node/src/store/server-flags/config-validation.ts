// Checks that a member's settings are consistent with each other. Each topic yields its problems.
import type { ServerConfig, TlsConfig } from './config.ts';
import { ConfigError, type FlagValues } from './flag-values.ts';
import { allListenUrls, isSecure, urlsForClients } from './listen-urls.ts';
import { tlsConflict } from './tls-settings.ts';

type Topic = (config: ServerConfig, values: FlagValues) => Iterable<string>;

/** Kubernetes is first, because it forbids flags that the other topics would ask to complete. */
const TOPICS: readonly Topic[] = [kubernetes, bootstrap, addresses, timing, tls, logging];

/** @throws ConfigError that names the conflicting flags */
export function validateConfig(config: ServerConfig, values: FlagValues): void {
  const [problem] = TOPICS.flatMap((topic) => [...topic(config, values)]);
  if (problem !== undefined) throw new ConfigError(problem);
}

/** Flags that are derived from the pod and must not be set. */
const DERIVED_IN_KUBERNETES = [
  'name',
  'listen-peer-urls',
  'listen-client-urls',
  'listen-client-http-urls',
  'listen-metrics-urls',
  'initial-advertise-peer-urls',
  'advertise-client-urls',
  'initial-cluster',
  'initial-cluster-state',
  'initial-cluster-token',
  'discovery-srv',
  'force-new-cluster',
];

function* kubernetes({ kubernetes: pod }: ServerConfig, values: FlagValues): Iterable<string> {
  if (pod === undefined) {
    for (const flag of ['kubernetes-statefulset', 'kubernetes-service'])
      if (values.has(flag)) yield `--${flag} requires --discovery-mode=kubernetes`;
    return;
  }
  if (pod.statefulSet === '')
    yield '--discovery-mode=kubernetes requires --kubernetes-statefulset, the name of the StatefulSet that this pod belongs to';
  for (const flag of DERIVED_IN_KUBERNETES.filter((one) => values.has(one)))
    yield `--${flag} cannot be set with --discovery-mode=kubernetes, because it is derived from the pod's name`;
}

function* bootstrap(config: ServerConfig, values: FlagValues): Iterable<string> {
  const sources = [
    values.has('initial-cluster') && '--initial-cluster',
    config.discoverySrv !== '' && '--discovery-srv',
    config.discovery !== undefined && '--discovery-endpoints',
  ].filter((flag) => flag !== false);
  if (sources.length > 1)
    yield `${sources.join(' and ')} each provide the initial members; keep only one of them`;
}

function* addresses(config: ServerConfig, values: FlagValues): Iterable<string> {
  // Members ignore such a path, so two URLs that look different could name the same socket.
  for (const url of config.listenPeerUrls.filter((one) => /^unixs?:\/\/[^/]*:\d+\/./.test(one)))
    yield `--listen-peer-urls: ${url} has a path after the port; name the socket file as unix://HOST:PORT or unix:///PATH`;
  for (const url of allListenUrls(config).filter((one) => !isBindable(one)))
    yield `cannot listen on ${url}, because it has a host name; use an IP address such as 0.0.0.0, or localhost`;
  if (values.has('listen-client-urls') && !values.has('advertise-client-urls'))
    yield '--listen-client-urls needs --advertise-client-urls; set it to the URLs at which clients reach this member';
}

function isBindable(url: string): boolean {
  return url.startsWith('unix') || /^(localhost|[\d.]*|\[.*)$/.test(new URL(url).hostname);
}

const MIN_HEARTBEATS_PER_ELECTION = 5;
const MAX_ELECTION_TIMEOUT_MS = 50_000;

function* timing(config: ServerConfig): Iterable<string> {
  const { heartbeatIntervalMs, electionTimeoutMs, compactHashCheckTimeMs } = config;
  const minMs = MIN_HEARTBEATS_PER_ELECTION * heartbeatIntervalMs;
  if (electionTimeoutMs < minMs || electionTimeoutMs > MAX_ELECTION_TIMEOUT_MS)
    yield `--election-timeout is ${electionTimeoutMs} ms, but must be between ${MIN_HEARTBEATS_PER_ELECTION} times --heartbeat-interval (${minMs} ms) and ${MAX_ELECTION_TIMEOUT_MS} ms`;
  if (compactHashCheckTimeMs <= 0)
    yield `--compact-hash-check-time is ${compactHashCheckTimeMs} ms, but must be a positive duration such as 1m`;
}

/** The client flags that --tls-dir replaces, along with their peer equivalents. */
const REPLACED = [
  'cert-file',
  'key-file',
  'client-cert-file',
  'client-key-file',
  'client-cert-auth',
  'trusted-ca-file',
  'auto-tls',
];

function* tls(config: ServerConfig, values: FlagValues): Iterable<string> {
  const conflict = tlsConflict(config.tlsMinVersion, config.tlsMaxVersion, config.cipherSuites);
  if (conflict !== undefined) yield conflict;
  if (config.tlsDir !== '') {
    const peerFlags = REPLACED.map((name) => `peer-${name}`);
    for (const flag of [...REPLACED, ...peerFlags, 'client-crl-file', 'peer-crl-file'])
      if (values.has(flag))
        yield `--tls-dir and --${flag} cannot be used together: the directory provides the certificates and the TLS policy`;
    return;
  }
  // etcd's end-to-end suite waits for the exact message about a metrics URL.
  yield* certificate('client', config.clientTls, config.listenMetricsUrls, 'metrics secure url');
  yield* certificate('client', config.clientTls, urlsForClients(config), 'the client URL');
  yield* certificate('peer', config.peerTls, config.listenPeerUrls, 'the peer URL');
}

function* certificate(
  side: 'client' | 'peer',
  { certFile, keyFile, auto }: TlsConfig,
  urls: readonly string[],
  kindOfUrl: string,
): Iterable<string> {
  const prefix = side === 'peer' ? '--peer-' : '--';
  const flags = [`${prefix}cert-file`, `${prefix}key-file`];
  if (side === 'client' && !urls.some(isSecure)) return;
  if ((certFile === '') !== (keyFile === '')) yield `${flags.join(' and ')} must be set together`;
  if (certFile !== '' || auto) return;
  for (const url of urls.filter(isSecure))
    yield `${side} TLS key/cert (${flags.join(', ')}) must be provided for ${kindOfUrl} ${url}; set them or ${prefix}auto-tls, or use http://`;
}

function* logging(_config: ServerConfig, values: FlagValues): Iterable<string> {
  const logger = values.get('logger') ?? '';
  // capnslog is the default of etcd 3.4.
  if (!['', 'zap', 'capnslog'].includes(logger))
    yield `--logger ${JSON.stringify(logger)} is not supported; remove the flag, or set it to zap`;
}
