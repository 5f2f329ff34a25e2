// `binnacle backup`: verified backups of a running cluster in a directory or a bucket.
import {
  DEFAULT_SETTINGS,
  prune,
  whyNotDelete,
  type BackupSettings,
} from '../../operations/backup/index.ts';
import { sizeText } from '../../foundation/base/index.ts';
import { CHANGES_FLAGS, printChanges } from './backup/changes.ts';
import { selectedKit } from './backup/cluster.ts';
import { runExport } from './backup/export.ts';
import {
  CLUSTER_FLAGS,
  COMPRESSION,
  ENCRYPTION_FLAGS,
  RETENTION_FLAGS,
  choiceFlags,
  destinationArgument,
} from './backup/flags.ts';
import { FORCE_BACKUP, RANGES, SECONDARY, VERIFY_ALL } from '../terminal/job-flags.ts';
import { IMPORT_FLAGS, runImportCommand } from './backup/import.ts';
import { printCatalog } from './backup/list.ts';
import { runDownload, runOpen } from './backup/open.ts';
import { settingsOf } from './backup/settings.ts';
import { localSourceOf } from './backup/source.ts';
import { runVerify, verifyFile } from './backup/verify.ts';
import { openWatched } from './backup/watched-destination.ts';
import { runSave, runSchedule } from './backup/write.ts';
import type { Command, Program } from '../terminal/commands.ts';
import { boolFlag, intFlag, textFlag, type Flags } from '../terminal/flags.ts';
import { WRITE_OUT } from '../terminal/output.ts';
import { note } from '../terminal/progress.ts';
import {
  KEY_FILE,
  POINT_FLAGS,
  SELECTION_FLAGS,
  SOURCE_CLUSTER,
  TITLE,
  TO_FLAGS,
  VALUES,
} from '../terminal/point-flags.ts';

const DESTINATION = '[destination]';
const SOURCE = '[source]';
const SOURCES =
  'A source is a backup destination, a snapshot file of etcd or Binnacle, or the data directory of a stopped member.';

const RUN_FLAGS = [
  ...ENCRYPTION_FLAGS,
  COMPRESSION,
  ...RETENTION_FLAGS,
  boolFlag('skip-verify', 'Do not verify the backup by restoring it into a temporary member.'),
  FORCE_BACKUP,
  textFlag(
    'status-file',
    DEFAULT_SETTINGS.statusFile,
    'Path to the file that records the result of the last run.',
  ),
];

