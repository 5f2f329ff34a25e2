// The commands that read a backup destination, which `kubectl binnacle` passes on to
// `binnacle backup`.
import { backupSelector } from '../terminal/arguments.ts';
import { UsageError } from '../terminal/errors.ts';
import { type FlagSpec, type Flags } from '../terminal/flags.ts';
import {
  PERIOD_FLAGS,
  RANGES,
  SECONDARY as JOB_SECONDARY,
  VERIFY_ALL,
  describedAs,
} from '../terminal/job-flags.ts';
import { SELECTION_FLAGS, TIMELINE } from '../terminal/point-flags.ts';
import { WRITE_OUT } from '../terminal/output.ts';
import type { Command } from '../terminal/program.ts';
import type { Task } from './task.ts';

interface BackupCommand extends Omit<Command, 'run'> {
  readonly flags: readonly FlagSpec[];
  /** @throws UsageError */
  readonly taskOf: (args: readonly string[], flags: Flags) => Task;
}

/** The plugin selects the CronJob itself. */
export const SECONDARY = describedAs(
  JOB_SECONDARY,
  'Use backup.secondary instead of backup.destination.',
);

const CHANGES_FLAGS: readonly FlagSpec[] = [
  ...SELECTION_FLAGS,
  ...PERIOD_FLAGS,
  TIMELINE,
  WRITE_OUT,
];

const LIST_FLAGS: readonly FlagSpec[] = [RANGES, SECONDARY, WRITE_OUT];

export const BACKUP_COMMANDS: readonly BackupCommand[] = [
  {
    name: 'backup list',
    summary: 'List backups and recoverable time ranges',
    examples: ['kubectl binnacle backup list'],
    flags: LIST_FLAGS,
    taskOf: (_, flags) => readOnlyTask('list', givenFlags(flags, LIST_FLAGS)),
  },
  {
    name: 'backup changes',
    summary: 'List when keys were created, updated and deleted, from the archive',
    examples: ['kubectl binnacle backup changes --prefix /config/ --since 2h'],
    flags: CHANGES_FLAGS,
    taskOf: (_, flags) => readOnlyTask('changes', givenFlags(flags, CHANGES_FLAGS)),
  },
  {
    name: 'backup verify',
    parameters: '[NAME]',
    summary: 'Verify a backup by restoring it into a temporary member',
    description: 'Without NAME, it verifies the newest backup and replays the archive.',
    examples: ['kubectl binnacle backup verify'],
    flags: [VERIFY_ALL, SECONDARY],
    taskOf: verifyTask,
  },
  {
    name: 'backup accept',
    summary: 'Accept a new cluster in place of the one that was backed up under its name',
    examples: ['kubectl binnacle backup accept'],
    flags: [SECONDARY],
    taskOf: (_, flags) => ({
      title: 'accept',
      args: ['backup', 'accept', ...givenFlags(flags, [SECONDARY])],
    }),
  },
];

/** The flags of `specs` that are on the command line, to be passed on. */
export function givenFlags(flags: Flags, specs: readonly FlagSpec[]): string[] {
  return specs.flatMap(({ name, kind, isRepeatable = false }) => {
    if (!flags.isGiven(name)) return [];
    if (kind === 'bool') return flags.bool(name) ? [`--${name}`] : [];
    return (isRepeatable ? flags.all(name) : [flags.text(name)]).map(
      (value) => `--${name}=${value}`,
    );
  });
}

function readOnlyTask(command: string, flags: readonly string[]): Task {
  return { title: command, args: ['backup', command, ...flags], isReadOnly: true };
}

function verifyTask(args: readonly string[], flags: Flags): Task {
  const name = backupSelector(args, flags, ['name'])?.value;
  if (name !== undefined && flags.bool('all'))
    throw new UsageError('give one of NAME and --all, not both');
  const which = name !== undefined ? [`--name=${name}`] : flags.bool('all') ? ['--all'] : [];
  return {
    title: 'verify',
    args: ['backup', 'verify', ...which, ...givenFlags(flags, [SECONDARY])],
  };
}
