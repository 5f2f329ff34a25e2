// Every command of every program uses an argument or rejects it. The commands come from the
// programs' own tables.
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { ABOUT } from '../../node/src/tools/cli/about.ts';
import { maxArguments } from '../../node/src/tools/terminal/arguments.ts';
import { runProgram, type Program } from '../../node/src/tools/terminal/commands.ts';
import { parseLine } from '../../node/src/tools/terminal/flags.ts';
import { ENTRIES } from '../../node/src/tools/cli/programs.ts';
import { dispatch } from '../../node/src/tools/cli/dispatch.ts';
import { programFor } from '../../node/src/tools/cli/kubectl-plugin.ts';

const loaded = await Promise.all(ENTRIES.map(async ({ load }) => (await load?.()) ?? ABOUT));
const plugin = programFor(() => '');
const programs = [...new Set(loaded), plugin];

let printed = '';
beforeEach(() => {
  printed = '';
  vi.spyOn(process.stdout, 'on').mockReturnThis();
  vi.spyOn(process.stderr, 'write').mockImplementation((text) => {
    printed += String(text);
    return true;
  });
});
afterEach(() => {
  vi.restoreAllMocks();
  process.exitCode = undefined;
});

/** What the commands of `program` are called with, when they are replaced by recorders. */
async function calls(program: Program, argv: readonly string[]): Promise<string[][]> {
  const seen: string[][] = [];
  const commands = program.commands.map((command) => ({
    ...command,
    run: async (args: readonly string[]) => void seen.push([command.name, ...args]),
  }));
  await runProgram({ ...program, commands, defaults: async () => ({}) }, argv);
  return seen;
}

const all = programs.flatMap((program) =>
  program.commands.map((command) => ({
    title: `${program.name} ${command.name}`,
    program,
    command,
  })),
);

describe.each(all)('$title', ({ program, command }) => {
  const max = command.isPassThrough === true ? Infinity : maxArguments(command.parameters);
  const args = Array.from({ length: Math.min(max, 9) }, (_, i) => `argument-${i}`);
  const line = [...command.name.split(' '), ...args];

  test('receives its arguments, and does not run with a surplus one', async () => {
    expect(await calls(program, line)).toEqual([[command.name, ...args]]);
    if (max === Infinity) return;
    for (const surplus of [['surplus'], ['--', 'surplus']]) {
      printed = '';
      expect(await calls(program, [...line, ...surplus])).toEqual([]);
      expect(printed).toMatch(/^Error: .*: surplus\n$/);
      expect(process.exitCode).toBeGreaterThan(0);
    }
  });
});

test('a repeated list flag keeps all its values', () => {
  const lists = all
    .flatMap(({ program, command }) => [...program.flags, ...(command.flags ?? [])])
    .filter(({ name }) => name === 'endpoints' || name === 'data-dirs');
  expect(lists.length).toBeGreaterThan(0);
  for (const spec of lists) {
    const { flags } = parseLine([`--${spec.name}`, 'a', `--${spec.name}=b,c`], [spec]);
    expect(flags.list(spec.name)).toEqual(['a', 'b', 'c']);
  }
});

test.each([
  ['', 0],
  ['--', 0],
  ['N', 1],
  ['bash|zsh|fish', 1],
  ['<name or name:password>', 1],
  ['<name> <read, write or readwrite> <key> [endkey]', 4],
  ['[data-dir…]', Infinity],
])('the usage %j allows %d arguments', (parameters, max) => {
  expect(maxArguments(parameters)).toBe(max);
});

test.each([
  [['restore', 'a', '--backup', 'b'], 'use only one of NAME and --backup'],
  [['restore', '--name', 'a', '--backup', 'b'], 'use only one of --backup and --name'],
  [['restore', 'a', '--revision', '5'], 'use only one of NAME and --revision'],
  [['restore', '', '--yes'], 'NAME is empty'],
  [['restore', '--backup=', '--yes'], '--backup is empty'],
  [['backup', 'lis'], 'backup takes no arguments: lis'],
  [['backup', 'verify', 'a', '--all'], 'give one of NAME and --all'],
  [['backup', 'import', ''], '<endpoints> is empty'],
  [['rotate'], 'add --leaf-only'],
])('kubectl binnacle %j is rejected before the cluster is contacted', async (argv, message) => {
  await runProgram(plugin, argv);
  expect(printed).toContain(message);
});

test.each([
  [['restore', 'a', '--name', 'b', '--in-place'], 'use only one of NAME and --name'],
  [['restore', '--name=', '--in-place'], '--name is empty'],
  [['restore', '--in-place', '--member', 'a'], '--member has no effect with --in-place'],
  [['backup', 'export', '--name', 'a'], '--name has no effect without a destination'],
  [['backup', 'export', ''], 'the destination is empty'],
  [['backup', 'verify', 'dir', '--all', '--name', 'a'], '--name has no effect with --all'],
  [['ctl', 'watch', '-i', 'key', '--endpoints=x'], 'watch --interactive takes no arguments: key'],
  [['up', '--stop', '--detach'], '--detach has no effect with --stop'],
  [['help', 'doctor', 'surplus'], 'unknown command "doctor surplus"'],
])('binnacle %j is rejected', async ([word = '', ...argv], message) => {
  await dispatch(word, argv);
  expect(printed).toContain(message);
  expect(process.exitCode).toBeGreaterThan(0);
});
