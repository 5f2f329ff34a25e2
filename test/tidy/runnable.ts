// Checks that a documented command is valid: its program accepts the subcommand and flags, and its
// files exist.
import { ABOUT } from '../../node/src/tools/cli/about.ts';
import { findCommand, type Program } from '../../node/src/tools/terminal/commands.ts';
import { boolFlag, parseLine } from '../../node/src/tools/terminal/flags.ts';
import { ENTRIES } from '../../node/src/tools/cli/programs.ts';
import { parseCommandLine } from '../../node/src/foundation/base/index.ts';
import { FLAG_SPECS } from '../../node/src/store/server-flags/flag-specs.ts';
import { IMAGE } from '../../images/options.ts';
import { RELEASING } from '../../images/release/options.ts';
import { programFor } from '../../node/src/tools/cli/kubectl-plugin.ts';
import { isTest, isThere, sources, textOf } from './tree.ts';
import { commandsIn } from './typed-commands.ts';

type Words = readonly string[];

/** `kubectl binnacle`, which is not run. */
const PLUGIN = programFor(() => '');
const scriptsOf = (path: string) =>
  (JSON.parse(textOf(path)) as { scripts: Record<string, string> }).scripts;
const scripts = { ...scriptsOf('infra/package.json'), ...scriptsOf('package.json') };
const NPM_COMMANDS = [
  'version',
  'audit',
  'ci',
  'cit',
  'install',
  'pack',
  'pkg',
  'publish',
  'start',
  'stop',
  'test',
];
/** These run the command that follows them. */
const RUNNERS = ['sudo', 'npx', 'exec'];
/** Paths that are relative to the repository root. */
const IN_CLONE = /^(\.\/)?(\.ci|docs|helm|images|infra|node|test)\/[\w./-]+$/;

/** A placeholder such as `NAME`. */
const PLACEHOLDER = /^[A-Z-]+(\.\w+)?$/;

/** @throws Error if the command is invalid */
export async function checkRunnable(typed: Words): Promise<void> {
  const given = typed.filter((word) => word !== '…');
  const words = given.slice(given.findIndex((word) => !/^\w+=/.test(word)));
  const missing = words.filter(
    (word) => IN_CLONE.test(word) && !isThere(word) && !PLACEHOLDER.test(word.split('/').at(-1)!),
  );
  if (missing.length > 0) throw new Error(`there is no ${missing.join(', ')}`);
  const [program = '', ...args] = words;
  if (RUNNERS.includes(program)) return checkRunnable(args);
  if (program === 'binnacle' || program.endsWith('/binnacle')) return checkBinnacle(args);
  if (program === 'etcdctl') return checkBinnacle(['ctl', ...args]);
  if (program === 'etcdutl') return checkBinnacle(['util', ...args]);
  if (program === 'kubectl') return checkKubectl(args);
  if (program === 'npm') return checkNpm(args);
  if (program === 'node' || program.endsWith('/node')) return checkScript(args);
  if (program === 'vitest') return checkVitest(args);
  if (program === 'helm') return checkHelm(args);
  if (program === 'pulumi') return checkPulumi(args);
}

async function checkBinnacle(argv: Words): Promise<void> {
  const [word = '', ...rest] = argv;
  if (/^(-.*)?$/.test(word)) return void parseCommandLine(argv, FLAG_SPECS, 'go');
  if (PLACEHOLDER.test(word)) return;
  if (word === 'help') return checkBinnacle(rest);
  if (word === 'kubectl') return checkProgram(PLUGIN, rest);
  const entry = ENTRIES.find(({ name }) => name === word);
  if (entry === undefined) throw new Error(`binnacle has no command ${word}`);
  const program = (await entry.load?.()) ?? ABOUT;
  checkProgram(program, program.name === `binnacle ${word}` ? rest : argv);
}

function checkProgram(program: Program, argv: Words): void {
  const { command, rest, words } = findCommand(program, argv);
  if (command?.isPassThrough === true) return;
  const isGroup = program.commands.some(({ name }) => `${name} `.startsWith(`${words.join(' ')} `));
  if (command === undefined && words.length > 0 && !isGroup)
    throw new Error(`${program.name} has no command ${words.join(' ')}`);
  parseLine(rest, [...(command?.flags ?? []), ...program.flags, boolFlag('help', '')]);
}

