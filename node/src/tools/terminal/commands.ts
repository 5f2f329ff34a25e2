// Dispatches a command line to a subcommand: finds the command, parses its flags, and runs it or
// prints help.
import { nearest } from '../../foundation/base/index.ts';
import { hasEtcdName } from '../../foundation/platform/process/identity.ts';
import { requireText } from '../../foundation/platform/process/invocation.ts';
import { raiseAtExit } from '../../foundation/platform/process/signals.ts';
import { rejectSurplus, withoutHarmlessSurplus } from './arguments.ts';
import { EXIT_ERROR, UsageError, reportFailure } from './errors.ts';
import { Flags, parseLine, type FlagSpec } from './flags.ts';
import { HELP, commandHelp, programHelp, variableOf } from './help.ts';
import type { Command, Example, Program } from './program.ts';

export type { Command, Example, Program };

/** The same program, with `name` in its help and errors. */
export function renamed(program: Program, name: string): Program {
  const rename = (example: Example): Example =>
    typeof example === 'string'
      ? example.replaceAll(program.name, name)
      : { ...example, line: example.line.replaceAll(program.name, name) };
  const commands = program.commands.map((command) => ({
    ...command,
    examples: (command.examples ?? []).map(rename),
  }));
  return { ...program, name, commands };
}

/** Prints any failure and sets the exit code. */
export async function runProgram(program: Program, argv: readonly string[]): Promise<void> {
  let survivesClosedOutput = false;
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (survivesClosedOutput) return;
    // Exit quietly when a reader such as `head` closes the pipe.
    if (error.code !== 'EPIPE') reportFailure(error);
    else if (hasEtcdName()) raiseAtExit('SIGPIPE');
    process.exit();
  });
  warnOfUnknownVariables(program);
  try {
    const { command, rest, words } = findCommand(program, argv);
    survivesClosedOutput = command?.survivesClosedOutput === true;
    if (command === undefined) {
      printHelpFor(program, rest, words);
      return;
    }
    if (command.takesBytes !== true) requireText(rest);
    if (command.isPassThrough === true) {
      await command.run(rest, new Flags(new Map()));
      return;
    }
    const specs = [...(command.flags ?? []), ...program.flags, HELP];
    const line = parseLine(rest, specs, (spec) => fromEnvironment(program, spec));
    if (line.flags.bool('help')) {
      process.stdout.write(commandHelp(program, command));
      return;
    }
    requireText(specs.map(({ name }) => line.flags.text(name)));
    const args = hasEtcdName() ? withoutHarmlessSurplus(line.words, command) : line.words;
    rejectSurplus(args, command.name, command.parameters);
    const flags = line.flags.withDefaults((await program.defaults?.(line.flags)) ?? {});
    await command.run(args, flags, line.afterDashes);
  } catch (error) {
    reportFailure(error, program.usageExitCode);
  }
}

/**
 * Finds the command with the longest matching name. `rest` is the command line without that name.
 */
export function findCommand(
  program: Program,
  argv: readonly string[],
): { command: Command | undefined; rest: string[]; words: string[] } {
  const all = flagsOfAll(program);
  const words: string[] = [];
  const rest: string[] = [];
  let command: Command | undefined;
  for (let i = 0; i < argv.length; i++) {
    const argument = argv[i] ?? '';
    if (command !== undefined && argument === '--') {
      rest.push(...argv.slice(i));
      break;
    }
    if (command === undefined && argument === '' && hasEtcdName()) continue;
    if (argument.startsWith('-')) {
      rest.push(argument);
      const spec = all.find((one) =>
        [`--${one.name}`, `-${one.short}`, `-${one.alias}`].includes(argument),
      );
      if (spec?.kind === 'text' && i + 1 < argv.length) rest.push(argv[++i] ?? '');
      continue;
    }
    // After `backup`, only the exact word `list` is a subcommand: anything else is an argument.
    const word = command === undefined ? expandPrefix(program, words, argument) : argument;
    const found = program.commands.find((one) => one.name === [...words, word].join(' '));
    if (command !== undefined && found === undefined) {
      rest.push(...argv.slice(i));
      break;
    }
    words.push(word);
    command = found;
  }
  return { command, rest, words };
}

