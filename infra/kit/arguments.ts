// Command-line parsing for `npm run kit`.
import { basename, extname } from 'node:path';
import { backupSelector, rejectFlags } from '../../node/src/command-line/arguments.ts';
import { UsageError } from '../../node/src/command-line/errors.ts';
import {
  boolFlag,
  textFlag,
  type FlagSpec,
  type Flags,
} from '../../node/src/command-line/flags.ts';
import { KEY_FLAGS, TIMELINE, backupCommandsOf, givenFlags } from './backup-commands.ts';
import type { Command, Program } from '../../node/src/command-line/program.ts';
import type { Task } from './task.ts';

const TARGETS = ['local', 'kind', 'kubernetes'] as const;
export type Target = (typeof TARGETS)[number];
const ENGINES = ['pulumi', 'kubectl'] as const;

const COMMANDS = {
  up: 'Create or update the cluster to match its configuration',
  status: 'Show the status of members, certificates and backups',
  scale: 'Change the number of members',
  rotate: 'Rotate the CA, or only the leaf certificates, without downtime',
  backup: 'Take a verified backup now',
  restore: 'Restore a backup into the running cluster',
  down: 'Remove the cluster but keep its data',
};
export type CommandName = keyof typeof COMMANDS;

const EXAMPLES: Readonly<Record<CommandName, readonly string[]>> = {
  up: [
    'npm run kit -- up --target kind',
    '# Preview the changes to the cluster in your kubeconfig\nnpm run kit -- up --target kubernetes --plan',
  ],
  status: ['npm run kit -- status --target kind'],
  scale: ['npm run kit -- scale 5 --target kind'],
  rotate: [
    'npm run kit -- rotate --target kind',
    '# Reissue the certificates under the current CA\nnpm run kit -- rotate --target kind --leaf-only',
  ],
  backup: ['npm run kit -- backup --target kind'],
  restore: [
    '# Preview a restore of the latest state\nnpm run kit -- restore --target kind --plan',
    'npm run kit -- restore --target kind --time 2026-11-21T07:00:00Z',
  ],
  down: ['npm run kit -- down --target kind'],
};

const PARAMETERS: Partial<Record<string, string>> = { scale: 'N', restore: '[NAME]' };

/** Flags of commands that make changes. */
const CONFIRM_FLAGS: readonly FlagSpec[] = [
  boolFlag('plan', 'Print the plan and exit without making changes.'),
  { ...boolFlag('yes', 'Skip the confirmation prompt.'), short: 'y' },
];

const SELECTORS = ['backup', 'time', 'revision'] as const;

/** Forwarded to `binnacle restore`. */
const RESTORE_OPTIONS: readonly FlagSpec[] = [
  boolFlag(
    'allow-absent',
    'Restore without the members that are down; they rejoin when they return.',
  ),
  boolFlag('no-safety-backup', 'Do not back up the current state before a restore.'),
  boolFlag('allow-unverified', 'Also consider backups that were never verified.'),
  textFlag('from', '', 'Restore from this directory or bucket URL instead of backup.destination.'),
  textFlag(
    'source-cluster',
    '',
    'NAMESPACE/NAME of the cluster whose backups to restore. Defaults to this cluster.',
  ),
  ...KEY_FLAGS,
  textFlag(
    'on-conflict',
    '',
    'For keys that changed after the restore point: keep, overwrite or exact.',
  ),
  textFlag('expired-leases', '', 'For keys whose lease has expired: regrant, skip or detach.'),
];

const UNDO = boolFlag(
  'undo',
  'Undo the last restore of the whole cluster, by restoring its safety backup.',
);

export const LEAF_ONLY = boolFlag('leaf-only', 'Rotate the leaf certificates and keep the CA.');

export const RESTORE_FLAGS: readonly FlagSpec[] = [
  ...CONFIRM_FLAGS,
  textFlag('backup', '', 'Name of the backup to restore. Defaults to the newest verified backup.'),
  textFlag(
    'time',
    '',
    'Restore the state at this time (RFC 3339 with a zone); without an archive, the last backup before it.',
  ),
  textFlag(
    'revision',
    '',
    'Restore the state at this revision; without an archive, the last backup before it.',
  ),
  UNDO,
  TIMELINE,
  ...RESTORE_OPTIONS,
];

const FLAGS: readonly FlagSpec[] = [
  {
    ...textFlag(
      'target',
      'local',
      'Where to deploy: local (processes on this machine, from cluster.yaml), kind (a local kind cluster) or kubernetes (the cluster in your kubeconfig).',
    ),
    choices: TARGETS,
  },
  {
    ...textFlag(
      'engine',
      'pulumi',
      'Deployment tool. kubectl applies the same objects as Pulumi but keeps no state. For kind, kubectl is the default if Pulumi is not installed or not logged in.',
    ),
    choices: ENGINES,
  },
  textFlag(
    'stack',
    '',
    'Pulumi stack, configured in infra/Pulumi.STACK.yaml. Defaults to the name of the target.',
  ),
  textFlag(
    'config',
    '',
    'Path to the configuration file. Its base name is the stack name unless --stack is set.',
  ),
  textFlag(
    'base',
    '',
    'Debian base image for the image that is built for kind. Saved as build.base.',
  ),
  ...RESTORE_FLAGS,
  LEAF_ONLY,
];

