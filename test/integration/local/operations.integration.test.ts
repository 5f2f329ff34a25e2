// Rotations and restores of a local cluster, under load and with interruptions.
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { expect, test } from 'vitest';
import { sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { oracle, serverBinary } from '../../support/paths.ts';
import { run } from '../../support/process.ts';
import { startProject, type Project } from './project.ts';

const clients = { shop: { permissions: [{ prefix: '/shop/', access: 'readwrite' }] } };

async function etcdctlPut(
  project: Project,
  files: ReturnType<Project['filesOf']>,
  timeout = '30s',
) {
  const { code, stderr } = await run(oracle('etcdctl'), [
    `--endpoints=${project.endpoints.join()}`,
    ...[`--cacert=${files.caFile}`, `--cert=${files.certFile}`, `--key=${files.keyFile}`],
    ...[`--dial-timeout=${timeout}`, `--command-timeout=${timeout}`, 'put', '/shop/a', 'b'],
  ]);
  if (code !== 0) throw new Error(stderr);
}

test('two CA rotations, a reissue and a new member fail no write', async () => {
  await using project = await startProject(3, { clients });
  fs.cpSync(project.path('.binnacle/pki'), project.path('old'), { recursive: true });
  using lasting = project.connect();
  const writers = [
    () => lasting.put('a', 'b'),
    async () => {
      using client = project.connect('shop');
      await client.put('/shop/a', 'b');
    },
    () => etcdctlPut(project, project.filesOf('shop')),
    // Like a Go program that has read ca.crt once.
    () => etcdctlPut(project, { ...project.filesOf(), caFile: project.path('old/ca.crt') }),
  ];
  const failures = new Array<unknown>();
  const done = new AbortController();
  const load = writers.map(async (write) => {
    let count = 0;
    for (; !done.signal.aborted; count++)
      await Promise.all([write().catch((error: unknown) => failures.push(error)), sleep(250)]);
    return count;
  });
  const { pids } = project.running();
  const keys = () => ['pki/m3.key', 'pki/client.key', 'clients/shop/tls.key'].map(project.read);
  try {
    for (const settings of [
      { tls: { caGeneration: 2 } },
      { tls: { caGeneration: 3 }, members: 4 },
      { tls: { caGeneration: 3, certificateGeneration: 2 }, members: 4 },
    ]) {
      const before = keys();
      await project.edit(settings);
      expect(keys().filter((key) => before.includes(key))).toEqual([]);
    }
  } finally {
    done.abort();
  }
  expect(Math.min(...(await Promise.all(load)))).toBeGreaterThan(10);
  expect(failures).toEqual([]);
  expect(project.running().pids).toMatchObject(pids);
  const old = { certFile: project.path('old/client.crt'), keyFile: project.path('old/client.key') };
  await expect(etcdctlPut(project, { ...project.filesOf(), ...old }, '3s')).rejects.toThrow(
    'Error',
  );
}, 400_000);

test('a rotation resumes after the supervisor is killed in each step', async () => {
  await using project = await startProject(2, { clients });
  const before = project.read('pki/ca.crt');
  project.write({ tls: { caGeneration: 2 } });
  for (const step of [1, 2, 3]) {
    await expect.poll(() => project.read('logs/supervisor.log')).toContain(`rotation ${step}/3`);
    process.kill(project.running().supervisorPid, 'SIGKILL');
    expect(await project.binnacle('up', '--detach')).toMatchObject({ code: 0 });
  }
  await project.reaches('applied');
  expect(project.read('pki/ca.crt')).not.toContain(before);
  await etcdctlPut(project, project.filesOf('shop'));
}, 400_000);

test('a restore uses the encrypted backups of cluster.yaml, and Ctrl-C resumes writes', async () => {
  await using project = await startProject(1, { backup: { encryption: { keyFile: 'key' } } });
  fs.writeFileSync(project.path('key'), randomBytes(32).toString('hex'));
  using client = project.connect();
  await client.put('key', 'saved');
  expect(await project.binnacle('backup', 'run')).toMatchObject({ code: 0 });
  expect(fs.readdirSync(project.path('.binnacle/backups')).join()).toContain('.snapshot.sealed');
  // The safety backup must outlast the delivery of the signal.
  for (let i = 0; i < 30; i++) await client.put('key', randomBytes(1_000_000));
  const args = ['restore', '--in-place', '--yes=binnacle'];
  const child = spawn(serverBinary, args, { cwd: project.path('.') });
  let output = '';
  child.stdout.resume();
  child.stderr.on('data', (chunk: Buffer) => {
    output += chunk.toString();
    if (chunk.includes('writes are paused')) child.kill('SIGINT');
  });
  expect(await once(child, 'close')).toEqual([130, null]);
  expect(output).toMatch(/resuming writes[^]*nothing has changed/);
  await client.put('key', 'later', { timeoutMs: 5000 });
  expect(await project.binnacle(...args)).toMatchObject({ code: 0 });
  expect((await project.binnacle('ctl', 'get', 'key')).stdout).toBe('key\nsaved\n');
});