/** Expands an unambiguous prefix of a command word (cobra: EnablePrefixMatching). */
function expandPrefix(program: Program, before: readonly string[], word: string): string {
  const names = program.commands.map((command) => command.name.split(' '));
  const next = names
    .filter((name) => before.every((one, i) => one === name[i]))
    .flatMap((name) => name[before.length] ?? []);
  if (word === '' || next.includes(word)) return word;
  const meant = new Set(next.filter((one) => one.startsWith(word)));
  return meant.size === 1 ? [...meant].join() : word;
}

/** @throws UsageError for an unknown flag, whose value may have been mistaken for the command */
function printHelpFor(program: Program, flags: readonly string[], words: readonly string[]): void {
  parseLine(flags, [...flagsOfAll(program), HELP]);
  const asked =
    hasEtcdName() ||
    words.length === 0 ||
    words[0] === 'help' ||
    flags.some((one) => /^--?h(elp)?$/.test(one));
  const topic = words.filter((word) => word !== 'help' && !(word === 'options' && hasEtcdName()));
  const name = topic.join(' ');
  const exact = program.commands.find((command) => command.name === name);
  const listed = program.commands.filter((one) => name === '' || one.name.startsWith(`${name} `));
  if (exact !== undefined) process.stdout.write(commandHelp(program, exact));
  else if (listed.length === 0) throw unknownCommand(program, topic);
  else if (asked) process.stdout.write(programHelp(program, listed));
  else {
    process.stderr.write(programHelp(program, listed));
    process.exitCode = EXIT_ERROR;
  }
}

/**
 * Reports the words up to the first that matches no command. Later words are presumably arguments.
 */
function unknownCommand({ name, commands }: Program, words: readonly string[]): Error {
  const last = words.findIndex((_, i) => {
    const beginning = `${words.slice(0, i + 1).join(' ')} `;
    return !commands.some((command) => `${command.name} `.startsWith(beginning));
  });
  const unknown = words.slice(0, last + 1).join(' ');
  const names = commands.map((command) =>
    command.name
      .split(' ')
      .slice(0, last + 1)
      .join(' '),
  );
  const meant = nearest(unknown, names);
  const hint =
    meant === undefined
      ? 'run with --help to list the commands'
      : `did you mean ${JSON.stringify(meant)}?`;
  return new Error(
    `unknown command ${JSON.stringify(unknown)} for ${JSON.stringify(name)}; ${hint}`,
  );
}

function flagsOfAll(program: Program): FlagSpec[] {
  return [...program.flags, ...program.commands.flatMap((command) => command.flags ?? [])];
}

function fromEnvironment(program: Program, spec: FlagSpec): string | undefined {
  if (program.environmentPrefix === undefined || !program.flags.includes(spec)) return undefined;
  return process.env[variableOf(program.environmentPrefix, spec)] || undefined;
}

/** Otherwise a misspelled variable would be silently ignored. */
function warnOfUnknownVariables({
  environmentPrefix: prefix,
  formerVariables,
  flags,
}: Program): void {
  if (prefix === undefined || formerVariables === undefined) return;
  const known = new Set([...formerVariables, ...flags.map((spec) => variableOf(prefix, spec))]);
  for (const name of Object.keys(process.env))
    if (name.startsWith(prefix) && !known.has(name))
      process.stderr.write(`Warning: ignoring unrecognized environment variable ${name}\n`);
}

/** @throws UsageError unless there are as many arguments as `names` has */
export function exactly(args: readonly string[], command: string, ...names: string[]): string[] {
  if (args.length === names.length) return [...args];
  if (names.length === 0) throw new UsageError(`${command} takes no arguments: ${args.join(' ')}`);
  const count = names.length === 1 ? 'one argument' : `${names.length} arguments`;
  throw new UsageError(`${command} needs ${count}: ${names.join(' ')}`);
}
