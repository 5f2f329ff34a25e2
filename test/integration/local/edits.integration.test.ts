// Edits of cluster.yaml, as the user of a cluster in the background sees them.
import * as fs from 'node:fs';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { startProject, type Project } from './project.ts';

let project: Project;
beforeAll(async () => void (project = await startProject(1)));
afterAll(() => project[Symbol.asyncDispose]());

test('Git ignores the private keys', () => {
  expect(project.read('.gitignore')).toBe('*\n');
});

test('a mistyped flag restarts nothing, and status and doctor report it', async () => {
  const { pids } = project.running();
  await project.edit({ extraFlags: ['--max-txn-opz=1000'] }, 'rejected');
  expect((await project.binnacle('status')).stdout).toMatch(
    /cluster\.yaml: rejected\n.*extraFlags.*did you mean --max-txn-ops/,
  );
  expect(JSON.parse((await project.binnacle('doctor', '--json')).stdout)).toContainEqual(
    expect.objectContaining({ severity: 'warning', what: expect.stringContaining('max-txn-opz') }),
  );
  expect(project.running().pids).toEqual(pids);
});

test('a member that cannot start with a valid flag returns to its previous flags', async () => {
  await project.edit({ extraFlags: ['--log-outputs=cluster.yaml/log'] }, 'rejected');
  using client = project.connect();
  await client.put('key', 'value');
  expect(JSON.stringify(project.running().configuration)).toContain('--log-outputs');
});

test('raising tls.caGeneration replaces the CA, and status lists what has no effect', async () => {
  const before = project.read('pki/ca.crt');
  await project.edit({ tls: { caGeneration: 2 }, storage: { class: 'fast' } });
  expect(project.read('pki/ca.crt')).not.toContain(before);
  expect(JSON.parse((await project.binnacle('status', '--json')).stdout)).toMatchObject({
    members: [{ role: 'leader' }],
    configuration: { state: 'applied', notes: [expect.stringContaining('storage.class')] },
  });
});

test('status waits for a member that responds slowly', async () => {
  const pid = project.running().pids['m1']!;
  process.kill(pid, 'SIGSTOP');
  const status = project.binnacle('status', '--json');
  await sleep(3_000);
  process.kill(pid, 'SIGCONT');
  expect(JSON.parse((await status).stdout).members).toMatchObject([{ role: 'leader' }]);
});

test('top takes --json', async () => {
  const { stdout } = await project.binnacle('top', '--json', '--interval=100ms');
  expect(JSON.parse(stdout)).toMatchObject({
    members: [{ name: 'm1', id: expect.stringMatching(/^[0-9a-f]+$/) }],
    prefixes: expect.any(Array),
    clients: expect.any(Array),
  });
});

test('the cluster frees its ports when .binnacle is deleted', async () => {
  const isListening = () =>
    new Promise((resolve) => {
      const socket = connect(Number(new URL(project.endpoints[0]!).port), '127.0.0.1');
      socket.on('connect', () => socket.destroy()).on('error', () => {});
      socket.on('close', (hasFailed) => resolve(!hasFailed));
    });
  expect(await isListening()).toBe(true);
  fs.rmSync(project.path('.binnacle'), { recursive: true });
  await expect.poll(isListening).toBe(false);
});
