// `binnacle help`, `binnacle version` and `binnacle completion`.
import { exactly, runProgram, type Command, type Program } from '../terminal/commands.ts';
import { UsageError } from '../terminal/errors.ts';
import { exampleLines, section, wrap } from '../terminal/help.ts';
import { hasEtcdName, startedAs } from '../../foundation/platform/process/identity.ts';
import { SHELLS, completionScript } from './completion/scripts.ts';
import { completionTables } from './completion/tables.ts';
import { ENTRIES, commandSections, type Entry } from './programs.ts';
import { versionText } from './version.ts';

export const ABOUT: Program = {
  name: 'binnacle',
  summary: '',
  flags: [],
  commands: [
    {
      name: 'version',
      summary: 'Print the Binnacle version and the etcd version that it implements',
      examples: ['binnacle version'],
      run: async () => {
        process.stdout.write(versionText());
      },
    },
    {
      name: 'completion',
      parameters: SHELLS.join('|'),
      summary: 'Print a shell completion script for bash, zsh or fish',
      examples: [
        // In the bash 3.2 of macOS, `source <(…)` reads nothing.
        { caption: 'In bash', line: 'eval "$(binnacle completion bash)"' },
        { caption: 'In zsh', line: 'eval "$(binnacle completion zsh)"' },
        { caption: 'In fish', line: 'binnacle completion fish | source' },
      ],
      run: printCompletion,
    },
  ],
};

async function printCompletion(args: readonly string[]): Promise<void> {
  const [given] = exactly(args, 'completion', SHELLS.join('|'));
  const shell = SHELLS.find((one) => one === given);
  if (shell === undefined)
    throw new UsageError(`unsupported shell ${given}: use one of ${SHELLS.join(', ')}`);
  const name = hasEtcdName() ? startedAs() : ABOUT.name;
  process.stdout.write(completionScript(shell, await completionTables(ABOUT), name));
}

/** Prints any failure and sets the exit code. */
export async function runEntry(entry: Entry, argv: readonly string[]): Promise<void> {
  const program = await programOf(entry);
  await runProgram(program, hasOwnName(entry, program) ? argv : [entry.name, ...argv]);
}

/** @param topic the words of a command, such as `ctl get`; empty for the overview */
export async function runHelp([word, ...topic]: readonly string[]): Promise<void> {
  const entry = ENTRIES.find(({ name }) => name === word);
  if (entry === undefined || (word === 'help' && topic.length === 0))
    return void process.stdout.write(await overview());
  const program = await programOf(entry);
  const isPassThrough = program.commands.some(
    (one) => one.name === word && one.isPassThrough === true,
  );
  if (isPassThrough) return runEntry(entry, ['help', ...topic]);
  await runProgram(program, [
    'help',
    ...(hasOwnName(entry, program) ? [] : [entry.name]),
    ...topic,
  ]);
}

/** The commands of a top-level entry, and the program that defines them. */
export async function commandsOf(
  entry: Entry,
): Promise<{ program: Program; commands: readonly Command[] }> {
  const program = await programOf(entry);
  if (hasOwnName(entry, program)) return { program, commands: program.commands };
  const commands = program.commands.filter(({ name }) => name.split(' ')[0] === entry.name);
  const delegate = await commands[0]?.delegate?.();
  return { program: delegate ?? program, commands: delegate?.commands ?? commands };
}

/** The output of `binnacle help`, which lists every command and subcommand. */
async function overview(): Promise<string> {
  const subcommands = await Promise.all(
    ENTRIES.map(async (entry) => {
      const { program, commands } = await commandsOf(entry);
      const prefix = program.name === 'binnacle' ? '' : `${entry.name} `;
      const rows = commands.map(({ name, summary }) => [prefix + name, summary] as const);
      return [entry.name, rows.filter(([name]) => name !== entry.name)] as const;
    }),
  );
  const examples = [
    { caption: 'Show the flags and examples of a command', line: 'binnacle help ctl get' },
    { caption: 'Show the server flags', line: 'binnacle --help' },
  ];
  return [
    section('Usage', ['  binnacle COMMAND [arguments] [flags]', '  binnacle [flags]']),
    section(
      'Description',
      wrap(
        'Binnacle is an etcd-compatible distributed key-value store. Without a command, it starts a member.',
        2,
      ),
    ),
    commandSections(new Map(subcommands)),
    section('Examples', exampleLines(examples)),
  ]
    .join('')
    .slice(0, -1);
}

const programOf = async ({ load }: Entry): Promise<Program> => (await load?.()) ?? ABOUT;

/** Whether the entry names a whole program rather than one of its commands. */
const hasOwnName = ({ name }: Entry, program: Program): boolean =>
  program.name === `binnacle ${name}`;
