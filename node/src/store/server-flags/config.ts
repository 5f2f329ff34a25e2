// A member's configuration, parsed once and frozen. flag-specs.ts describes each flag.
import { auditConfig } from './audit-config.ts';
import { durationMs } from './duration.ts';
import { discoveryConfig } from './discovery-config.ts';
import { featureGates } from './feature-gates.ts';
import { FlagReader, checkUrl } from './flag-reader.ts';
import { FLAG_SPECS } from './flag-specs.ts';
import { ConfigError, type FlagValues } from './flag-values.ts';
import { logRotation } from './log-rotation-config.ts';
import { roleConfig } from './role-config.ts';
import { tracingConfig } from './tracing-config.ts';

/** Inferred from the readers below, so that each key is declared once, next to its flag. */
export type ServerConfig = Readonly<ReturnType<typeof readConfig>>;
export type TlsConfig = Readonly<ReturnType<typeof tlsConfig>>;
/** The settings for --discovery-mode=kubernetes. All addresses are derived from them. */
export type KubernetesConfig = Readonly<NonNullable<ServerConfig['kubernetes']>>;

/** The values of --v2-deprecation with which etcd 3.6 starts although there are v2 keys. */
const DROPS_V2_KEYS = ['write-only-drop-data', 'write-only-skip-check', 'gone'];

const DEFAULT_CLIENT_URL = 'http://localhost:2379';

export function readConfig(values: FlagValues) {
  const read = new FlagReader(values);
  const automatic = (flag: string): boolean =>
    values.has(flag) ? read.bool(flag) : kubernetes(read) !== undefined;
  return {
    ...member(read),
    ...limits(read),
    ...security(read),
    ...reporting(read, values),
    ...maintenance(read),
    dataCheck: automatic('data-check'),
    /** Whether the leader defragments the members' databases automatically. */
    autoDefragment: automatic('auto-defragment'),
    /** Flags that were set but have no effect in Binnacle. */
    inertFlags: inertFlags(read, values),
  };
}

function member(read: FlagReader) {
  const name = read.text('name');
  const advertisePeerUrls = read.urls('initial-advertise-peer-urls');
  const advertiseClientUrls = read.urls('advertise-client-urls');
  return {
    name,
    dataDir: read.text('data-dir') || `${name}.etcd`,
    walDir: read.text('wal-dir'),
    heartbeatIntervalMs: read.number('heartbeat-interval', 1),
    electionTimeoutMs: read.number('election-timeout', 1),
    initialElectionTickAdvance: read.bool('initial-election-tick-advance'),
    preferredLeader: read.bool('preferred-leader'),
    listenPeerUrls: read.urls('listen-peer-urls'),
    listenClientUrls: read.urls('listen-client-urls'),
    listenClientHttpUrls: read.urls('listen-client-http-urls'),
    listenMetricsUrls: read.urls('listen-metrics-urls'),
    advertisePeerUrls,
    advertiseClientUrls:
      advertiseClientUrls.length > 0 ? advertiseClientUrls : [DEFAULT_CLIENT_URL],
    /** How long the stale-disk check waits for all peers. 0 waits indefinitely. */
    vouchTimeoutMs: read.duration('vouch-timeout'),
    initialCluster: initialCluster(read, name, advertisePeerUrls),
    initialClusterState: read.choice('initial-cluster-state', ['new', 'existing']),
    ...roleConfig(read),
    forbidBootstrap: read.bool('forbid-bootstrap'),
    keepClusterVersion: read.bool('keep-cluster-version'),
    dropsV2Keys: DROPS_V2_KEYS.includes(read.text('v2-deprecation')),
    initialClusterToken: read.text('discovery-token') || read.text('initial-cluster-token'),
    /** Undefined without --discovery-token. */
    discovery: discoveryConfig(read),
    discoverySrv: read.text('discovery-srv'),
    discoverySrvName: read.text('discovery-srv-name'),
    strictReconfigCheck: read.bool('strict-reconfig-check'),
    preVote: read.bool('pre-vote'),
    /** Serves the API as JSON under /v3/. */
    enableGrpcGateway: read.bool('enable-grpc-gateway'),
    featureGates: featureGates(read.text('feature-gates')),
    watchProgressNotifyIntervalMs: read.duration('watch-progress-notify-interval') || 600_000,
    forceNewCluster: read.bool('force-new-cluster'),
    unsafeNoFsync: read.bool('unsafe-no-fsync'),
    /** Undefined with static discovery. */
    kubernetes: kubernetes(read),
  };
}

