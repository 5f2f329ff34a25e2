// The steps of "Before you roll back to 0.7.0" in docs/tasks/upgrade.md, with that release.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { repositoryDirectory } from '../../support/paths.ts';
import { run } from '../../support/process.ts';
import { runBinnacle } from '../../support/run-binnacle.ts';
import { startVolume } from './compressed-volume.ts';
import { startKitPod } from './kit-pod.ts';

const RELEASE_0_7 = 'bb80ea42';
const options = { timeout: 600_000 };

function oldBinnacle(): string {
  const install = join(repositoryDirectory, 'test/compat/install.sh');
  return join(String(execFileSync(install, [RELEASE_0_7])).trim(), 'node/bin/binnacle');
}

test('0.7.0 keeps taking backups once the compressed ones are pruned', options, async (context) => {
  await using stack = new AsyncDisposableStack();
  const { pod, configure, stored, succeed } = await startVolume(stack, context, 2.4);
  const args = ['backup', 'run', `--endpoints=${pod.endpoints.join()}`];
  const backUpWithOld = () => run(oldBinnacle(), args, { env: pod.environment });
  configure({ compression: 'zstd' });
  for (let i = 0; i < 3; i++) await succeed('backup', 'run');
  configure({});
  await succeed('backup', 'run');
  expect((await backUpWithOld()).stderr).toContain('the disk is full');

  configure({ retention: { count: 1, days: 0 } });
  await succeed('backup', 'run');
  expect(stored()).toEqual([expect.stringMatching(/\.snapshot$/)]);
  configure({});
  for (let i = 0; i < 3; i++) expect(await backUpWithOld()).toMatchObject({ code: 0 });
});

test('0.7.0 restores the newest timeline only with a plain base backup', options, async () => {
  await using stack = new AsyncDisposableStack();
  const { client, directory, endpoints } = await startKitPod(stack);
  const archive = join(directory, 'archive');
  const binnacle = async (...args: string[]): Promise<void> => {
    const { code, stderr } = await runBinnacle([...args, `--endpoints=${endpoints.join()}`]);
    expect(code, stderr).toBe(0);
  };
  const archiveFor = async (...flags: string[]): Promise<void> => {
    const args = ['archive', archive, `--endpoints=${endpoints.join()}`, ...flags];
    const archiver = spawn(join(repositoryDirectory, 'node/bin/binnacle'), args);
    stack.defer(() => void archiver.kill());
    const exited = once(archiver, 'exit');
    let log = '';
    archiver.stderr.on('data', (text: Buffer) => (log += text.toString()));
    await expect.poll(() => log, { timeout: 120_000 }).toContain('saved base backup');
    archiver.kill();
    await exited;
  };
  const restoreWithOld = async (name: string) => {
    const args = ['restore', `--from=${archive}`, `--data-dir=${join(directory, name)}`];
    const { stdout, stderr } = await run(oldBinnacle(), args);
    return stdout + stderr;
  };
  await archiveFor();
  await binnacle('restore', `--from=${archive}`, '--in-place', '--yes=binnacle');
  await client.put('later', 'value');
  await archiveFor('--compression=zstd');
  expect(await restoreWithOld('abandoned')).toMatch(/Restored .*: 1 keys/);
  await binnacle('archive', archive, '--base-backup');
  expect(await restoreWithOld('newest')).toMatch(/Restored .*: 2 keys/);
});
