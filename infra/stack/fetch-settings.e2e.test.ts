// `npm run settings` in a new clone, with the history that Pulumi's real engine writes.
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { LocalWorkspace, PulumiCommand } from '@pulumi/pulumi/automation/index.js';
import { expect, test } from 'vitest';
import {
  ENGINE_LOCATION,
  engineEnvironment,
  hasEngine,
  HOW_TO_GET_ENGINE,
} from '../components/testing/engine.ts';

test.for([
  { secret: false, isRejected: true, status: 0, members: '5' },
  { secret: true, isRejected: false, status: 0, members: '5' },
  { secret: true, isRejected: true, status: 1, members: '3' },
])(
  'secret: $secret, after a rejected update: $isRejected',
  async ({ secret, isRejected, status, members }, { skip }) => {
    skip(!hasEngine(), `not deployed: ${HOW_TO_GET_ENGINE}`);
    using root = mkdtempDisposableSync(join(tmpdir(), 'binnacle-settings-'));
    const envVars = engineEnvironment(root.path);
    const clone = async (name: string, program: () => Promise<void>) => {
      const workDir = join(root.path, name);
      mkdirSync(workDir);
      return LocalWorkspace.createOrSelectStack(
        { projectName: 'binnacle', stackName: 'team', program },
        { workDir, envVars, pulumiCommand: await PulumiCommand.get(ENGINE_LOCATION) },
      );
    };
    const owner = await clone('owner', () => Promise.resolve());
    await owner.setConfig('members', { value: '5', secret });
    await owner.up();
    const other = await clone('other', () => Promise.reject(new Error('other settings')));
    await other.setConfig('members', { value: '3' });
    if (isRejected) await expect(other.up()).rejects.toThrow('other settings');

    const fetched = spawnSync(process.execPath, [join(import.meta.dirname, 'fetch-settings.ts')], {
      cwd: other.workspace.workDir,
      env: { ...process.env, ...envVars },
      encoding: 'utf8',
    });
    expect(fetched.status, fetched.stderr).toBe(status);
    expect(await other.getConfig('members')).toMatchObject({ value: members });
  },
);