/** Which backup to restore, and how. */
export interface RestoreArguments {
  readonly isPlanOnly: boolean;
  readonly isConfirmed: boolean;
  /** The `binnacle restore` flags that select a backup. */
  readonly choice: readonly string[];
  /** Other `binnacle restore` flags. */
  readonly options: readonly string[];
}

export interface Arguments extends RestoreArguments {
  readonly command: CommandName;
  readonly target: Target;
  readonly engine: (typeof ENGINES)[number];
  readonly isEngineGiven: boolean;
  /** For `up`. '' keeps build.base. */
  readonly base: string;
  readonly stack: string;
  readonly config: string | undefined;
  /** For `scale`. */
  readonly members: number;
  /** For `rotate`. */
  readonly isLeafOnly: boolean;
  /** For `backup list`, `backup changes` and `backup verify`. */
  readonly task?: Task;
}

/** @param run executes a command and returns its exit code */
export function kitProgram(run: (args: Arguments) => Promise<number>): Program {
  const commands = Object.entries(COMMANDS).map(([name, summary]): Command => ({
    name,
    summary,
    parameters: PARAMETERS[name] ?? '',
    examples: EXAMPLES[name as CommandName],
    run: async (words, flags) => {
      process.exitCode = await run(argumentsOf(name as CommandName, words, flags)); // a key of COMMANDS
    },
  }));
  const backupCommands = backupCommandsOf('npm run kit --').map(
    ({ taskOf, flags: own, ...command }): Command => ({
      ...command,
      flags: own.filter((spec) => !FLAGS.includes(spec)),
      run: async (words, flags) => {
        const task = taskOf(words, flags);
        process.exitCode = await run({ ...argumentsOf('backup', [], flags, own), task });
      },
    }),
  );
  return {
    name: 'npm run kit --',
    summary: 'Deploy and manage a cluster on this machine, in kind or on Kubernetes.',
    flags: FLAGS,
    usageExitCode: 2,
    commands: [...commands, ...backupCommands],
  };
}

/** @param own flags of `restore` that the command takes too */
function argumentsOf(
  command: CommandName,
  words: readonly string[],
  flags: Flags,
  own: readonly FlagSpec[] = [],
): Arguments {
  const target = flags.choice('target', TARGETS);
  const engine = flags.choice('engine', ENGINES);
  const config = flags.text('config') || undefined;
  if (target === 'local' && (flags.isGiven('stack') || engine !== 'pulumi'))
    throw new UsageError('--stack and --engine apply only to the kind and kubernetes targets');
  const base = flags.text('base');
  if (base !== '' && (command !== 'up' || target === 'local'))
    throw new UsageError('--base applies only to up with --target kind');
  const restore = restoreArguments(command === 'restore' ? words : [], flags);
  if (command !== 'restore' && SELECTORS.some((name) => flags.isGiven(name)))
    throw new UsageError('--backup, --time and --revision apply only to restore');
  if (command !== 'restore')
    rejectFlags(
      flags,
      [UNDO, TIMELINE, ...RESTORE_OPTIONS]
        .filter((spec) => !own.includes(spec))
        .map(({ name }) => name),
      `with ${command}`,
    );
  if (command !== 'rotate') rejectFlags(flags, [LEAF_ONLY.name], `with ${command}`);
  return {
    command,
    target,
    engine,
    config,
    ...restore,
    isEngineGiven: flags.isGiven('engine'),
    base,
    stack: flags.text('stack') || stackFor(target, config),
    isLeafOnly: flags.bool(LEAF_ONLY.name),
    members: command === 'scale' ? membersOf(words) : 0,
  };
}

/** @throws UsageError if more than one backup selector is given */
export function restoreArguments(args: readonly string[], flags: Flags): RestoreArguments {
  const selector = backupSelector(args, flags, SELECTORS);
  if (selector !== undefined && flags.bool(UNDO.name))
    throw new UsageError('use only one of --undo, NAME, --backup, --time and --revision');
  const flag = selector?.flag === 'backup' ? 'name' : selector?.flag;
  return {
    choice: [
      ...(selector === undefined ? [] : [`--${flag}`, selector.value]),
      ...givenFlags(flags, [UNDO, TIMELINE]),
    ],
    options: givenFlags(flags, RESTORE_OPTIONS),
    isPlanOnly: flags.bool('plan'),
    isConfirmed: flags.bool('yes'),
  };
}

/** Each file is its own stack: both Pulumi.staging.yaml and staging.yaml give `staging`. */
export function stackFor(target: Target, config: string | undefined): string {
  if (config === undefined) return target;
  const name = basename(config, extname(config)).replace(/^Pulumi\./, '');
  return name.replaceAll(/[^\w.-]/g, '-');
}

function membersOf(words: readonly string[]): number {
  const [given = ''] = words;
  if (words.length !== 1 || !/^\d+$/.test(given))
    throw new UsageError('scale requires the number of members, for example: scale 5');
  return Number(given);
}