/** `kubectl binnacle …`, and what runs inside a pod. */
async function checkKubectl(args: Words): Promise<void> {
  const behind = args.indexOf('--');
  if (behind !== -1) return checkRunnable(args.slice(behind + 1));
  const [plugin, ...rest] = args;
  if (
    parseCommandLine(args, PLUGIN.flags, 'partial').words[0] === 'binnacle' &&
    plugin !== 'binnacle'
  )
    throw new Error('kubectl rejects flags before the name of a plugin');
  if (plugin !== 'binnacle') return;
  // The plugin consumes its own flags and passes the rest to the pod.
  const { words } = parseCommandLine(rest, PLUGIN.flags, 'partial');
  if (['ctl', 'doctor'].includes(words[0] ?? '')) return checkBinnacle(words);
  checkProgram(PLUGIN, rest);
}

async function checkNpm(args: Words): Promise<void> {
  const [word = '', ...rest] = args.filter((arg) => !/^--?(silent|s)$/.test(arg));
  const name = word === 'run' ? rest[0] : word;
  if (word !== 'run' && !NPM_COMMANDS.includes(word)) throw new Error(`npm has no ${word}`);
  if (name === undefined) return;
  const script = scripts[name];
  if (script === undefined) {
    if (word === 'run') throw new Error(`there is no script ${name}`);
    return;
  }
  const behind = args.includes('--') ? args.slice(args.indexOf('--') + 1) : [];
  const ofImages = [IMAGE, RELEASING].find((one) => one.name === name);
  if (ofImages !== undefined) return void parseLine(behind, ofImages.flags);
  await checkRunnable([...commandsIn(script).at(-1)!, ...behind]);
}

/** For `node FILE --flags`, each flag must appear in the file's directory. */
function checkScript(args: Words): void {
  const at = args.findIndex((arg) => arg.endsWith('.ts') && !arg.endsWith('/as-installed.ts'));
  if (at === -1) return;
  const directory = args[at]!.replace(/[^/]*$/, '');
  const text = sources.filter((path) => path.startsWith(directory) && !isTest(path)).map(textOf);
  for (const [, flag = ''] of args.slice(at + 1).map((arg) => /^--([\w-]+)/.exec(arg) ?? [])) {
    const declared = new RegExp(`--${flag}\\b|['"]?\\b${flag}['"]?: (\\{|[a-z]+\\b)`);
    if (!text.some((one) => declared.test(one))) throw new Error(`${directory} reads no --${flag}`);
  }
}

function checkVitest(args: Words): void {
  const project = args[args.indexOf('--project') + 1]?.replace('!', '');
  if (args.includes('--project') && !textOf('vitest.config.ts').includes(`\n  ${project}: {`))
    throw new Error(`vitest has no project ${project}`);
}

interface Schema {
  readonly properties?: Readonly<Record<string, Schema>>;
}
const VALUES = JSON.parse(textOf('helm/binnacle/values.schema.json')) as Schema;
const OF_STACKS = ['namespace', 'context', 'build', 'registry'];

/** Of `a=1,b.c=2`, as `--set` takes them. */
function checkHelm(args: Words): void {
  if (args.includes('BITNAMI_CHART')) return; // that chart has its own keys
  args.forEach((arg, i) => {
    if (/^--set(-string|-json)?$/.test(arg))
      for (const [, key = ''] of (args[i + 1] ?? '').matchAll(/(?:^|,)([\w.]+)=/g)) checkKey(key);
  });
}

function checkPulumi(args: Words): void {
  if (args[0] !== 'config' || args[1] !== 'set') return;
  const [key = ''] = args.slice(2).filter((arg) => !arg.startsWith('-'));
  if (key !== '' && !key.includes(':') && !OF_STACKS.includes(key.split('.')[0]!)) checkKey(key);
}

function checkKey(key: string): void {
  let schema: Schema | undefined = VALUES;
  for (const part of key.replaceAll(/\[\d+\]/g, '').split('.')) {
    if (schema.properties === undefined) return; // labels and the like have keys of the user's
    schema = schema.properties[part];
    if (schema === undefined) throw new Error(`the configuration has no key ${key}`);
  }
}
