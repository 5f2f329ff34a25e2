// The command line, the environment and the configuration file, as etcd reads them.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { parseInitialCluster, type ServerConfig } from './config.ts';
import { environmentName } from './flag-specs.ts';
import { collectFlags, unknownVariables } from './collect-flags.ts';
import { ConfigError } from './flag-values.ts';
import { buildConfig } from './build-config.ts';

type Environment = Record<string, string>;

const configOf = (argv: string[], environment: Environment = {}): ServerConfig =>
  buildConfig(collectFlags({ argv, environment }));

function refusal(argv: string[], environment: Environment = {}): string {
  try {
    configOf(argv, environment);
  } catch (error) {
    if (error instanceof ConfigError) return error.message;
    throw error;
  }
  return 'accepted';
}

describe('tracing', () => {
  const on = '--enable-distributed-tracing';

  test('is disabled by default, whatever else is set', () => {
    expect(configOf(['--distributed-tracing-sampling-rate=-1']).tracing).toBeUndefined();
    expect(configOf([on, '--distributed-tracing-sampling-rate=10']).tracing).toEqual({
      address: 'localhost:4317',
      serviceName: 'etcd',
      instanceId: '',
      samplesPerMillion: 10,
    });
  });

  test.each([
    [['--distributed-tracing-sampling-rate=1000001'], 'at most 1000000 (set to 1000001)'],
    [['--distributed-tracing-sampling-rate=-1'], 'must be at least 0'],
    [['--distributed-tracing-address='], 'must be HOST:PORT'],
  ])('refuses %j', (argv, message) => {
    expect(refusal([on, ...argv])).toContain(message);
  });
});

describe('the command line', () => {
  test.each([
    [['-name', 'm1']],
    [['--name', 'm1']],
    [['-name=m1']],
    [['--name=m1']],
    [['--name=other', '--name', 'm1']],
  ])('takes %j', (argv) => {
    expect(configOf(argv).name).toBe('m1');
    expect(configOf(argv).dataDir).toBe('m1.etcd');
  });

  test.each([
    ['0144', 100],
    ['0x64', 100],
    ['1_000', 1000],
  ])('reads numbers as Go does: %s', (text, heartbeatIntervalMs) => {
    const environment = { ETCD_HEARTBEAT_INTERVAL: text, ETCD_ELECTION_TIMEOUT: '10000' };
    expect(configOf([], environment)).toMatchObject({ heartbeatIntervalMs });
  });

  test('accepts a boolean value only after =', () => {
    expect(configOf(['--pre-vote=false']).preVote).toBe(false);
    expect(configOf(['--pre-vote=0']).preVote).toBe(false);
    expect(configOf(['--force-new-cluster', '--name', 'x']).forceNewCluster).toBe(true);
    expect(refusal(['--pre-vote', 'false'])).toBe('"false" is not a valid flag');
    expect(refusal(['--pre-vote=maybe'])).toContain('"maybe" for --pre-vote');
  });

  test('keeps = in values and accepts values that look like flags', () => {
    const cluster = 'a=http://x:1,b=http://y:1';
    expect(configOf([`--initial-cluster=${cluster}`]).initialCluster).toBe(cluster);
    expect(configOf(['--initial-cluster-token', '--x=y']).initialClusterToken).toBe('--x=y');
  });

  test.each([
    [['--nmae', 'x'], 'flag provided but not defined: -nmae; did you mean --name?'],
    [['--data-dri=x'], 'flag provided but not defined: -data-dri'],
    [['--data-dr=x'], 'did you mean --data-dir?'],
    [['--listen-client-url=x'], 'did you mean --listen-client-urls?'],
    [['--completely-other'], '--help lists the flags'],
    [['--name'], 'flag needs an argument: -name'],
    [['stray'], '"stray" is not a valid flag'],
    [['---name=x'], '"---name=x" is not a valid flag'],
  ])('refuses %j', (argv, message) => {
    expect(refusal(argv)).toContain(message);
  });

  test('accepts help and version, including their short forms', () => {
    for (const name of ['-h', '--help', '-help']) {
      expect(collectFlags({ argv: [name], environment: {} }).has('help')).toBe(true);
    }
    expect(collectFlags({ argv: ['--version'], environment: {} }).get('version')).toBe('true');
  });
});

