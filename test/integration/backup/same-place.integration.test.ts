// Two destinations whose names differ, but which are one directory.
import { mkdirSync, readdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { startKitPod } from './kit-pod.ts';

const KEEP_ONE = { retention: { count: 1, days: 1 }, verify: false };

async function start(stack: AsyncDisposableStack) {
  const pod = await startKitPod(stack);
  const pathOf = (name: string) => join(pod.directory, name);
  mkdirSync(pathOf('far'));
  symlinkSync(pathOf('far'), pathOf('alias'));
  const at = (name: string) => ({ kind: 'volume', path: pathOf(name) }) as const;
  return {
    pod,
    configure: (first: string, second: string) =>
      pod.configure(
        { ...KEEP_ONE, destination: at(first) },
        { verify: false, destination: at(second) },
      ),
    count: (name: string) =>
      readdirSync(pathOf(name)).filter((one) => /\d.*\.json$/.test(one)).length,
    async backUp(...flags: string[]): Promise<void> {
      // The configuration keeps every backup for at least a day.
      const given = flags.length > 0 ? flags : ['--keep-days=0'];
      const { code, stderr } = await pod.run(['backup', 'run', ...given]);
      expect(code, stderr).toBe(0);
    },
  };
}

test(
  'neither retention deletes anything until the places differ',
  { timeout: 300_000 },
  async () => {
    await using stack = new AsyncDisposableStack();
    const { pod, configure, count, backUp } = await start(stack);
    configure('alias', 'far');
    await backUp('--secondary');
    await backUp();
    await backUp('--secondary', '--keep=1', '--keep-days=0');
    const pruned = await pod.run(['backup', 'prune', '--keep-days=0']);
    expect(pruned).toMatchObject({ code: 1, stderr: expect.stringContaining('the same place') });
    expect(count('far')).toBe(3);
    for (const entry of ['status.json', 'secondary.json'] as const) {
      expect(pod.status(entry)?.lastWarning).toContain('the same place');
      expect(pod.status(entry)?.notPrunedBecause).toContain('the same place');
    }

    configure('near', 'far');
    await backUp();
    await backUp('--secondary');
    expect([count('near'), count('far')]).toEqual([1, 4]);
    expect(pod.status('status.json')?.notPrunedBecause).toBeUndefined();
    expect(pod.status('secondary.json')?.notPrunedBecause).toBeUndefined();
  },
);

test('a swap prunes at once, unless the status cannot be read', { timeout: 300_000 }, async () => {
  await using stack = new AsyncDisposableStack();
  const { pod, configure, count, backUp } = await start(stack);
  configure('near', 'far');
  await backUp('--secondary');
  configure('far', 'near');
  pod.api.fail({ status: 403, reason: 'Forbidden' });
  await backUp();
  expect(count('far')).toBe(2);
  pod.api.fail(undefined);
  await backUp();
  expect(count('far')).toBe(1);
  expect(pod.status('status.json')?.lastWarning).toBe('');
});
