// The plugin's commands add nothing to a member's memory, and report one state.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { scratchDirectory } from '../../support/paths.ts';
import { attempt, print, until } from '../commands.ts';
import { scenario } from '../scenario.ts';
import type { Store } from '../store/store.ts';

const LIMIT_MIB = 512;

/** Fills the container up to 95% of its limit with memory that cannot be reclaimed. */
const BALLAST = String.raw`
const { readFileSync, existsSync } = require('node:fs');
const file = ['', 'memory/'].map((one) => '/sys/fs/cgroup/' + one + 'memory.stat').find(existsSync);
const used = () => [...readFileSync(file, 'utf8').matchAll(/^(?:anon|rss|file_mapped|mapped_file) (\d+)/gm)]
  .reduce((sum, [, bytes]) => sum + Number(bytes), 0);
const held = [];
while (used() < 0.95 * ${LIMIT_MIB} * 2 ** 20) held.push(Buffer.alloc(2 ** 20, 1));
console.log('full: ' + Math.round(used() / 2 ** 20) + ' MiB');
process.stdin.on('end', () => process.exit(held.length && 0)).resume();`;

async function lineWith({ stdout }: { stdout: Readable }, pattern: RegExp): Promise<string> {
  for await (const line of createInterface({ input: stdout })) if (pattern.test(line)) return line;
  throw new Error(`the command has ended without printing ${pattern}`);
}

async function useConsole({ namespace }: Store): Promise<void> {
  const child = spawn('kubectl', ['binnacle', 'console'], {
    env: { ...process.env, ...namespace.env },
  });
  const [url] = /http:\S+/.exec(await lineWith(child, /http:/))!;
  const read = async (name: string) => (await fetch(`${url}api/${name}?{}`)).text();
  assert.match(await read('health'), /"code":"serving"/);
  assert.match(await read('usage'), /"sizes"/);
  child.kill('SIGINT');
  assert.deepEqual(await once(child, 'exit'), [0, null]);
}

scenario('inspect members that are short of memory', { all: ['helm'] }, async (db) => {
  const { namespace, members } = db;
  const resources = { limits: { memory: `${LIMIT_MIB}Mi` } };
  await db.install({ resources, backup: { enabled: true } });
  const processes = await members.processes();
  const env = { ...process.env, ...namespace.env };
  using stack = new DisposableStack();
  for (const pod of ['binnacle-0', 'binnacle-1', 'binnacle-2']) {
    const ballast = spawn('kubectl', ['exec', '-i', pod, '--', 'node', '--eval', BALLAST], { env });
    stack.defer(() => void ballast.stdin.end());
    print(`  ok   ${pod} is ${await lineWith(ballast, /^full/)}`);
  }
  await namespace.run('scale', 'deployment/binnacle-reconciler', '--replicas=0');
  assert.match(await db.plugin('status'), /The cluster is serving/);
  assert.match(await db.report('doctor'), /The cluster is serving[^]*3 of 3 members responded/);
  assert.equal(await db.plugin('ctl', 'put', 'key', 'value'), 'OK');
  assert.match(await db.plugin('ctl', 'endpoint', 'status', '--cluster'), /binnacle-2/);
  assert.match(await db.plugin('top', '--once'), /PREFIX/i);
  assert.match(await db.plugin('recover', '--survey'), /binnacle-0[^]*binnacle-2/);
  await useConsole(db);
  await db.plugin('backup');
  assert.deepEqual(await members.processes(), processes);
  await namespace.run('scale', 'deployment/binnacle-reconciler', '--replicas=1');
  await until('a healthy cluster', async () => {
    assert.equal(
      (await attempt('kubectl', ['binnacle', 'doctor'], { env: namespace.env })).code,
      0,
    );
  });
});

scenario('look inside backups', { all: ['helm'] }, async (db) => {
  const file = join(scratchDirectory('plugin'), 'snapshot.db');
  await db.install({ members: 1, backup: { enabled: true } });
  await db.plugin('ctl', 'put', '/config/key', 'old');
  await db.plugin('backup');
  await db.plugin('ctl', 'put', '/config/key', 'new');
  await db.plugin('ctl', 'snapshot', 'save', file);
  const changed = await db.plugin('backup', 'diff', '--prefix=/config/', '--values');
  assert.match(changed, /^modified +\/config\/key\n +-old\n +\+new$/);
  assert.equal(await db.plugin('backup', 'diff', file, '--prefix=/config/'), '');
  const [name] = /\d{8}T\d{6}Z-\w+/.exec(await db.plugin('backup', 'import', file))!;
  const between = await db.plugin('backup', 'diff', `--to-name=${name}`, '--prefix=/config/');
  assert.match(between, /^modified +\/config\/key$/);
  for (const command of [
    ['console', '--latest'],
    ['backup', 'open', file],
  ]) {
    const env = { ...process.env, ...db.namespace.env };
    const child = spawn('kubectl', ['binnacle', ...command], { env });
    await lineWith(child, /shows the backup \S+ of \S+binnacle, revision|^export ETCDCTL_/);
    child.kill('SIGINT');
    assert.deepEqual(await once(child, 'exit'), [0, null]);
  }
  assert.doesNotMatch(await db.namespace.run('get', 'jobs', '-o=name'), /-(open|import)-/);
});

scenario('inspect members that reject their clients', { all: ['helm'] }, async (db) => {
  const { namespace } = db;
  const flag = '--client-cert-allowed-hostname=shop.example.com';
  const patch = [
    { op: 'replace', path: '/spec/updateStrategy', value: { type: 'OnDelete' } },
    { op: 'add', path: '/spec/template/spec/containers/0/args/-', value: flag },
  ];
  const restart = async (pods: readonly string[], expected: RegExp) => {
    await namespace.run('delete', 'pod', ...pods);
    await until(`doctor to report ${expected}`, async () => {
      assert.match(await db.report('doctor'), expected);
    });
  };
  await db.install({});
  // The reconciler would not let this change through.
  await namespace.run('scale', 'deployment/binnacle-reconciler', '--replicas=0');
  await namespace.run('patch', 'statefulset/binnacle', '--type=json', '-p', JSON.stringify(patch));
  await restart(['binnacle-0'], /is degraded[^]*2 of 3 members responded[^]*TLS handshake/);
  await restart(['binnacle-1', 'binnacle-2'], /rejects its clients[^]*0 of 3 members responded/);
});
