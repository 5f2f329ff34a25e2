// Older copies are put back, in the cases that the model of the operator histories cannot describe.
import { cpSync, rmSync } from 'node:fs';
import { expect, test } from 'vitest';
import { isFullRun } from '../../../node/src/foundation/platform/testing/variants.ts';
import { AccessHistory } from '../../support/forward-only.ts';
import { startProject, type Project } from './project.ts';

const SETTINGS = {
  tls: { mode: 'plain' },
  backup: { destination: { kind: 'directory', path: 'backups' } },
};

const commandsOf =
  (project: Project) =>
  async (...args: string[]): Promise<string> => {
    const { code, stdout, stderr } = await project.binnacle(...args);
    expect(code, stdout + stderr).toBe(0);
    return stdout + stderr;
  };

test('a copy of .binnacle takes back only the data', async () => {
  await using project = await startProject(1, SETTINGS);
  const endpoints = project.endpoints.map((url) => url.replace('https', 'http'));
  const history = new AccessHistory({ endpoints, timeoutMs: 60_000 });
  const succeeds = commandsOf(project);
  const restart = async (meanwhile?: () => void): Promise<string> => {
    await succeeds('stop');
    meanwhile?.();
    return succeeds('up', '--detach');
  };

  await history.begin();
  const copy = () => cpSync(project.path('.binnacle'), project.path('copy'), { recursive: true });
  expect(await restart(copy)).not.toContain('older');
  await history.changeAccess(1);
  // Only the destination is outside such a copy.
  await succeeds('backup', 'save', `--user=${history.rootLogin}`);
  const printed = await restart(() => {
    rmSync(project.path('.binnacle'), { recursive: true });
    cpSync(project.path('copy'), project.path('.binnacle'), { recursive: true });
  });
  expect(printed).toContain('the data is older than what this cluster last had');
  await history.expectForwardOnly();
  expect(await restart()).not.toContain('older');
}, 300_000);

if (isFullRun)
  test('one older disk does not undo a restore that kept the revision', async () => {
    await using project = await startProject(3, SETTINGS);
    const succeeds = commandsOf(project);
    const disk = project.path('.binnacle/members/m1');
    await succeeds('ctl', 'put', 'key', 'restored');
    const [backup] = /\d{8}T\d{6}Z-\w+/.exec(await succeeds('backup', 'save'))!;
    for (let i = 0; i < 5; i++) await succeeds('ctl', 'put', 'key', 'replaced');
    await succeeds('stop');
    cpSync(disk, project.path('copy'), { recursive: true });
    await succeeds('up', '--detach');
    await succeeds('restore', '--in-place', backup, '--bump-revision=0', '--yes=binnacle');
    await succeeds('stop');
    rmSync(project.path('.binnacle/progress.json'));
    rmSync(disk, { recursive: true });
    cpSync(project.path('copy'), disk, { recursive: true });

    expect(await succeeds('up', '--detach')).toContain('the data of m1 predates a restore');
    expect(await succeeds('ctl', 'get', 'key', '--print-value-only')).toBe('restored\n');
  }, 300_000);
