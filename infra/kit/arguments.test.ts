import { afterEach, expect, test, vi } from 'vitest';
import { runProgram } from '../../node/src/terminal/commands.ts';
import { kitProgram, type Arguments } from './arguments.ts';
import { kitCommand } from './next.ts';

afterEach(() => {
  process.exitCode = undefined;
  vi.restoreAllMocks();
});

/** The arguments that the command receives; undefined if none runs. */
async function read(argv: readonly string[]): Promise<Arguments | undefined> {
  let found: Arguments | undefined;
  const program = kitProgram(async (args) => {
    found = args;
    return 0;
  });
  await runProgram(program, argv);
  return found;
}

test('the defaults are this machine, Pulumi and the stack of the target’s name', async () => {
  expect(await read(['up'])).toMatchObject({ command: 'up', target: 'local', engine: 'pulumi' });
  expect(await read(['status', '--target', 'kind'])).toMatchObject({
    stack: 'kind',
    isPlanOnly: false,
  });
  expect(await read(['scale', '5', '--yes'])).toMatchObject({ members: 5, isConfirmed: true });
});

test.each([
  [[], 'kubernetes'],
  [['--config', 'infra/Pulumi.kubernetes.yaml'], 'kubernetes'],
  [['--config', '/etc/Pulumi.staging.yaml'], 'staging'],
  [['--config', 'my cluster.yaml'], 'my-cluster'],
  [['--config', 'staging.yaml', '--stack', 'prod'], 'prod'],
])('two files are two stacks: %j is %s', async (flags, stack) => {
  const args = (await read(['up', '--target', 'kubernetes', ...flags]))!;
  expect(args.stack).toBe(stack);
  expect(kitCommand(args, 'up').includes('--stack')).toBe(flags.includes('--stack'));
});

test('restore passes on the backup selector', async () => {
  const argv = ['restore', '--target', 'kind', '--time', '2026-11-21T07:00:00Z'];
  expect((await read(argv))!.choice).toEqual(['--time', '2026-11-21T07:00:00Z']);
  expect((await read(['restore', '--backup', 'b1']))!.choice).toEqual(['--name', 'b1']);
  expect((await read(['restore', 'b1', '--yes']))!.choice).toEqual(['--name', 'b1']);
});

test.each([
  [['upp'], 'unknown command "upp" for "npm run kit --"; did you mean "up"?', 1],
  [['up', 'now'], 'up takes no arguments: now', 2],
  [['up', '--target', 'cloud'], 'it must be one of local, kind, kubernetes', 2],
  [['up', '--target', 'kind', '--engine', 'helm'], 'it must be one of pulumi, kubectl', 2],
  [['scale'], 'scale requires the number of members, for example: scale 5', 2],
  [['scale', 'five'], 'scale requires the number of members, for example: scale 5', 2],
  [
    ['up', '--engine', 'kubectl'],
    '--stack and --engine apply only to the kind and kubernetes targets',
    2,
  ],
  [['up', '--revision', '5'], '--revision apply only to restore', 2],
  [['up', '--taget', 'kind'], 'unknown flag: --taget; did you mean --target?', 2],
])('%j is refused', async (argv, message, code) => {
  let told = '';
  vi.spyOn(process.stderr, 'write').mockImplementation((text) => {
    told += String(text);
    return true;
  });
  expect(await read(argv)).toBeUndefined();
  expect(told).toContain(message);
  expect(process.exitCode).toBe(code);
});

test('suggested commands repeat the flags that were given', async () => {
  const args = (await read([
    'up',
    '--target',
    'kubernetes',
    '--engine',
    'kubectl',
    '--stack',
    'prod',
  ]))!;
  expect(kitCommand(args, 'scale 5')).toBe(
    'npm run kit -- scale 5 --target kubernetes --engine kubectl --stack prod',
  );
});

test('--undo selects the backup, so it excludes the other selectors', async () => {
  expect((await read(['restore', '--undo']))!.choice).toEqual(['--undo']);
  vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  expect(await read(['restore', '--undo', '--time', '1h'])).toBeUndefined();
});
