// The flags of etcd 3.4 to 3.6 that 3.7 no longer has. They are translated, so that Binnacle can
// replace those versions without a change to their configuration.
import { booleanOf } from './flag-reader.ts';
import { FLAG_BY_NAME } from './flag-specs.ts';
import { ConfigError, type FlagValues } from './flag-values.ts';
import type { FlagSpec } from './flag-group.ts';

/** The name and value of a current flag. */
type Setting = readonly [name: string, value: string];

export interface FormerFlag extends Pick<FlagSpec, 'name' | 'kind'> {
  /**
   * Undefined if the value has no effect.
   * @throws ConfigError
   */
  readonly translate: (value: string) => Setting | undefined;
}

/** Each was called `experimental-NAME`. */
const GRADUATED = [
  'backend-bbolt-freelist-type',
  'bootstrap-defrag-threshold-megabytes',
  'compact-hash-check-time',
  'compaction-batch-limit',
  'compaction-sleep-interval',
  'corrupt-check-time',
  'distributed-tracing-address',
  'distributed-tracing-instance-id',
  'distributed-tracing-sampling-rate',
  'distributed-tracing-service-name',
  'downgrade-check-time',
  'enable-distributed-tracing',
  'max-learners',
  'memory-mlock',
  'peer-skip-client-san-verification',
  'snapshot-catchup-entries',
  'warning-apply-duration',
  'warning-unary-request-duration',
  'watch-progress-notify-interval',
];

const GATES = {
  'experimental-compact-hash-check-enabled': 'CompactHashCheck',
  'experimental-enable-lease-checkpoint': 'LeaseCheckpoint',
  'experimental-enable-lease-checkpoint-persist': 'LeaseCheckpointPersist',
  'experimental-initial-corrupt-check': 'InitialCorruptCheck',
  'experimental-stop-grpc-service-on-defrag': 'StopGRPCServiceOnDefrag',
  'experimental-txn-mode-write-with-shared-buffer': 'TxnModeWriteWithSharedBuffer',
};

const WITHOUT_EFFECT = [
  'discovery-proxy',
  'experimental-enable-v2v3',
  'log-package-levels',
  'proxy-dial-timeout',
  'proxy-failure-wait',
  'proxy-read-timeout',
  'proxy-refresh-interval',
  'proxy-write-timeout',
];

/** etcd itself ignores all but the first (`ignored` in server/etcdmain/config.go). */
const SWITCHES_WITHOUT_EFFECT = [
  'enable-v2',
  'cluster-active-size',
  'cluster-remove-delay',
  'cluster-sync-interval',
  'config',
  'force',
  'max-result-buffer',
  'max-retry-attempts',
  'peer-election-timeout',
  'peer-heartbeat-interval',
  'retry-interval',
  'snapshot',
  'v',
  'vv',
];

const former = (
  name: string,
  kind: FlagSpec['kind'],
  translate: FormerFlag['translate'] = () => undefined,
): FormerFlag => ({ name, kind, translate });

const renamed = (name: string, successor: string): FormerFlag =>
  former(name, FLAG_BY_NAME.get(successor)?.kind ?? 'string', (value) => [successor, value]);

export const FORMER_FLAGS: readonly FormerFlag[] = [
  ...GRADUATED.map((name) => renamed(`experimental-${name}`, name)),
  // The spelling in configuration files.
  renamed('experimental-snapshot-catch-up-entries', 'snapshot-catchup-entries'),
  renamed('log-output', 'log-outputs'),
  ...Object.entries(GATES).map(([name, gate]) =>
    former(name, 'bool', (value) => ['feature-gates', `${gate}=${value}`]),
  ),
  former('debug', 'bool', (value) => (booleanOf(value) ? ['log-level', 'debug'] : undefined)),
  // v2 discovery only matters without data, and ignoring it then would bootstrap a separate
  // cluster.
  former('discovery', 'string', (url) => (url === '' ? undefined : ['forbid-bootstrap', 'true'])),
  former('proxy', 'string', (mode) => {
    // YAML reads an unquoted `off` as false.
    if (['', 'off', 'false'].includes(mode)) return undefined;
    throw new ConfigError(
      `--proxy=${mode} is not supported, because Binnacle has no v2 proxy. Connect the clients to the members, or run \`etcd grpc-proxy\``,
    );
  }),
  ...WITHOUT_EFFECT.map((name) => former(name, 'string')),
  ...SWITCHES_WITHOUT_EFFECT.map((name) => former(name, 'bool')),
];

/** @param successor how to write the setting now; undefined if it has no effect */
export type OnFormerFlag = (flag: string, successor: string | undefined) => void;

/** Replaces former flags with their successors. A successor that is also set takes precedence. */
export function withSuccessors(given: FlagValues, onFormerFlag?: OnFormerFlag): FlagValues {
  const values = new Map(given);
  for (const { name, translate } of FORMER_FLAGS) {
    const text = values.get(name);
    if (text === undefined) continue;
    values.delete(name);
    const setting = translate(text);
    onFormerFlag?.(`--${name}`, setting && `--${setting.join('=')}`);
    if (setting === undefined) continue;
    const [successor, value] = setting;
    const current = values.get(successor);
    if (current === undefined) values.set(successor, value);
    // The last value of a gate applies.
    else if (successor === 'feature-gates') values.set(successor, `${value},${current}`);
  }
  return values;
}
