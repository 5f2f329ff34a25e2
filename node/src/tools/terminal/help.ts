// Renders help from the command tables: usage, description, examples and flags.
import { boolFlag, type FlagSpec } from './flags.ts';
import type { Command, Example, Program } from './program.ts';

const WIDTH = 100;
const GROUP_EXAMPLES = 3;

export const HELP: FlagSpec = { ...boolFlag('help', 'Print help and exit.'), short: 'h' };

/** Help for a program, or for a group of its commands such as `member`. */
export function programHelp(program: Program, commands: readonly Command[]): string {
  const examples = commands.flatMap((command) => command.examples?.[0] ?? []);
  const rows = commands.map((command) => [command.name, command.summary] as const);
  return [
    section('Usage', [`  ${program.name} COMMAND [arguments] [flags]`]),
    section('Description', wrap(program.summary, 2)),
    section('Commands', columns(rows)),
    section('Examples', exampleLines(examples.slice(0, GROUP_EXAMPLES))),
    section('Flags', flagLines([...program.flags, HELP])),
    environmentSection(program),
  ]
    .join('')
    .slice(0, -1);
}

export function commandHelp(program: Program, command: Command): string {
  const { summary, description, examples = [], flags = [] } = command;
  const details = description === undefined ? '' : `\n\n${description}`;
  return [
    section('Usage', [`  ${usageOf(program, command)}`]),
    section('Description', wrap(`${summary}.${details}`, 2)),
    section('Examples', exampleLines(examples)),
    section('Flags', flagLines(flags)),
    section('Global flags', flagLines([...program.flags, HELP])),
    environmentSection(program),
  ]
    .join('')
    .slice(0, -1);
}

export function usageOf(program: Program, { name, parameters = '' }: Command): string {
  return [program.name, name, parameters, '[flags]'].filter((part) => part !== '').join(' ');
}

export function typeOf({ kind, type, isList, isRepeatable }: FlagSpec): string {
  if (kind === 'bool') return 'bool';
  if (isList === true) return 'list';
  return `${type ?? 'string'}${isRepeatable === true ? ', repeatable' : ''}`;
}

/** For example `ETCDCTL_COMMAND_TIMEOUT`. */
export function variableOf(prefix: string, { name }: FlagSpec): string {
  return `${prefix}${name.toUpperCase().replaceAll('-', '_')}`;
}

/** Undefined if the program reads no flags from the environment. */
export function environmentNote({ environmentPrefix, flags: [flag] }: Program): string | undefined {
  if (environmentPrefix === undefined || flag === undefined) return undefined;
  return `Global flags can also be set in the environment, for example --${flag.name} as ${variableOf(environmentPrefix, flag)}.`;
}

function environmentSection(program: Program): string {
  const note = environmentNote(program);
  return section('Environment', note === undefined ? [] : wrap(note, 2));
}

/**
 * As in etcd's help, a flag that takes a value is followed by its default in quotes.
 * test/compat/cli.mjs reads the defaults from this form.
 */
function flagLines(specs: readonly FlagSpec[]): string[] {
  return specs
    .filter(({ isHidden }) => isHidden !== true)
    .flatMap((spec) => {
      const { name, short, kind, fallback, usage } = spec;
      const letter = short === undefined ? '    ' : `-${short}, `;
      const value =
        kind === 'bool' ? `(bool, default ${fallback})` : `'${fallback}' (${typeOf(spec)})`;
      return [`  ${letter}--${name} ${value}`, ...wrap(usage, 10)];
    });
}

export function exampleLines(examples: readonly Example[]): string[] {
  const texts = examples.map((example) =>
    typeof example === 'string'
      ? example
      : `${example.caption}:\n${example.line.replaceAll(/^/gm, '  ')}`,
  );
  const separator = texts.some((text) => text.includes('\n')) ? '\n\n' : '\n';
  const lines = texts.length === 0 ? [] : texts.join(separator).split('\n');
  return lines.map((line) => `  ${line}`.trimEnd());
}

/** A titled block followed by an empty line; '' if there are no lines. */
export function section(title: string, lines: readonly string[]): string {
  return lines.length === 0 ? '' : `${title}:\n${lines.join('\n')}\n\n`;
}

/** Aligns names and their descriptions. */
export function columns(rows: readonly (readonly [name: string, text: string])[]): string[] {
  const indent = Math.max(...rows.map(([name]) => name.length)) + 4;
  return rows.flatMap(([name, text]) => {
    const [first = '', ...rest] = wrap(text, indent);
    return [`  ${name}`.padEnd(indent) + first.trimStart(), ...rest];
  });
}

/** Never breaks before a flag name, because that line would read as the flag's definition. */
export function wrap(text: string, indent: number): string[] {
  return text.split('\n').flatMap((paragraph) => {
    const lines: string[] = [];
    for (const word of paragraph.split(/ (?!-)/)) {
      const last = lines.at(-1);
      if (last === undefined || last.length + word.length >= WIDTH)
        lines.push((' '.repeat(indent) + word).trimEnd());
      else lines[lines.length - 1] = `${last} ${word}`;
    }
    return lines;
  });
}