function limits(read: FlagReader) {
  return {
    quotaBackendBytes: read.number('quota-backend-bytes'),
    maxTxnOps: read.number('max-txn-ops', 0),
    maxRequestBytes: read.number('max-request-bytes', 0),
    maxConcurrentStreams: read.number('max-concurrent-streams', 0),
    keepaliveMinTimeMs: read.duration('grpc-keepalive-min-time'),
    keepaliveIntervalMs: read.duration('grpc-keepalive-interval'),
    keepaliveTimeoutMs: read.duration('grpc-keepalive-timeout'),
    raftReadTimeoutMs: Math.max(5_000, read.duration('raft-read-timeout')),
    raftWriteTimeoutMs: Math.max(5_000, read.duration('raft-write-timeout')),
    maxLearners: read.number('max-learners', 0),
  };
}

function maintenance(read: FlagReader) {
  const autoCompactionMode = read.choice(
    'auto-compaction-mode',
    ['periodic', 'revision'],
    read.text('auto-compaction-mode') || 'periodic',
  );
  return {
    snapshotCount: read.number('snapshot-count', 0),
    snapshotCatchupEntries: read.number('snapshot-catchup-entries', 0),
    maxSnapshotFiles: read.number('max-snapshots', 0),
    maxWalFiles: read.number('max-wals', 0),
    backendBatchIntervalMs: read.duration('backend-batch-interval'),
    backendBatchLimit: Math.max(0, read.number('backend-batch-limit')) || 10_000,
    autoCompactionMode,
    /** Milliseconds or revisions, depending on the mode. 0 disables automatic compaction. */
    autoCompactionRetention: retention(read, autoCompactionMode),
    dataCheckIntervalMs: read.duration('data-check-interval'),
    corruptCheckTimeMs: read.duration('corrupt-check-time'),
    compactHashCheckTimeMs: read.duration('compact-hash-check-time'),
    compactionBatchLimit: Math.max(0, read.number('compaction-batch-limit')) || 1_000,
    compactionSleepIntervalMs: read.duration('compaction-sleep-interval') || 10,
    bootstrapDefragThresholdMegabytes: read.number('bootstrap-defrag-threshold-megabytes', 0),
  };
}

function security(read: FlagReader) {
  return {
    /** The directory with the TLS policy and certificates, or '' if TLS is configured by flags. */
    tlsDir: read.text('tls-dir'),
    clientStateDir: read.text('client-state-dir'),
    clientTls: tlsConfig(read, ''),
    peerTls: tlsConfig(read, 'peer-'),
    selfSignedCertValidityYears: read.number('self-signed-cert-validity', 0) || 1,
    cipherSuites: read.list('cipher-suites'),
    tlsMinVersion: read.choice(
      'tls-min-version',
      ['TLS1.2', 'TLS1.3'],
      read.text('tls-min-version') || 'TLS1.2',
    ),
    tlsMaxVersion: read.choice('tls-max-version', ['', 'TLS1.2', 'TLS1.3']),
    /** `simple`, or `jwt,…`: see client-identity.ts. */
    authToken: read.text('auth-token'),
    authTokenTtlSeconds: read.number('auth-token-ttl', 0) || 300,
    cors: read.list('cors'),
    hostWhitelist: read.list('host-whitelist'),
    bcryptCost: read.number('bcrypt-cost'),
  };
}

function reporting(read: FlagReader, values: FlagValues) {
  return {
    logOutputs: read.list('log-outputs'),
    logLevel: logLevel(read),
    logFormat: read.choice('log-format', ['json', 'console'], read.text('log-format') || 'json'),
    /** Undefined if log files are not rotated. */
    logRotation: logRotation(read),
    warningApplyMs: read.duration('warning-apply-duration'),
    warningUnaryRequestMs: read.duration('warning-unary-request-duration'),
    enablePprof: read.bool('enable-pprof'),
    metrics: read.text('metrics') === 'extensive' ? ('extensive' as const) : ('basic' as const),
    /** Number of key segments in the prefixes that usage is tracked by. 0 disables tracking. */
    usageDepth: read.number('usage-depth', 0),
    metricsPublicPrefixes: read.bool('metrics-public-prefixes'),
    enforceLimits: read.bool('enforce-limits'),
    backupStatusFile: read.text('backup-status-file'),
    /** Undefined without --enable-distributed-tracing. */
    tracing: tracingConfig(read),
    /** Undefined without --audit-log-path. */
    audit: auditConfig(read, values),
  };
}