describe('values', () => {
  test.each([
    ['--heartbeat-interval=fast', '"fast" for --heartbeat-interval'],
    ['--heartbeat-interval=0', '--heartbeat-interval must be at least 1'],
    ['--snapshot-count=1.5', '"1.5" for --snapshot-count'],
    ['--grpc-keepalive-interval=2', '"2" for --grpc-keepalive-interval'],
    ['--log-level=loud', '"loud" for --log-level'],
    ['--initial-cluster-state=maybe', '"maybe" for --initial-cluster-state'],
    ['--auto-compaction-retention=often', '"often"'],
    ['--listen-peer-urls=127.0.0.1:2380', '--listen-peer-urls'],
    ['--listen-peer-urls=ftp://127.0.0.1:1', 'has an unsupported scheme'],
    ['--listen-peer-urls=http://127.0.0.1', 'lacks a host or a port'],
    ['--listen-peer-urls=http:2380', 'lacks a host or a port'],
    ['--listen-peer-urls=http://127.0.0.1:1/x', 'has a path'],
    ['--listen-peer-urls=unix://localhost:1/x', 'has a path after the port'],
    ['--listen-peer-urls=http://example.com:1', 'because it has a host name'],
    ['--feature-gates=Nonsense=true', 'Nonsense is not a known gate'],
    ['--feature-gates=InitialCorruptCheck=yes', 'InitialCorruptCheck must be true or false'],
    ['--feature-gates=LeaseCheckpointPersist=true', 'add LeaseCheckpoint=true'],
    ['--logger=syslog', '"syslog"'],
    ['--tls-min-version=TLS1.0', '"TLS1.0" for --tls-min-version'],
    ['--discovery-token=x', '--discovery-token'],
  ])('%s is rejected', (argument, message) => {
    expect(refusal([argument])).toContain(message);
  });

  test('have etcd’s defaults', () => {
    expect(configOf([])).toMatchObject({
      name: 'default',
      dataDir: 'default.etcd',
      heartbeatIntervalMs: 100,
      electionTimeoutMs: 1000,
      snapshotCount: 10_000,
      snapshotCatchupEntries: 5_000,
      maxRequestBytes: 1_572_864,
      maxTxnOps: 128,
      quotaBackendBytes: 0,
      keepaliveMinTimeMs: 5_000,
      keepaliveIntervalMs: 7_200_000,
      keepaliveTimeoutMs: 20_000,
      initialCluster: 'default=http://localhost:2380',
      initialClusterState: 'new',
      initialClusterToken: 'etcd-cluster',
      listenClientUrls: ['http://localhost:2379'],
      strictReconfigCheck: true,
      preVote: true,
      backendBatchIntervalMs: 0,
      backendBatchLimit: 10_000,
      maxLearners: 1,
      autoCompactionRetention: 0,
    });
  });

  test('parse durations, lists and retention', () => {
    const compaction = (mode: string, retention: string) =>
      configOf([`--auto-compaction-mode=${mode}`, `--auto-compaction-retention=${retention}`])
        .autoCompactionRetention;
    expect(compaction('periodic', '2')).toBe(7_200_000);
    expect(compaction('periodic', '30m')).toBe(1_800_000);
    expect(compaction('periodic', '-1h')).toBe(0);
    expect(compaction('revision', '1000')).toBe(1000);
    expect(configOf(['--grpc-keepalive-interval=1m30s']).keepaliveIntervalMs).toBe(90_000);
    expect(
      configOf(['--listen-peer-urls=http://127.0.0.1:1/, http://127.0.0.1:2,http://127.0.0.1:1'])
        .listenPeerUrls,
    ).toEqual(['http://127.0.0.1:1', 'http://127.0.0.1:2']);
  });

  test('are accepted in the spellings that etcd accepts', () => {
    expect(
      configOf([
        '--quota-backend-bytes=9223372036854775807',
        '--log-level=WARNING',
        '--listen-peer-urls=HTTP://127.0.0.1:1',
        '--feature-gates=InitialCorruptCheck = True',
        '--feature-gates=LeaseCheckpoint=1',
        '--auto-compaction-mode=revision',
        '--auto-compaction-retention=5m',
      ]),
    ).toMatchObject({
      quotaBackendBytes: Number.MAX_SAFE_INTEGER,
      logLevel: 'warn',
      listenPeerUrls: ['http://127.0.0.1:1'],
      featureGates: { initialCorruptCheck: true, leaseCheckpoint: true },
      autoCompactionRetention: 0,
      inertFlags: ['auto-compaction-retention'],
    });
  });

  test('that conflict are rejected', () => {
    expect(refusal(['--heartbeat-interval=300'])).toContain('--election-timeout is 1000 ms');
    expect(refusal(['--election-timeout=60000'])).toContain('and 50000 ms');
    expect(refusal(['--listen-client-urls=http://127.0.0.1:1'])).toContain(
      '--advertise-client-urls',
    );
    expect(refusal(['--cert-file=x', '--listen-metrics-urls=https://127.0.0.1:1'])).toContain(
      '--cert-file and --key-file',
    );
    expect(refusal(['--peer-key-file=x'])).toContain('--peer-cert-file and --peer-key-file');
    expect(refusal(['--listen-peer-urls=https://127.0.0.1:1'])).toContain('--peer-cert-file');
    for (const flag of ['--listen-client-http-urls', '--listen-metrics-urls']) {
      const text = refusal([`${flag}=https://127.0.0.1:1`]);
      expect(text).toContain('--cert-file, --key-file');
      expect(text).toContain('https://127.0.0.1:1');
    }
    expect(refusal(['--tls-min-version=TLS1.3', '--tls-max-version=TLS1.2'])).toContain(
      'allow no version',
    );
    expect(refusal(['--discovery-srv=x', '--initial-cluster=a=http://b:1'])).toContain(
      'keep only one of them',
    );
    expect(refusal(['--compact-hash-check-time=0s'])).toContain('--compact-hash-check-time');
  });
});

