// Older copies of all data directories are put back into a local cluster.
import { cpSync, rmSync } from 'node:fs';
import { expect, test } from 'vitest';
import { variants } from '../../../node/src/platform/testing/variants.ts';
import { AccessHistory } from '../../support/forward-only.ts';
import { startProject } from './project.ts';

const SETTINGS = {
  tls: { mode: 'plain' },
  backup: { destination: { kind: 'directory', path: 'backups' } },
};

test.each(
  variants([
    ['.binnacle/members', 1],
    ['.binnacle', 1],
    ['.binnacle/members', 3],
  ]),
)(
  'a copy of %s takes back only the data of %i members',
  async (copied, members) => {
    await using project = await startProject(members, SETTINGS);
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
    const copy = () => cpSync(project.path(copied), project.path('copy'), { recursive: true });
    expect(await restart(copy)).not.toContain('older');
    await history.changeAccess(members);
    // Only the destination is outside such a copy.
    if (copied === '.binnacle') await succeeds('backup', 'save', `--user=${history.rootLogin}`);
    const printed = await restart(() => {
      rmSync(project.path(copied), { recursive: true });
      cpSync(project.path('copy'), project.path(copied), { recursive: true });
    });
    expect(printed).toContain('the data is older than what this cluster last had');
    await history.expectForwardOnly();
    expect(await restart()).not.toContain('older');
  },
  300_000,
);
