// Which source decides each setting of a backup command.
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { clusterSchema, type KitFile } from '../../../operations/cluster-config/index.ts';
import { Paths } from '../../local/paths.ts';
import { newState, writeState } from '../../local/state.ts';
import { parseLine } from '../../terminal/flags.ts';
import { BACKUP } from '../backup.ts';
import { RESTORE, RESTORE_FLAGS } from '../restore.ts';
import { settingsOf, type Use } from './settings.ts';

const RUN_FLAGS = [...BACKUP.flags, ...BACKUP.commands.find(({ name }) => name === 'run')!.flags!];

let directory = '';
let kit: KitFile | undefined;

beforeEach(() => {
  directory = fs.mkdtempSync(join(tmpdir(), 'binnacle-settings-'));
  kit = undefined;
  vi.spyOn(process, 'cwd').mockReturnValue(directory);
  vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  vi.stubEnv('BINNACLE_KUBERNETES_DIR', directory);
  fs.writeFileSync(join(directory, 'local.key'), 'ab'.repeat(32));
});

afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
  fs.rmSync(directory, { recursive: true });
});

/** Each source sets every value to one of its own, where the type allows that. */
const SOURCES = {
  nothing() {},
  kit() {
    const backup = {
      destination: { kind: 'volume', path: '/kit' },
      encryptionKeyFile: join(directory, 'kit.key'),
      compression: 'zstd',
      retention: { count: 11, days: 12 },
      verify: false,
      pruneWhenFull: true,
    };
    kit = { name: 'of-kit', namespace: 'shop', backup } as KitFile;
  },
  node() {
    const flags = [
      '--destination=/node',
      '--cluster-name=of-node',
      `--encryption-key-file=${join(directory, 'node.key')}`,
      '--compression=zstd',
      '--keep=21',
      '--keep-days=22',
      '--status-file=/node.json',
    ];
    fs.mkdirSync(join(directory, 'manifests'));
    const manifest = flags.map((flag) => `- ${flag}\n`).join('');
    fs.writeFileSync(join(directory, 'manifests/binnacle-backup.yaml'), manifest);
  },
  local() {
    const paths = new Paths(directory);
    fs.mkdirSync(paths.root);
    writeState(paths, newState(clusterSchema.parse({}), 'token'));
    const backup = {
      encryption: { keyFile: 'local.key' },
      compression: 'zstd',
      retention: { count: 31, days: 32 },
      verify: false,
    };
    fs.writeFileSync(paths.configFile, JSON.stringify({ backup }));
  },
};

/** Paths are relative to the working directory, where they are inside it. */
async function resolved(line: string, use: Use = 'save') {
  const { words, flags } = parseLine(line.split(' ').filter(Boolean), RUN_FLAGS);
  const settings = await settingsOf(words[0] ?? '', flags, kit, use);
  return JSON.parse(JSON.stringify(settings).replaceAll(`${directory}/`, ''));
}

const DEFAULTS = {
  url: 'named',
  keyFiles: [],
  compression: 'none',
  retention: { count: 28, days: 7 },
  explicit: [],
  isConfigured: false,
  verifies: true,
  prunesWhenFull: false,
  statusFile: 'backup-status.json',
};
const OWN = { explicit: ['count', 'days'], isConfigured: true };
const ELSEWHERE = { url: 'named', explicit: [], isConfigured: false };
const OF_KIT = {
  ...DEFAULTS,
  ...OWN,
  url: '/kit',
  keyFiles: ['kit.key'],
  compression: 'zstd',
  retention: { count: 11, days: 12 },
  verifies: false,
  prunesWhenFull: true,
  owner: { name: 'of-kit', namespace: 'shop' },
};
const OF_NODE = {
  ...DEFAULTS,
  ...OWN,
  url: '/node',
  keyFiles: ['node.key'],
  compression: 'zstd',
  retention: { count: 21, days: 22 },
  owner: { name: 'of-node' },
  statusFile: '/node.json',
};
const OF_LOCAL = {
  ...DEFAULTS,
  ...OWN,
  url: '.binnacle/backups',
  keyFiles: ['local.key'],
  compression: 'zstd',
  retention: { count: 31, days: 32 },
  verifies: false,
  statusFile: '.binnacle/backup-status.json',
};
const NAMED_IN_LOCAL = { ...DEFAULTS, compression: 'zstd', keyFiles: OF_LOCAL.keyFiles };

const ALL_FLAGS = [
  '--encryption-key-file=flag.key --compression=none --keep=1 --keep-days=2',
  '--skip-verify --cluster-name=of-flag --status-file=flag.json',
].join(' ');
const OF_FLAGS = {
  keyFiles: ['flag.key'],
  compression: 'none',
  retention: { count: 1, days: 2 },
  explicit: ['count', 'days'],
  verifies: false,
  owner: { name: 'of-flag' },
  statusFile: 'flag.json',
};

