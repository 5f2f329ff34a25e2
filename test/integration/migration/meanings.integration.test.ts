// Where etcd starts with a setting, Binnacle accepts it and reads it as etcd's log says that etcd
// did. MEANINGS_SEEDS sets the number of cases.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, normalize } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, expect, test } from 'vitest';
import { freePorts } from '../../../node/src/foundation/platform/testing/ports.ts';
import { buildConfig } from '../../../node/src/store/server-flags/build-config.ts';
import { collectFlags } from '../../../node/src/store/server-flags/collect-flags.ts';
import type { ServerConfig } from '../../../node/src/store/server-flags/config.ts';
import { durationMs } from '../../../node/src/store/server-flags/duration.ts';
import { FLAG_BY_NAME, environmentName } from '../../../node/src/store/server-flags/flag-specs.ts';
import { spellingsOf } from './flag-spellings.ts';
import { ETCD, NOT_BUILT } from './mixed-cluster.ts';
import { logOfStart } from './start-etcd.ts';

const SEEDS = Number(process.env['MEANINGS_SEEDS'] ?? 60);
const directory = mkdtempSync(join(tmpdir(), 'binnacle-meanings-'));
afterAll(() => rmSync(directory, { recursive: true }));

const TEXTS = ['a b', '010', '7', '1.10', 'on', 'null', 'é', 'a#b', 'a:b'];
const PATHS = [...TEXTS, './d/', 'd//e', 'd/../e', '~d'];
/** Forms that YAML has, in addition to those of flags. */
const IN_YAML = { bool: ['on', 'No', 'y'], number: ['1e2', '100.0', '0o144'], duration: ['3e9'] };

type Logged = ReturnType<typeof JSON.parse>;
const ms = (text: string) => durationMs(text)!;
const safe = (value: number) => Math.min(value, Number.MAX_SAFE_INTEGER);
const urls = (all: readonly string[]) => all.toSorted();

/** For each flag: further values, and its meaning to etcd and to Binnacle. */
const SETTINGS: Record<
  string,
  [string[], (etcd: Logged, ours: ServerConfig) => [unknown, unknown]]
> = {
  name: [TEXTS, (etcd, ours) => [etcd['name'], ours.name]],
  'data-dir': [PATHS, (etcd, ours) => [normalize(etcd['data-dir']), normalize(ours.dataDir)]],
  'wal-dir': [PATHS, (etcd, ours) => [etcd['wal-dir'], ours.walDir]],
  'initial-cluster-token': [
    TEXTS,
    (etcd, ours) => [etcd['initial-cluster-token'], ours.initialClusterToken],
  ],
  'heartbeat-interval': [
    [],
    (etcd, ours) => [ms(etcd['heartbeat-interval']), ours.heartbeatIntervalMs],
  ],
  'election-timeout': [
    ['0x64'],
    (etcd, ours) => [ms(etcd['election-timeout']), ours.electionTimeoutMs],
  ],
  'snapshot-count': [[], (etcd, ours) => [safe(etcd['snapshot-count']), ours.snapshotCount]],
  'max-wals': [[], (etcd, ours) => [safe(etcd['max-wals']), ours.maxWalFiles]],
  'max-learners': [[], (etcd, ours) => [safe(etcd['max-learners']), ours.maxLearners]],
  'max-request-bytes': [
    [],
    (etcd, ours) => [safe(etcd['max-request-bytes']), ours.maxRequestBytes],
  ],
  'quota-backend-bytes': [
    [],
    (etcd, ours) => [safe(etcd['quota-backend-bytes']), ours.quotaBackendBytes || 2 ** 31],
  ],
  'pre-vote': [[], (etcd, ours) => [etcd['pre-vote'], ours.preVote]],
  'corrupt-check-time': [
    [],
    (etcd, ours) => [ms(etcd['corrupt-check-time-interval']), ours.corruptCheckTimeMs],
  ],
  'compact-hash-check-time': [
    [],
    (etcd, ours) => [ms(etcd['compact-check-time-interval']), ours.compactHashCheckTimeMs],
  ],
  'auto-compaction-retention': [
    [],
    (etcd, ours) => [ms(etcd['auto-compaction-retention']), ours.autoCompactionRetention],
  ],
  cors: [
    ['http://b:1, http://a:1', 'http://a:1,'],
    (etcd, ours) => [etcd['cors'], urls(ours.cors)],
  ],
  'host-whitelist': [
    ['b, a', 'a,,a'],
    (etcd, ours) => [etcd['host-whitelist'], urls(ours.hostWhitelist)],
  ],
  'listen-peer-urls': [[], (etcd, ours) => [etcd['listen-peer-urls'], urls(ours.listenPeerUrls)]],
  'listen-client-urls': [
    [],
    (etcd, ours) => [etcd['listen-client-urls'], urls(ours.listenClientUrls)],
  ],
  'listen-metrics-urls': [
    [],
    (etcd, ours) => [etcd['listen-metrics-urls'], urls(ours.listenMetricsUrls)],
  ],
  'advertise-client-urls': [
    [],
    (etcd, ours) => [etcd['advertise-client-urls'], urls(ours.advertiseClientUrls)],
  ],
  'initial-advertise-peer-urls': [
    [],
    (etcd, ours) => [etcd['initial-advertise-peer-urls'], urls(ours.advertisePeerUrls)],
  ],
  // No URL uses these, so they only must not stop the member.
  'cert-file': [['missing.crt'], () => ['', '']],
  'key-file': [['missing.key'], () => ['', '']],
};

