// A backup volume that has no space for an uncompressed copy alongside a backup.
import { symlinkSync } from 'node:fs';
import { expect, test } from 'vitest';
import { startVolume } from './compressed-volume.ts';

const options = { timeout: 600_000 };

test('only as many backups are deleted as the compressed one needs', options, async (context) => {
  await using stack = new AsyncDisposableStack();
  const { pod, configure, write, resize, stored, succeed } = await startVolume(stack, context, 0.9);
  configure({ compression: 'zstd' });
  for (let i = 0; i < 3; i++) await succeed('backup', 'run');
  const [, ...newer] = stored();
  await succeed('backup', 'run');
  expect(stored()).toEqual([...newer, expect.any(String)]);
  expect(pod.status('status.json')?.lastWarning).toContain('deleted early');
  expect(pod.status('status.json')?.lastEvictionAt).toBe(pod.status('status.json')?.lastRunAt);
  const restore = ['restore', '--in-place', '--source-cluster=binnacle', '--plan'];
  expect(await succeed(...restore)).toContain('deleted to make space for the safety backup');

  // The earlier backups say nothing about data that does not compress.
  await write('random', 2, 1);
  await succeed('backup', 'run');
  expect(stored()).toHaveLength(2);

  await write('more', 2, 1);
  const before = stored();
  const { code, stderr } = await pod.run(['backup', 'run']);
  expect(code).toBe(1);
  expect(stored()).toEqual(before);
  const [, mebibytes] = /volume\.size to at least (\d+)Mi/.exec(stderr) ?? [];
  expect(Number(mebibytes), stderr).toBeLessThanOrEqual(7);
  resize(Number(mebibytes) * 2 ** 20);
  for (let i = 0; i < 2; i++) await succeed('backup', 'run');
});

test('nothing is evicted from a volume that is also the secondary', options, async (context) => {
  await using stack = new AsyncDisposableStack();
  const { pod, path, configure, stored, succeed } = await startVolume(stack, context, 0.6);
  symlinkSync(path, `${path}-alias`);
  const both = { compression: 'zstd', verify: false } as const;
  configure(both, { ...both, destination: { kind: 'volume', path: `${path}-alias` } });
  for (let i = 0; i < 2; i++) await succeed('backup', 'run', '--secondary');
  const before = stored();
  for (const command of ['run', 'save'])
    expect((await pod.run(['backup', command])).stderr).toMatch(/disk is full.*the same place/);
  expect(stored()).toEqual(before);
});