type Source = keyof typeof SOURCES;

test.each<[Source[], string, object]>([
  [['nothing'], 'named', DEFAULTS],
  [['nothing'], `named ${ALL_FLAGS}`, { ...DEFAULTS, ...OF_FLAGS }],
  [['nothing'], 'named --compression=zstd', { ...DEFAULTS, compression: 'zstd' }],
  [['nothing'], 'named --keep=28 --keep-days=7', DEFAULTS],
  [
    ['nothing'],
    'named --allow-shorter-retention',
    { ...DEFAULTS, explicit: ['count', 'days', 'window'] },
  ],
  [
    ['nothing'],
    'named --allow-unencrypted --retire-key=a',
    { ...DEFAULTS, allowsUnencrypted: true, retiredKeyIds: ['a'] },
  ],

  [['kit'], '', OF_KIT],
  [['kit'], '/kit', OF_KIT],
  [['kit'], 'named', { ...OF_KIT, ...ELSEWHERE, prunesWhenFull: false }],
  [['kit'], ALL_FLAGS, { ...OF_KIT, ...OF_FLAGS, owner: { name: 'of-flag', namespace: 'shop' } }],
  [['kit'], '--keep=1', { ...OF_KIT, retention: { count: 1, days: 12 } }],
  [['kit'], '--encryption-key-file= --skip-verify=false', OF_KIT],

  [['node'], '', OF_NODE],
  [['node'], '/node', OF_NODE],
  [['node'], 'named', { ...OF_NODE, ...ELSEWHERE, statusFile: DEFAULTS.statusFile }],
  [['node'], ALL_FLAGS, { ...OF_NODE, ...OF_FLAGS }],
  [['node'], '--keep-days=2', { ...OF_NODE, retention: { count: 21, days: 2 } }],
  [['node'], '--encryption-key-file=', OF_NODE],

  [['local'], '', OF_LOCAL],
  [['local'], '--endpoints=127.0.0.1:2389', OF_LOCAL],
  [['local'], ALL_FLAGS, { ...OF_LOCAL, ...OF_FLAGS }],
  [['local'], '--keep=1', { ...OF_LOCAL, retention: { count: 1, days: 32 } }],
  [['local'], '--encryption-key-file=', { ...OF_LOCAL, keyFiles: [] }],
  [['local'], '--skip-verify=false', { ...OF_LOCAL, verifies: true }],
  [['local'], 'named', NAMED_IN_LOCAL],
  [['local'], 'named --compression=none --encryption-key-file=', DEFAULTS],
  [
    ['local'],
    '.binnacle/backups',
    { ...NAMED_IN_LOCAL, ...OWN, url: OF_LOCAL.url, retention: OF_LOCAL.retention },
  ],
  [['local'], 'named --endpoints=127.0.0.1:1', DEFAULTS],

  [['kit', 'node'], '', OF_KIT],
  [['kit', 'local'], '', OF_KIT],
  [['node', 'local'], '', OF_LOCAL],
])('saving with %j and the arguments "%s"', async (sources, line, expected) => {
  for (const source of sources) SOURCES[source]();
  expect(await resolved(line)).toEqual(expected);
});

test('a named destination is read with the key of cluster.yaml', async () => {
  SOURCES.local();
  expect(await resolved('named', 'read')).toEqual(NAMED_IN_LOCAL);
});

test('the archiver takes the key and the compression from cluster.yaml', async () => {
  SOURCES.local();
  expect(await resolved('named', 'named-only')).toEqual(NAMED_IN_LOCAL);
  await expect(resolved('', 'named-only')).rejects.toThrow('no backup destination specified');
});

test.each<[Source, string, string]>([
  ['nothing', '', 'no backup destination specified'],
  ['local', '--endpoints=127.0.0.1:1', 'no backup destination specified'],
  ['kit', '--compression=gzip', 'one of none, zstd'],
  ['kit', '--keep=-1', 'must not be negative'],
])('with %s, the arguments "%s" are rejected', async (source, line, message) => {
  SOURCES[source]();
  await expect(resolved(line)).rejects.toThrow(message);
});

test('an invalid cluster.yaml fails only the commands that need it', async () => {
  SOURCES.local();
  fs.writeFileSync(new Paths(directory).configFile, 'bakup: {}');
  await expect(resolved('')).rejects.toThrow('bakup');
  expect(await resolved('named')).toEqual(DEFAULTS);
});

test('restore PATH suggests --from', async () => {
  const { flags } = parseLine([], RESTORE_FLAGS);
  await expect(RESTORE.commands[0]!.run(['./old'], flags)).rejects.toThrow('--from ./old');
});
