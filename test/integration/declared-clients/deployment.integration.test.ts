// The process of the reconciler's Deployment.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { FakeApi } from '../../../node/src/operations/kubernetes/testing/fake-api.ts';
import { kitJson, testKit } from '../../../node/src/operations/cluster-config/testing/kit.ts';
import { BINARY } from '../../support/binary.ts';

test('exits with status 0 when its pod is deleted', async () => {
  const api = new FakeApi();
  const directory = mkdtempSync(join(tmpdir(), 'binnacle-clients-'));
  const file = join(directory, 'kit.json');
  writeFileSync(file, kitJson(testKit()));
  const env = { BINNACLE_KIT_FILE: file, BINNACLE_TEST_KUBERNETES_API: await api.start() };
  const child = spawn(BINARY, ['reconcile', '--watch'], {
    env: { ...process.env, ...env },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  onTestFinished(async () => {
    child.kill('SIGKILL');
    await api.stop();
    rmSync(directory, { recursive: true });
  });
  const exited = once(child, 'exit');
  await Promise.race([once(child.stdout, 'data'), exited]);
  child.kill('SIGTERM');
  expect(await exited).toEqual([0, null]);
});