describe('the environment', () => {
  test('may contain unknown variables, which are reported', () => {
    const environment = { ETCD_DATADIR: 'x', ETCD_DATA_DIR: 'y', ETCDCTL_API: '3', HOME: '/' };
    expect(unknownVariables(environment)).toEqual(['ETCD_DATADIR']);
  });

  test('can set every flag', () => {
    expect(environmentName('quota-backend-bytes')).toBe('ETCD_QUOTA_BACKEND_BYTES');
    const environment = { ETCD_NAME: 'env', ETCD_QUOTA_BACKEND_BYTES: '7', ETCD_PRE_VOTE: 'false' };
    expect(configOf([], environment)).toMatchObject({
      name: 'env',
      quotaBackendBytes: 7,
      preVote: false,
    });
  });

  test('is overridden by the command line, and empty values are ignored', () => {
    expect(configOf(['--name=argv'], { ETCD_NAME: 'env' }).name).toBe('argv');
    expect(configOf([], { ETCD_NAME: '' }).name).toBe('default');
    expect(refusal([], { ETCD_SNAPSHOT_COUNT: 'x' })).toContain('"x" for --snapshot-count');
  });
});

describe('the configuration file', () => {
  let directory = '';
  beforeAll(() => {
    directory = mkdtempSync(join(tmpdir(), 'binnacle-config-'));
  });
  afterAll(() => rmSync(directory, { recursive: true }));

  const write = (text: string): string => {
    const path = join(directory, 'config.yaml');
    writeFileSync(path, text);
    return path;
  };

  test('holds flags, security sections, and durations as text or nanoseconds', () => {
    const path = write(`
name: from-file
heartbeat-interval: 50
listen-peer-urls: [http://127.0.0.1:1, http://127.0.0.1:2]
pre-vote: false
grpc-keepalive-interval: 3s
watch-progress-notify-interval: 60000000000
client-transport-security:
  cert-file: c.crt
  key-file: c.key
  client-cert-auth: true
peer-transport-security:
  cert-file: p.crt
  key-file: p.key
  trusted-ca-file: p.ca
  allowed-cn: peer
`);
    expect(configOf([`--config-file=${path}`])).toMatchObject({
      name: 'from-file',
      heartbeatIntervalMs: 50,
      listenPeerUrls: ['http://127.0.0.1:1', 'http://127.0.0.1:2'],
      preVote: false,
      keepaliveIntervalMs: 3_000,
      watchProgressNotifyIntervalMs: 60_000,
      clientTls: { certFile: 'c.crt', keyFile: 'c.key', clientCertAuth: true },
      peerTls: { certFile: 'p.crt', trustedCaFile: 'p.ca', allowedCommonNames: ['peer'] },
    });
  });

  test('overrides everything else, whether set by flag or environment', () => {
    const path = write('name: from-file\n');
    const argv = ['--name=argv', `--config-file=${path}`];
    expect(configOf(argv, { ETCD_NAME: 'env' }).name).toBe('from-file');
    expect(configOf(['--name=argv'], { ETCD_CONFIG_FILE: path }).name).toBe('from-file');
  });

  test.each([
    ['nmae: x', 'unknown key "nmae"'],
    ['client-transport-security: {cret-file: x}', 'unknown key "cret-file"'],
    ['client-transport-security: yes', 'must be a mapping of keys to values'],
    ['name: {a: 1}', 'name must be a single value'],
    ['- a', 'must be a mapping of keys to values'],
    ['a: [', 'not valid YAML'],
    ['snapshot-count: many', '"many" for --snapshot-count'],
  ])('%s is rejected', (text, message) => {
    const path = write(text);
    expect(refusal([`--config-file=${path}`])).toContain(message);
  });

  test('must exist', () => {
    expect(refusal([`--config-file=${join(directory, 'none')}`])).toContain('cannot read');
  });
});

test('an initial cluster lists members and their URLs', () => {
  expect(parseInitialCluster('a=http://x:1,b=http://y:1,a=http://x:2')).toEqual(
    new Map([
      ['a', ['http://x:1', 'http://x:2']],
      ['b', ['http://y:1']],
    ]),
  );
  expect(() => parseInitialCluster('a')).toThrow('"a" is not NAME=URL');
  expect(() => parseInitialCluster('=http://x:1')).toThrow('is not NAME=URL');
  expect(() => parseInitialCluster(' =http://x:1')).toThrow('is not NAME=URL');
  expect(() => parseInitialCluster('a=x:1')).toThrow('--initial-cluster');
  expect(() => parseInitialCluster('a=http://x:1,b=http://x:1')).toThrow('lists http://x:1 twice');
});

test('flags without effect are reported if they are set', () => {
  expect(configOf(['--memory-mlock', '--name=x']).inertFlags).toEqual(['memory-mlock']);
});
