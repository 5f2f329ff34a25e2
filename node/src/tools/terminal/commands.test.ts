import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { renamed, runProgram, type Program } from './commands.ts';
import { textFlag } from './flags.ts';

const ran: string[] = [];
const NAMES = ['get', 'lease grant', 'lease list', 'lock', 'lock list', 'compaction'];
const PROGRAM: Program = {
  name: 'tool',
  summary: '',
  flags: [textFlag('endpoints', '', '')],
  commands: NAMES.map((name) => ({
    name,
    parameters: '[argument]',
    summary: '',
    run: async (args) => void ran.push([name, ...args].join('|')),
  })),
};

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
  ran.length = 0;
});

test.each([
  [['get', 'a'], 'get|a'],
  [['compact', '7'], 'compaction|7'],
  [['le', 'g', '60'], 'lease grant|60'],
  [['lock', 'l'], 'lock|l'],
  [['lock', 'list'], 'lock list'],
  [['lock', '--endpoints', 'list', 'list', 'a'], 'lock list|a'],
  [['lock', '--', 'list'], 'lock|list'],
])('%j resolves to %s', async (argv, wanted) => {
  await runProgram(PROGRAM, argv);
  expect(ran).toEqual([wanted]);
});

test.each([
  ['l', 'list'],
  ['lease', 'x'],
  ['', 'a'],
])('%j %j resolves to no command', async (...argv) => {
  await runProgram(PROGRAM, argv);
  expect([ran, process.exitCode]).toEqual([[], 1]);
});

test.each([
  [['gett', 'a', 'b'], 'unknown command "gett" for "tool"; did you mean "get"?', 1],
  [['sail'], 'unknown command "sail" for "tool"; run with --help to list the commands', 1],
  [
    ['lease', 'garnt', '60'],
    'unknown command "lease garnt" for "tool"; did you mean "lease grant"?',
    1,
  ],
  [['lease', 'grab', '60'], 'unknown command "lease grab"', 1],
  [['get', 'a', 'b c'], 'too many arguments for "get [argument]": "b c"', 128],
  [['help', 'gett'], 'unknown command "gett"', 1],
  [['--endpoint', 'h', 'get'], 'unknown flag: --endpoint; did you mean --endpoints?', 128],
  [['--endpoint=host:2379'], 'unknown flag: --endpoint', 128],
  [['--endpoints'], 'flag needs an argument: --endpoints', 128],
])('%j is rejected with a one-line error: %s', async (argv, reason, exitCode) => {
  await runProgram(PROGRAM, argv);
  expect([ran, process.exitCode]).toEqual([[], exitCode]);
  expect(printed).toContain(`Error: ${reason}`);
  expect(printed.trimEnd()).not.toContain('\n');
});

test('a renamed program has its name in the examples', () => {
  const examples = ['tool get a', { caption: 'Get b', line: 'tool get b' }];
  const program = { ...PROGRAM, commands: [{ ...PROGRAM.commands[0]!, examples }] };
  expect(renamed(program, 'other').commands[0]?.examples).toEqual([
    'other get a',
    { caption: 'Get b', line: 'other get b' },
  ]);
});
