// An older copy of all of .binnacle is put back. The operator histories put back the members' disks.
import { cpSync, rmSync } from 'node:fs';
import { expect, test } from 'vitest';
import { AccessHistory } from '../../support/forward-only.ts';
import { startProject } from './project.ts';

const SETTINGS = {
  tls: { mode: 'plain' },
  backup: { destination: { kind: 'directory', path: 'backups' } },
};

test('a copy of .binnacle takes back only the data', async () => {
  await using project = await startProject(1, SETTINGS);
  const endpoints = project.endpoints.map((url) => url.replace('https', 'http'));
  const history = new AccessHistory({ endpoints, timeoutMs: 60_000 });
  const succeeds = async (...args: string[]): Promise<string> => {
    const { code, stdout, stderr } = await project.binnacle(...args);
    expect(code, stdout + stderr).toBe(0);
    return stdout + stderr;
  };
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
