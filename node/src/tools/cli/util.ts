// `binnacle util`: inspects and modifies the files of a stopped member, like etcdutl. Each command
// loads its own code, because all of it takes longer to load than most commands take to run.
import { REVISION_BUMP, sizeText } from '../../foundation/base/index.ts';
import { exactly, type Command, type Program } from '../terminal/commands.ts';
import { UsageError } from '../terminal/errors.ts';
import { boolFlag, durationFlag, intFlag, textFlag, type Flags } from '../terminal/flags.ts';
import { printRows, type Rows } from '../terminal/output.ts';
import { note, withProgress } from '../terminal/progress.ts';
import { WRITE_OUT_ALL, formatOf, printLines } from './ctl/format.ts';
import { versionCommand } from './ctl/version.ts';
import { nextText, restoredText } from './util/after-restore.ts';
import { REBUILD } from './util/rebuild.ts';
import type { RestoreOptions } from '../../operations/recovery/offline/restore-snapshot.ts';
import { SALVAGE } from './util/salvage.ts';
import { TRANSFER } from './util/transfer.ts';

const tool = async () => (await import('../../operations/recovery/offline/world.ts')).tool();

const DEFAULT_PEER_URL = 'http://localhost:2380';
const WAL_DIR = textFlag(
  'wal-dir',
  '',
  'Path to the WAL directory. Defaults to a directory inside the data directory.',
);

const COMMANDS: readonly Command[] = [
  {
    name: 'check',
    parameters: '<data-dir|filename>',
    summary: 'Check the integrity of a database file or data directory',
    examples: ['binnacle util check /var/lib/binnacle'],
    flags: [WAL_DIR],
    run: async (args, flags) =>
      runCheck(exactly(args, 'check', '<data-dir|filename>')[0] ?? '', flags.text('wal-dir')),
  },
  SALVAGE,
  REBUILD,
  ...TRANSFER,
  {
    name: 'snapshot status',
    parameters: '<filename>',
    summary: 'Print the status of a snapshot file',
    examples: ['binnacle util snapshot status snapshot.db -w table'],
    run: async (args, flags) =>
      runStatus(exactly(args, 'snapshot status', '<filename>')[0] ?? '', flags),
  },
  {
    name: 'snapshot restore',
    parameters: '<filename>',
    summary: 'Restore a snapshot file into the data directory of a new cluster',
    description: 'The file may be compressed with gzip, zip or zstd.',
    examples: ['binnacle util snapshot restore snapshot.db --data-dir /var/lib/binnacle'],
    flags: [
      textFlag('data-dir', '', 'Path to the data directory to create. Defaults to NAME.etcd.'),
      WAL_DIR,
      textFlag('name', 'default', 'Name of this member.'),
      textFlag(
        'initial-cluster',
        '',
        'Members of the new cluster, as NAME=URL,…. Defaults to this member only.',
      ),
      textFlag(
        'initial-cluster-token',
        'etcd-cluster',
        'Initial cluster token of the new cluster.',
      ),
      textFlag(
        'initial-advertise-peer-urls',
        DEFAULT_PEER_URL,
        'Comma-separated peer URLs of this member.',
      ),
      boolFlag(
        'skip-hash-check',
        'Skip the SHA-256 check. Required for a file copied from a data directory.',
      ),
      intFlag(
        'bump-revision',
        String(REVISION_BUMP),
        "Amount by which to increase the latest revision, which is marked as compacted. Use the same for every member. 0 gives etcdutl's result: revisions can repeat, and leases stay renewable.",
      ),
      boolFlag(
        'mark-compacted',
        'Accepted for compatibility with etcdutl. An increased revision is always marked as compacted.',
      ),
      boolFlag(
        'restore-auth',
        'For a file in a backup directory, keep its own users and roles instead of those of the newest backup.',
      ),
      intFlag(
        'initial-memory-map-size',
        '0',
        'Accepted for compatibility with etcdutl. Has no effect.',
      ),
    ],
    run: async (args, flags) =>
      runRestore(exactly(args, 'snapshot restore', '<filename>')[0] ?? '', flags),
  },
  {
    name: 'hashkv',
    parameters: '<filename>',
    summary: 'Print the hash of the key-value history in a database file',
    examples: ['binnacle util hashkv snapshot.db'],
    flags: [intFlag('rev', '0', 'Highest revision to hash. 0 means the latest revision.')],
    run: async (args, flags) => runHashKv(exactly(args, 'hashkv', '<filename>')[0] ?? '', flags),
  },
  {
    name: 'defrag',
    summary: 'Defragment a database to reclaim unused space',
    examples: ['binnacle util defrag --data-dir /var/lib/binnacle'],
    flags: [textFlag('data-dir', '', 'Path to the data directory of a stopped member.')],
    run: (_, flags) => runDefragment(flags.text('data-dir')),
  },
  {
    name: 'wal dump',
    parameters: '<data-dir>',
    summary: 'Print the write-ahead log as JSON, one entry per line',
    examples: ['binnacle util wal dump /var/lib/binnacle'],
    flags: [WAL_DIR],
    run: async (args, flags) => {
      const [dataDir = ''] = exactly(args, 'wal dump', '<data-dir>');
      const { walLines } = await import('./util/wal-dump.ts');
      for await (const line of walLines(await tool(), dataDir, flags.text('wal-dir')))
        process.stdout.write(line);
    },
  },
  versionCommand('etcdutl', 'binnacle util'),
];