function logLevel(read: FlagReader) {
  const level =
    read
      .text('log-level')
      .toLowerCase()
      .replace(/^warning$/, 'warn') || 'info';
  return read.choice(
    'log-level',
    ['debug', 'info', 'warn', 'error', 'dpanic', 'panic', 'fatal'],
    level,
  );
}

function kubernetes(read: FlagReader) {
  if (read.choice('discovery-mode', ['static', 'kubernetes']) === 'static') return undefined;
  const statefulSet = read.text('kubernetes-statefulset');
  return {
    statefulSet,
    /** The headless Service. */
    service: read.text('kubernetes-service') || `${statefulSet}-headless`,
    clusterDomain: read.text('kubernetes-cluster-domain'),
  };
}

function inertFlags(read: FlagReader, values: FlagValues): string[] {
  const inert = FLAG_SPECS.filter((spec) => spec.inert === true && values.has(spec.name));
  const kept = read.text('auto-compaction-retention');
  const isRetentionInert =
    kept.startsWith('-') ||
    (read.text('auto-compaction-mode') === 'revision' && /[a-z]$/.test(kept));
  return [
    ...inert.map(({ name }) => name),
    // etcd accepts these values and ignores them.
    ...(isRetentionInert ? ['auto-compaction-retention'] : []),
    ...(['', 'basic', 'extensive'].includes(read.text('metrics')) ? [] : ['metrics']),
  ];
}

function initialCluster(
  read: FlagReader,
  name: string,
  advertisePeerUrls: readonly string[],
): string {
  const given = read.text('initial-cluster');
  if (given !== '' || read.text('discovery-srv') !== '') return given;
  return advertisePeerUrls.map((url) => `${name}=${url}`).join(',');
}

/**
 * Parses `name=url,name=url` into URLs by member name.
 * @throws ConfigError
 */
export function parseInitialCluster(text: string): Map<string, string[]> {
  const members = new Map<string, string[]>();
  for (const part of text.split(',').filter((one) => one.trim() !== '')) {
    const at = part.indexOf('=');
    const name = part.slice(0, at).trim();
    const url = part
      .slice(at + 1)
      .trim()
      .replace(/^\w+:/, (scheme) => scheme.toLowerCase());
    if (at < 1 || name === '' || url === '')
      throw new ConfigError(`--initial-cluster: ${JSON.stringify(part)} is not NAME=URL`);
    checkUrl('initial-cluster', url);
    members.getOrInsert(name, []).push(url);
  }
  const urls = [...members.values()].flat();
  const repeated = urls.find((url, at) => urls.indexOf(url) !== at);
  if (repeated !== undefined)
    throw new ConfigError(
      `--initial-cluster lists ${repeated} twice; give each member its own URL`,
    );
  return members;
}

function retention(read: FlagReader, mode: 'periodic' | 'revision'): number {
  const text = read.text('auto-compaction-retention') || '0';
  // A bare number means hours or revisions.
  if (/^\+?\d+$/.test(text)) return Number(text) * (mode === 'periodic' ? 3_600_000 : 1);
  const ms = durationMs(text);
  // etcd takes a duration's nanoseconds as the number of revisions, so it never compacts. It also
  // accepts a negative duration, which has no meaning. Keeping the history is the safe reading.
  if (ms !== undefined) return mode === 'periodic' ? Math.max(0, ms) : 0;
  throw new ConfigError(
    `--auto-compaction-retention: ${JSON.stringify(text)} is not a ${mode === 'periodic' ? 'duration such as 30m, or a number of hours' : 'number of revisions'}`,
  );
}

function tlsConfig(read: FlagReader, prefix: '' | 'peer-') {
  const peer = prefix === 'peer-';
  return {
    certFile: read.text(`${prefix}cert-file`),
    keyFile: read.text(`${prefix}key-file`),
    /** Used for outgoing connections. Defaults to the server certificate. */
    clientCertFile: read.text(`${prefix}client-cert-file`),
    clientKeyFile: read.text(`${prefix}client-key-file`),
    clientCertAuth: read.bool(`${prefix}client-cert-auth`),
    trustedCaFile: read.text(`${prefix}trusted-ca-file`),
    crlFile: read.text(peer ? 'peer-crl-file' : 'client-crl-file'),
    allowedCommonNames: peer ? read.list('peer-cert-allowed-cn') : [],
    allowedHostnames: read.list(
      peer ? 'peer-cert-allowed-hostname' : 'client-cert-allowed-hostname',
    ),
    skipClientSanVerification: peer && read.bool('peer-skip-client-san-verification'),
    auto: read.bool(`${prefix}auto-tls`),
  };
}