const COMMANDS: readonly Command[] = [
  {
    name: 'save',
    parameters: DESTINATION,
    summary: 'Save a snapshot of the cluster to a directory or bucket',
    description: 'The snapshot is taken from a follower if one is available.',
    examples: [
      'binnacle backup save /var/backups/binnacle',
      "binnacle backup save 's3://backups/prod?region=eu-west-1' --encryption-key-file backup.key",
    ],
    flags: [
      ...ENCRYPTION_FLAGS,
      COMPRESSION,
      textFlag(
        'snapshot-file',
        '',
        'Import this snapshot file or data directory instead, to restore it by name. Use - for standard input.',
      ),
      intFlag(
        'snapshot-bytes',
        '0',
        'Size of the snapshot on standard input, to free space for it on a full backup volume.',
      ),
    ],
    run: (args, flags) => runSave(destinationArgument(args), flags),
  },
  {
    name: 'run',
    parameters: DESTINATION,
    summary: 'Save, verify and prune backups, and record the result (for scheduled jobs)',
    examples: ['binnacle backup run /var/backups/binnacle --keep 14 --keep-days 3'],
    flags: RUN_FLAGS,
    run: (args, flags) => runSchedule(destinationArgument(args), flags),
  },
  {
    name: 'accept',
    parameters: DESTINATION,
    summary: 'Accept a new cluster in place of the one that was backed up under its name',
    description:
      "Takes a backup as `run` does. From then on, restores select the new cluster by default, and the earlier cluster's backups expire.",
    examples: ['binnacle backup accept /var/backups/binnacle'],
    flags: RUN_FLAGS,
    run: (args, flags) => runSchedule(destinationArgument(args), flags, true),
  },
  {
    name: 'list',
    parameters: DESTINATION,
    summary: 'List backups, recoverable time ranges, and the encryption keys that they need',
    examples: ['binnacle backup list /var/backups/binnacle'],
    flags: [
      RANGES,
      textFlag(
        'since',
        '',
        'Check a large archive back to this time, such as 2026-11-21T07:00:00Z or 30d. By default, its older parts are listed as unchecked.',
      ),
      SOURCE_CLUSTER,
      KEY_FILE,
    ],
    run: atDestination(runList),
  },
  {
    name: 'changes',
    parameters: DESTINATION,
    summary: 'List when keys were created, updated and deleted, from the archive',
    examples: [
      'binnacle backup changes /var/backups/binnacle --prefix /config/ --since 2h',
      'binnacle backup changes /var/backups/binnacle --kubernetes-namespace shop --since 2026-11-21T07:00:00Z --until 2026-11-21T08:00:00Z',
    ],
    flags: CHANGES_FLAGS,
    run: atDestination(runChanges),
  },
  {
    name: 'open',
    parameters: SOURCE,
    summary: 'Serve a backup, a snapshot file or a data directory read-only, until it is stopped',
    description: `${SOURCES} The command prints the variables with which etcdctl connects. Only you can read the certificate that they name.`,
    examples: [
      'binnacle backup open snapshot.db',
      'binnacle backup open /var/backups/binnacle --time 1h',
    ],
    flags: [...POINT_FLAGS, KEY_FILE, TITLE],
    run: (args, flags) => runOpen(destinationArgument(args), flags),
  },
  {
    name: 'diff',
    parameters: `${SOURCE} ${SOURCE}`,
    summary:
      'List the keys that differ between a backup and the running cluster, or between two backups',
    description: `${SOURCES} Without a second source or a --to flag, the first is compared with the running cluster.`,
    examples: [
      'binnacle backup diff monday.db tuesday.db --prefix /config/ --values',
      'binnacle backup diff /var/backups/binnacle --time 2h --to-time 1h',
    ],
    flags: [...POINT_FLAGS, ...TO_FLAGS, ...SELECTION_FLAGS, VALUES, KEY_FILE],
    run: async (args, flags) => (await import('./backup/diff.ts')).runDiff(args, flags),
  },
  {
    name: 'download',
    parameters: SOURCE,
    summary: "Write a backup or a point in time as an unencrypted snapshot file in etcd's format",
    description: SOURCES,
    examples: ['binnacle backup download /var/backups/binnacle --time 1h --output snapshot.db'],
    flags: [
      ...POINT_FLAGS,
      KEY_FILE,
      textFlag('output', '', 'Path to the snapshot file, or - for standard output.'),
    ],
    run: (args, flags) => runDownload(destinationArgument(args), flags),
  },
  {
    name: 'verify',
    parameters: SOURCE,
    summary: 'Verify a backup by restoring it into a temporary member',
    description:
      'Without --name, the archive is also replayed from the base backup before the newest one, and compared with each later backup.',
    examples: ['binnacle backup verify /var/backups/binnacle --all'],
    flags: [
      textFlag('name', '', 'Name of the backup to verify. Defaults to the newest backup.'),
      VERIFY_ALL,
      SOURCE_CLUSTER,
      KEY_FILE,
    ],
    async run(args, flags) {
      const local = await localSourceOf(destinationArgument(args), flags, [
        'name',
        'all',
        'source-cluster',
      ]);
      await (local === undefined
        ? atDestination(runVerify)(args, flags)
        : verifyFile(local, flags));
    },
  },
  {
    name: 'prune',
    parameters: DESTINATION,
    summary: 'Delete expired backups and incomplete uploads',
    examples: ['binnacle backup prune /var/backups/binnacle --keep 10 --dry-run'],
    flags: [
      ...RETENTION_FLAGS,
      boolFlag('dry-run', 'Print what would be deleted without deleting it.'),
    ],
    run: atDestination(runPrune),
  },
  {
    name: 'export',
    parameters: SOURCE,
    summary: 'Export keys from the running cluster, a backup or a snapshot file as NDJSON',
    examples: [
      {
        caption: 'Export from the running cluster',
        line: 'binnacle backup export --prefix /config/',
      },
      {
        caption: 'Export from the newest backup',
        line: 'binnacle backup export /var/backups/binnacle --output keys.ndjson',
      },
    ],
    flags: [
      intFlag('revision', '0', 'Export the keys as of this revision. 0 means the latest revision.'),
      textFlag('prefix', '', 'Export only keys with this prefix.'),
      textFlag('output', '-', 'Path to the output file, or - for standard output.'),
      ...choiceFlags('at-revision'),
      KEY_FILE,
    ],
    run: (args, flags) => runExport(destinationArgument(args), flags),
  },
  {
    name: 'import',
    parameters: '<file>',
    summary:
      'Import keys from an export, from the JSON output of etcdctl, or from a JSON or YAML map',
    description:
      'Reads the output of `binnacle backup export` or `etcdctl get -w json`, a response of the JSON gateway, or a map of keys to values. Use - for standard input. The command checks the whole file, prints a plan, and prompts for confirmation before it writes to the running cluster.',
    examples: [
      'binnacle backup import keys.ndjson --plan',
      'binnacle backup import keys.ndjson --on-conflict overwrite',
      {
        caption: 'Copy a prefix from etcd',
        line: 'etcdctl --endpoints old-etcd:2379 get /config/ --prefix -w json | binnacle backup import - --yes binnacle',
      },
    ],
    flags: IMPORT_FLAGS,
    run: runImportCommand,
  },
];

