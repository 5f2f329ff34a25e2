// The `kubectl binnacle` commands that run as Jobs, because they need the backup destination or the
// reconciler's permissions.
import { existsSync } from 'node:fs';
import { rejectFlags } from '../terminal/arguments.ts';
import { KEY_FILE } from '../terminal/point-flags.ts';
import { importFile } from './open-commands.ts';
import { exactly } from '../terminal/commands.ts';
import { UsageError } from '../terminal/errors.ts';
import { textFlag, type FlagSpec, type Flags } from '../terminal/flags.ts';
import { FORCE_BACKUP, describedAs } from '../terminal/job-flags.ts';
import { CACERT, CERT, KEY, USER } from '../terminal/login.ts';
import { LEAF_ONLY, RESTORE_FLAGS, restoreArguments } from './change-flags.ts';
import { BACKUP_COMMANDS, SECONDARY, givenFlags } from './backup-commands.ts';
import { makeBackupOf, restoreOf, runTask, type Target } from './cluster-operations.ts';
import { rejectUrlCredentials } from './job-secret.ts';
import { salvageCommand } from './salvage.ts';
import type { Screen } from './screen.ts';
import type { Command } from '../terminal/program.ts';
import type { Task } from './task.ts';

const RUN_FLAGS = [FORCE_BACKUP, SECONDARY];
const SOURCE_NAME = textFlag('source-name', 'imported', 'Name of the source in `backup list`.');
const SOURCE_FLAGS: readonly FlagSpec[] = [
  describedAs(CACERT, "Path in the backup pod to the source's CA certificate."),
  describedAs(CERT, 'Path in the backup pod to the client certificate.'),
  describedAs(KEY, 'Path in the backup pod to the client TLS key file.'),
];
const SOURCE_USER = describedAs(
  USER,
  'NAME:PASSWORD for the source. Passed to the Job in a temporary Secret, which requires permission to create and delete Secrets.',
);

export function jobCommands(find: () => Promise<Target>, screen: Screen): Command[] {
  /** Validates the command line before contacting the cluster. */
  const asJob =
    (taskOf: (args: readonly string[], flags: Flags) => Task): Command['run'] =>
    async (args, flags) => {
      const task = taskOf(args, flags);
      await runTask(await find(), task, screen);
    };
  return [
    {
      name: 'backup',
      summary: 'Take a verified backup now',
      examples: ['kubectl binnacle backup -n db'],
      flags: RUN_FLAGS,
      run: async (_, flags) => {
        process.exitCode = await makeBackupOf(await find(), screen, givenFlags(flags, RUN_FLAGS));
      },
    },
    ...BACKUP_COMMANDS.map(({ taskOf, ...command }) => ({
      ...command,
      run: asJob(taskOf),
    })),
    importCommand(find, asJob(importTask)),
    {
      name: 'restore',
      parameters: '[NAME]',
      summary: 'Restore the latest state, a point in time or selected keys',
      description: 'Prints a plan and prompts for confirmation before it changes anything.',
      examples: [
        {
          caption: 'Preview a restore of the latest state',
          line: 'kubectl binnacle restore -n db --plan',
        },
        {
          caption: 'Undo the last restore',
          line: 'kubectl binnacle restore -n db --undo',
        },
        {
          caption: 'Restore one prefix as it was at a point in time',
          line: 'kubectl binnacle restore -n db --prefix /app/ --time 2026-11-21T07:00:00Z',
        },
      ],
      flags: RESTORE_FLAGS,
      run: async (args, flags) => {
        const restore = restoreArguments(args, flags);
        process.exitCode = await restoreOf(await find(), restore, screen);
      },
    },
    salvageCommand(find, screen),
    {
      name: 'rotate',
      summary: 'Reissue the server, peer and client certificates with new keys',
      description:
        'Requires --leaf-only. To rotate the CA, increment tls.caGeneration. After a leak, also set tls.oldCaIdleMinutes to 0.',
      examples: ['kubectl binnacle rotate --leaf-only -n db'],
      flags: [LEAF_ONLY],
      run: asJob(rotateTask),
    },
  ];
}

function importCommand(find: () => Promise<Target>, fromEndpoints: Command['run']): Command {
  return {
    name: 'backup import',
    parameters: '<source>',
    summary: "Save a snapshot of another etcd cluster to this cluster's backups",
    description:
      'The source is its client URLs, or a snapshot file or data directory on this machine.',
    examples: [
      'kubectl binnacle backup import http://old-etcd:2379 -n db',
      'kubectl binnacle backup import snapshot.db -n db',
    ],
    flags: [SOURCE_NAME, ...SOURCE_FLAGS, SOURCE_USER, SECONDARY, KEY_FILE],
    async run(args, flags) {
      const [path = ''] = args;
      const isFile = existsSync(path);
      const others = isFile ? [SOURCE_NAME, ...SOURCE_FLAGS, SOURCE_USER] : [KEY_FILE];
      const names = others.map(({ name }) => name);
      rejectFlags(flags, names, isFile ? 'with a file' : 'with endpoints');
      await (isFile ? importFile(await find(), path, flags) : fromEndpoints(args, flags));
    },
  };
}

function importTask(args: readonly string[], flags: Flags): Task {
  const [endpoints = ''] = exactly(args, 'backup import', '<endpoints>');
  if (!/\w/.test(endpoints))
    throw new UsageError('<endpoints> is empty; specify client URLs, such as http://old-etcd:2379');
  for (const url of endpoints.split(','))
    rejectUrlCredentials(url.trim(), '<endpoints>', 'pass them with --user');
  const user = flags.text(SOURCE_USER.name);
  const hasPassword = user.includes(':');
  const forwarded = [...SOURCE_FLAGS, ...(hasPassword ? [] : [SOURCE_USER]), SECONDARY];
  const source = [`--endpoints=${endpoints}`, `--cluster-name=${flags.text(SOURCE_NAME.name)}`];
  return {
    title: 'import',
    args: ['backup', 'save', ...source, ...givenFlags(flags, forwarded)],
    secrets: hasPassword ? { ETCDCTL_USER: user } : undefined,
  };
}

function rotateTask(_: readonly string[], flags: Flags): Task {
  if (!flags.bool(LEAF_ONLY.name))
    throw new UsageError(
      'add --leaf-only to reissue the certificates under the current CA. To rotate the CA, increment tls.caGeneration. After a leak, also set tls.oldCaIdleMinutes to 0',
    );
  return { title: 'rotate', cronJob: 'reconcile', args: ['reconcile', '--reissue'] };
}
