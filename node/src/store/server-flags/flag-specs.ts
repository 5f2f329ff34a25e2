// Every server flag with its type and default. A flag's name is also its key in the configuration
// file. Its environment variable is `ETCD_` plus the name in upper case.
import { group, type FlagSpec } from './flag-group.ts';
import { OBSERVABILITY_FLAGS } from './observability-flag-specs.ts';
import { SECURITY_FLAGS } from './security-flag-specs.ts';

export type { FlagSpec };

export const FLAG_SPECS: readonly FlagSpec[] = [
  ...group('Member', [
    [
      'name',
      'string',
      'default',
      'Name that identifies this member in --initial-cluster and in member lists.',
    ],
    ['data-dir', 'string', '', 'Directory where this member stores its data (default: NAME.etcd).'],
    ['wal-dir', 'string', '', 'Path to a dedicated directory for the write-ahead log (WAL).'],
    [
      'snapshot-count',
      'number',
      '10000',
      'Number of applied entries that triggers a raft snapshot. 128 MiB of entries also trigger one.',
    ],
    [
      'snapshot-catchup-entries',
      'number',
      '5000',
      'Number of entries kept in memory after a snapshot so that slow followers can catch up.',
    ],
    ['heartbeat-interval', 'number', '100', 'Time between heartbeats, in milliseconds.'],
    [
      'election-timeout',
      'number',
      '1000',
      'Time without a leader before an election starts, in milliseconds.',
    ],
    [
      'preferred-leader',
      'bool',
      'false',
      'Prefer this member as the leader. A leader without this flag transfers leadership to such a member after all members have been healthy for a minute.',
    ],
    [
      'initial-election-tick-advance',
      'bool',
      'true',
      'Fast-forward the election timer at startup for a faster first election.',
    ],
    [
      'listen-peer-urls',
      'list',
      'http://localhost:2380',
      'URLs at which this member accepts connections from its peers.',
    ],
    [
      'listen-client-urls',
      'list',
      'http://localhost:2379',
      'URLs where this member accepts gRPC and HTTP connections from clients.',
    ],
    [
      'listen-client-http-urls',
      'list',
      '',
      'Separate URLs at which this member serves HTTP requests from clients.',
    ],
    [
      'max-snapshots',
      'number',
      '5',
      'Delete the oldest snapshot files beyond this count (0 keeps all).',
    ],
    ['max-wals', 'number', '5', 'Delete the oldest WAL files beyond this count (0 keeps all).'],
    ['memory-mlock', 'bool', 'false', 'Lock the database in memory.', 'inert'],
    [
      'quota-backend-bytes',
      'number',
      '0',
      'Database size at which the NOSPACE alarm is raised (0 means 2 GiB; a negative value disables the quota).',
    ],
    [
      'backend-bbolt-freelist-type',
      'string',
      '',
      'Freelist type of the database: array or map.',
      'inert',
    ],
    [
      'backend-batch-interval',
      'duration',
      '0s',
      'Maximum time between backend commits (0 means 100ms, or 500ms under light write load).',
    ],
    [
      'backend-batch-limit',
      'number',
      '0',
      'Maximum number of operations between backend commits (0 means 10000).',
    ],
    ['max-txn-ops', 'number', '128', 'Reject transactions that have more operations than this.'],
    ['max-request-bytes', 'number', '1572864', 'Maximum size of a client request, in bytes.'],
    [
      'max-concurrent-streams',
      'number',
      '4294967295',
      'Maximum number of concurrent streams on each client connection.',
    ],
    [
      'grpc-keepalive-min-time',
      'duration',
      '5s',
      'Minimum interval that a client must wait between pings.',
    ],
    [
      'grpc-keepalive-interval',
      'duration',
      '2h0m0s',
      'Interval between keepalive pings to clients (0 disables them).',
    ],
    [
      'grpc-keepalive-timeout',
      'duration',
      '20s',
      'Time to wait for a ping response before closing the connection.',
    ],
    ['socket-reuse-port', 'bool', 'false', 'Set SO_REUSEPORT on listeners.', 'inert'],
    ['socket-reuse-address', 'bool', 'false', 'Set SO_REUSEADDR on listeners.', 'inert'],
    ['raft-read-timeout', 'duration', '5s', 'Read timeout for peer connections.'],
    ['raft-write-timeout', 'duration', '5s', 'Write timeout for peer connections.'],
    [
      'warning-apply-duration',
      'duration',
      '100ms',
      'Log a warning if applying a request takes longer than this.',
    ],
    [
      'warning-unary-request-duration',
      'duration',
      '300ms',
      'Log a warning if a unary request takes longer than this.',
    ],
  ]),
  ...group('Clustering', [
    [
      'initial-advertise-peer-urls',
      'list',
      'http://localhost:2380',
      'URLs that other members use to connect to this member.',
    ],
    ['initial-cluster', 'string', '', 'Initial cluster members for bootstrapping, as NAME=URL,….'],
    [
      'initial-cluster-state',
      'string',
      'new',
      "Initial cluster state: 'new', or 'existing' to join a running cluster.",
    ],
    [
      'initial-cluster-token',
      'string',
      'etcd-cluster',
      'Bootstrap token that distinguishes clusters with the same peer URLs.',
    ],
    [
      'advertise-client-urls',
      'list',
      'http://localhost:2379',
      "This member's client URLs, advertised to clients.",
    ],
    [
      'discovery-endpoints',
      'list',
      '',
      'V3 discovery: client URLs of the cluster that serves as the discovery service.',
    ],
    [
      'discovery-token',
      'string',
      '',
      'V3 discovery: token shared by all members of the new cluster.',
    ],
    ['discovery-dial-timeout', 'duration', '2s', 'V3 discovery: dial timeout.'],
    ['discovery-request-timeout', 'duration', '5s', 'V3 discovery: request timeout.'],
    ['discovery-keepalive-time', 'duration', '2s', 'Has no effect.', 'inert'],
    ['discovery-keepalive-timeout', 'duration', '6s', 'Has no effect.', 'inert'],
    ['discovery-insecure-transport', 'bool', 'true', 'V3 discovery: connect without TLS.'],
    [
      'discovery-insecure-skip-tls-verify',
      'bool',
      'false',
      'V3 discovery: skip verification of the server certificate. For testing only.',
    ],
    [
      'discovery-cacert',
      'string',
      '',
      'V3 discovery: path to the CA file used to verify the discovery service.',
    ],
    ['discovery-cert', 'string', '', 'V3 discovery: path to the client TLS certificate file.'],
    ['discovery-key', 'string', '', 'V3 discovery: path to the client TLS key file.'],
    [
      'discovery-user',
      'string',
      '',
      'V3 discovery: user to authenticate as, in the form NAME or NAME:PASSWORD.',
    ],
    ['discovery-password', 'string', '', 'V3 discovery: password for --discovery-user.'],
    ['discovery-fallback', 'string', 'exit', "Only 'exit' is supported.", 'inert'],
    [
      'installation',
      'string',
      '',
      'ID.EPOCH, by which standbys tell this cluster from its copies. Pods and local clusters set it automatically.',
    ],
    [
      'replaced-by',
      'string',
      '',
      'NAME or NAME@ID of a promoted standby. The cluster steps down before this member serves. Local clusters set it automatically.',
    ],
    [
      'forbid-bootstrap',
      'bool',
      'false',
      'Exit instead of bootstrapping a new cluster if the data directory is empty.',
    ],
    [
      'keep-cluster-version',
      'bool',
      'false',
      'Keep the cluster version of the replaced etcd until `binnacle migrate finalize`, so that you can roll back (default: true if started as etcd).',
    ],
    [
      'discovery-srv',
      'string',
      '',
      'DNS domain whose SRV records are used to bootstrap the cluster.',
    ],
    ['discovery-srv-name', 'string', '', 'Suffix of the DNS SRV service name to query.'],
    [
      'strict-reconfig-check',
      'bool',
      'true',
      'Reject membership changes that would cause a loss of quorum.',
    ],
    [
      'vouch-timeout',
      'duration',
      '2s',
      'How long a starting member waits for unreachable peers in the stale-disk check (0s waits indefinitely). A member that is known to have lost state always waits indefinitely.',
    ],
    [
      'pre-vote',
      'bool',
      'true',
      'Use the raft pre-vote phase, so that a rejoining member does not disrupt the cluster.',
    ],
    [
      'auto-compaction-retention',
      'string',
      '0',
      'Amount of history that automatic compaction retains (0 disables it).',
    ],
    [
      'auto-compaction-mode',
      'string',
      'periodic',
      "How --auto-compaction-retention is interpreted: 'periodic' (a duration) or 'revision' (a number of revisions).",
    ],
    [
      'v2-deprecation',
      'string',
      'write-only',
      "What to do with keys in the v2 store of etcd 3.5 or earlier: 'write-only' stops the member, and 'write-only-drop-data' discards them.",
    ],
    ['max-learners', 'number', '1', 'Maximum number of learners in the cluster.'],
  ]),
  ...SECURITY_FLAGS,
  ...OBSERVABILITY_FLAGS,
  ...group('Kubernetes', [
    [
      'discovery-mode',
      'string',
      'static',
      "How members find each other: 'static' uses the clustering flags, and 'kubernetes' follows the pod's StatefulSet.",
    ],
    ['kubernetes-statefulset', 'string', '', 'Name of the StatefulSet that this pod belongs to.'],
    [
      'kubernetes-service',
      'string',
      '',
      'Name of the headless Service (default: STATEFULSET-headless).',
    ],
    [
      'kubernetes-cluster-domain',
      'string',
      'cluster.local',
      'DNS domain of the Kubernetes cluster.',
    ],
    [
      'auto-defragment',
      'bool',
      'true',
      'Automatically defragment the members, one at a time, and recover from NOSPACE alarms. The default applies only with --discovery-mode=kubernetes or when started as etcd; otherwise, set the flag on every member.',
    ],
    [
      'backup-status-file',
      'string',
      '',
      'Path to the backup status file. If it exists, its contents are exported as metrics.',
    ],
  ]),
  ...group('Features', [
    ['enable-grpc-gateway', 'bool', 'true', 'Serve the API as JSON over HTTP (the gRPC gateway).'],
    ['feature-gates', 'string', '', 'Feature gates to set, as Name=true|false,….'],
    [
      'data-check',
      'bool',
      'false',
      'Rebuild a damaged database from another member, and compare the data between members in the background (default: true with --discovery-mode=kubernetes, or when started as etcd).',
    ],
    [
      'data-check-interval',
      'duration',
      '1h0m0s',
      'Time between the end of one scrub or data check and the start of the next (0 checks only after a start).',
    ],
    [
      'corrupt-check-time',
      'duration',
      '0s',
      'Interval between cluster corruption checks (0 disables them).',
    ],
    [
      'compact-hash-check-time',
      'duration',
      '1m0s',
      'Interval between comparisons of compaction hashes.',
    ],
    [
      'compaction-batch-limit',
      'number',
      '0',
      'Batch size of a compaction, in revisions (0 means 1000).',
    ],
    [
      'compaction-sleep-interval',
      'duration',
      '0s',
      'Pause between compaction batches (0 means 10ms).',
    ],
    [
      'watch-progress-notify-interval',
      'duration',
      '0s',
      'Interval between watch progress notifications (0 means 10m).',
    ],
    [
      'downgrade-check-time',
      'duration',
      '5s',
      'Interval between downgrade status checks.',
      'inert',
    ],
    [
      'bootstrap-defrag-threshold-megabytes',
      'number',
      '0',
      'Defragment at startup if that reclaims at least this many megabytes (0 disables it).',
    ],
  ]),
  ...group('Unsafe', [
    [
      'force-new-cluster',
      'bool',
      'false',
      'Start a new one-member cluster from this data directory. For disaster recovery only.',
    ],
    ['unsafe-no-fsync', 'bool', 'false', 'Disable fsync. Unsafe: causes data loss.'],
  ]),
  ...group('Configuration', [
    [
      'config-file',
      'string',
      '',
      "Path to a YAML configuration file. If set, etcd's other flags and variables are ignored and logged. Those that only Binnacle has override the file.",
    ],
    [
      'check-config',
      'bool',
      'false',
      'Run every check of a start that needs no data, free ports or peers, and exit. It changes nothing.',
    ],
    [
      'version',
      'bool',
      'false',
      'Show the versions of Binnacle and its etcd API instead of starting a member.',
    ],
    ['help', 'bool', 'false', 'Print this help and exit.'],
  ]),
];

export const FLAG_BY_NAME: ReadonlyMap<string, FlagSpec> = new Map(
  FLAG_SPECS.map((spec) => [spec.name, spec]),
);

/** `--quota-backend-bytes` ↔ `ETCD_QUOTA_BACKEND_BYTES` */
export function environmentName(flag: string): string {
  return `ETCD_${flag.toUpperCase().replaceAll('-', '_')}`;
}