export const BACKUP: Program = {
  name: 'binnacle backup',
  summary:
    'Create and manage verified backups of a running cluster. A destination is a directory, s3://BUCKET/PREFIX, azure://ACCOUNT/CONTAINER/PREFIX or gs://BUCKET/PREFIX',
  flags: [...CLUSTER_FLAGS, SECONDARY, WRITE_OUT],
  environmentPrefix: 'ETCDCTL_',
  commands: COMMANDS,
};

function atDestination(
  work: (settings: BackupSettings, flags: Flags) => Promise<void>,
): Command['run'] {
  return async (args, flags) => {
    const given = destinationArgument(args);
    await work(await settingsOf(given, flags, await selectedKit(flags)), flags);
  };
}

async function runList(settings: BackupSettings, flags: Flags): Promise<void> {
  using destination = await openWatched(settings.url);
  await printCatalog(destination, settings, flags);
}

async function runChanges(settings: BackupSettings, flags: Flags): Promise<void> {
  using destination = await openWatched(settings.url);
  await printChanges(destination, settings, flags);
}

async function runPrune(settings: BackupSettings, flags: Flags): Promise<void> {
  using destination = await openWatched(settings.url);
  const dryRun = flags.bool('dry-run');
  const obstacle = await whyNotDelete(destination, settings);
  if (obstacle !== undefined) throw new Error(`cannot delete backups: ${obstacle}`);
  const pruned = await prune(destination, settings, { owner: settings.owner, dryRun, note });
  const verb = dryRun ? 'would delete' : 'deleted';
  for (const { name, data } of pruned.deleted) {
    process.stdout.write(`${verb} ${name} (${sizeText(data.bytes)})\n`);
  }
  const { length } = pruned.kept.backups;
  process.stdout.write(
    `${verb} ${pruned.deleted.length} backups and ${pruned.leftovers} incomplete uploads; ${length} backups are kept\n`,
  );
  for (const line of pruned.advice) note(line);
  for (const name of pruned.shared)
    note(
      `the backups of ${name} are not pruned, because several clusters have used that name. 'binnacle backup run' prunes those of its own cluster`,
    );
  if (pruned.locked > 0) note(`${pruned.locked} expired backups are kept until their locks expire`);
}