const SOURCES = ['flag', 'variable', 'YAML', 'quoted YAML'] as const;

async function caseOf(seed: number) {
  const draws = await fc.sample(fc.noBias(fc.nat()), { seed, numRuns: 3 });
  const pick = <T>(choices: readonly T[]): T => choices[draws.pop()! % choices.length]!;
  const name = pick(Object.keys(SETTINGS));
  const source = pick(SOURCES);
  const { kind } = FLAG_BY_NAME.get(name)!;
  const inYaml = source === 'YAML' ? ((IN_YAML as Logged)[kind] ?? []) : [];
  const [client, peer, other] = await freePorts(3);
  const value = pick<string>([
    ...spellingsOf(name, kind),
    ...SETTINGS[name]![0],
    ...inYaml,
  ]).replaceAll('PORT', String(other));
  const base: Logged = {
    name: 'a',
    'unsafe-no-fsync': true,
    'heartbeat-interval': 2,
    'election-timeout': 100,
    'listen-client-urls': `http://127.0.0.1:${client}`,
    'advertise-client-urls': `http://127.0.0.1:${client}`,
    'listen-peer-urls': `http://127.0.0.1:${peer}`,
    'initial-advertise-peer-urls': `http://127.0.0.1:${peer}`,
  };
  const others = Object.entries(base).filter(([flag]) => flag !== name);
  const environment = source === 'variable' ? { [environmentName(name)]: value } : {};
  let argv = others.map(([flag, text]) => `--${flag}=${text}`);
  if (source === 'flag') argv.push(`--${name}=${value}`);
  if (source.endsWith('YAML')) {
    const path = join(directory, `${seed}.yaml`);
    const entries = [...others, [name, source === 'YAML' ? value : JSON.stringify(value)]];
    writeFileSync(path, entries.map(([key, text]) => `${key}: ${text}\n`).join(''));
    argv = [`--config-file=${path}`];
  }
  const clientPort = name === 'listen-client-urls' ? undefined : client;
  return { name, source, value, argv, environment, clientPort, timeoutMs: 3000 };
}

test('a setting means what it means to etcd', { timeout: 1_200_000 }, async ({ skip }) => {
  const etcd = ETCD['3.7'] ?? skip(NOT_BUILT);
  let compared = 0;
  for (let seed = 1; seed <= SEEDS; seed++) {
    const one = await caseOf(seed);
    // An empty URL would make etcd listen on its default port.
    if (one.name.startsWith('listen-') && one.value === '') continue;
    const line = (await logOfStart(etcd, one))?.match(/.*"starting an etcd server".*/)?.[0];
    if (line === undefined) continue;
    compared++;
    const title = `seed ${seed}: ${one.name} is ${JSON.stringify(one.value)} as ${one.source}`;
    try {
      const ours = buildConfig(collectFlags(one));
      const [expected, found] = SETTINGS[one.name]![1](JSON.parse(line), ours);
      expect.soft(found, title).toEqual(expected);
    } catch (error) {
      expect.soft(String(error), title).toBe('accepted');
    }
  }
  expect(compared).toBeGreaterThan(SEEDS / 3);
});
