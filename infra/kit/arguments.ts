// Command-line parsing for `npm run kit`.
import { basename, extname } from 'node:path';
import { rejectFlags } from '../../node/src/terminal/arguments.ts';
import { UsageError } from '../../node/src/terminal/errors.ts';
import { textFlag, type FlagSpec, type Flags } from '../../node/src/terminal/flags.ts';
import { SECONDARY, TIMELINE, backupCommandsOf } from '../../node/src/kubectl/backup-commands.ts';
import type { Command, Example, Program } from '../../node/src/terminal/program.ts';
import type { Task } from '../../node/src/kubectl/task.ts';
import {
  LEAF_ONLY,
  RESTORE_FLAGS,
  RESTORE_OPTIONS,
  SELECTORS,
  UNDO,
  restoreArguments,
  type RestoreArguments,
} from '../../node/src/kubectl/change-flags.ts';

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

const EXAMPLES: Readonly<Record<CommandName, readonly Example[]>> = {
  up: [
    'npm run kit -- up --target kind',
    {
      caption: 'Preview the changes to the cluster in your kubeconfig',
      line: 'npm run kit -- up --target kubernetes --plan',
    },
  ],
  status: ['npm run kit -- status --target kind'],
  scale: ['npm run kit -- scale 5 --target kind'],
  rotate: [
    'npm run kit -- rotate --target kind',
    {
      caption: 'Reissue the certificates under the current CA',
      line: 'npm run kit -- rotate --target kind --leaf-only',
    },
  ],
  backup: ['npm run kit -- backup --target kind'],
  restore: [
    {
      caption: 'Preview a restore of the latest state',
      line: 'npm run kit -- restore --target kind --plan',
    },
    'npm run kit -- restore --target kind --time 2026-11-21T07:00:00Z',
  ],
  down: ['npm run kit -- down --target kind'],
};

const PARAMETERS: Partial<Record<string, string>> = { scale: 'N', restore: '[NAME]' };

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
      const own = name === 'backup' ? [SECONDARY] : [];
      // A key of COMMANDS.
      process.exitCode = await run(argumentsOf(name as CommandName, words, flags, own));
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

/** The commands and flags, for the reference page. */
export const KIT_REFERENCE = kitProgram(() =>
  Promise.reject(new Error('the reference does not run commands')),
);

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