export const UTIL: Program = {
  name: 'binnacle util',
  summary: 'Inspect and modify the files of a stopped member, like etcdutl.',
  flags: [
    WRITE_OUT_ALL,
    durationFlag(
      'timeout',
      '10s',
      'Accepted for compatibility with etcdutl. A locked database fails immediately.',
    ),
  ],
  commands: COMMANDS,
};

async function runCheck(path: string, walDir: string): Promise<void> {
  const { check } = await import('./util/check.ts');
  const { checked, problems } = await check(await tool(), path, walDir);
  for (const problem of problems) process.stdout.write(`${problem}\n`);
  if (problems.length === 1) throw new Error(`${path}: 1 problem found`);
  if (problems.length > 1) throw new Error(`${path}: ${problems.length} problems found`);
  for (const one of checked) process.stdout.write(`${one}: ok\n`);
}

async function runStatus(path: string, flags: Flags): Promise<void> {
  const { snapshotStatus } = await import('./util/snapshot-status.ts');
  const status = await snapshotStatus(await tool(), path);
  const { hash, revision, totalKey, totalSize, version } = status;
  printFields(flags, {
    headers: ['hash', 'revision', 'total keys', 'total size', 'version'],
    rows: [[hash.toString(16), `${revision}`, `${totalKey}`, sizeText(totalSize), version]],
    json: { hash, revision, totalKey, totalSize, version },
    fields: { Hash: hash, Revision: revision, Keys: totalKey, Size: totalSize, Version: version },
  });
}

function printFields(
  flags: Flags,
  { fields, ...rows }: Rows & { readonly fields: Readonly<Record<string, number | string>> },
): void {
  if (formatOf(flags) !== 'fields') printRows(flags, rows);
  else printLines(Object.entries(fields).map(([name, value]) => `"${name}" : ${value}`));
}

async function runHashKv(path: string, flags: Flags): Promise<void> {
  const { hashKvOfFile } = await import('./util/hash-kv.ts');
  const { hash, hashRevision, compactRevision } = await hashKvOfFile(
    await tool(),
    path,
    flags.number('rev'),
  );
  printFields(flags, {
    headers: ['hash', 'hash revision', 'compact revision'],
    rows: [[`${hash}`, `${hashRevision}`, `${compactRevision}`]],
    json: { hash, hashRevision, compactRevision },
    fields: { Hash: hash, 'Hash revision': hashRevision, 'Compact revision': compactRevision },
  });
}

async function runRestore(snapshot: string, flags: Flags): Promise<void> {
  const bumpRevision = flags.number('bump-revision');
  if (bumpRevision < 0) throw new UsageError('--bump-revision must not be negative');
  if (flags.isGiven('mark-compacted') && bumpRevision > 0 !== flags.bool('mark-compacted'))
    throw new UsageError('--mark-compacted required if --bump-revision > 0');
  const name = flags.text('name');
  const options: RestoreOptions = {
    snapshot,
    name,
    dataDir: flags.text('data-dir') || `${name}.etcd`,
    walDir: flags.text('wal-dir'),
    initialCluster: flags.text('initial-cluster') || `${name}=${DEFAULT_PEER_URL}`,
    initialClusterToken: flags.text('initial-cluster-token'),
    advertisePeerUrls: flags.list('initial-advertise-peer-urls'),
    skipHashCheck: flags.bool('skip-hash-check'),
    bumpRevision,
    isBumpExact: flags.isGiven('bump-revision'),
    restoresAuth: flags.bool('restore-auth'),
    progress: withProgress,
    note,
  };
  const { restoreSnapshot } = await import('../../operations/recovery/offline/restore-snapshot.ts');
  const restored = await restoreSnapshot(await tool(), options);
  // Like etcdutl, print nothing to standard output.
  process.stderr.write(restoredText(options, restored) + nextText(options));
}

async function runDefragment(dataDir: string): Promise<void> {
  if (dataDir === '') throw new UsageError('required flag(s) "data-dir" not set');
  await (await import('./util/defragment.ts')).defragment(await tool(), dataDir);
}
