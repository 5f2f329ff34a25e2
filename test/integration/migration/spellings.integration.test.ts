// Values that must not only be parsed but also work, as they do with etcd and etcdctl.
import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Flags, type FlagSpec } from '../../../node/src/tools/terminal/flags.ts';
import { CTL } from '../../../node/src/tools/cli/ctl.ts';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { startCluster, type TestCluster } from '../../support/cluster.ts';
import { oracle } from '../../support/oracle.ts';
import { runBinnacle } from '../../support/run-binnacle.ts';
import { spellingsOf } from './flag-spellings.ts';
import { NOT_BUILT } from './mixed-cluster.ts';

const run = promisify(execFile);
let cluster: TestCluster;
let socket: string;

beforeAll(async () => {
  cluster = await startCluster({ members: 0 });
  await cluster.describe(1);
  const member = cluster.member(0);
  socket = join(cluster.directory, 'client.sock');
  mkdirSync(join(cluster.directory, 'disk/backups'), { recursive: true });
  writeFileSync(join(cluster.directory, 'disk/backups/monday.db'), 'user data');
  member.start([
    `--data-dir=${cluster.directory}/./data/`,
    `--wal-dir=${cluster.directory}/disk/`,
    `--listen-client-urls=${member.clientUrl.toUpperCase()},unix://${socket}`,
    '--experimental-initial-corrupt-check=true',
    '--experimental-watch-progress-notify-interval=5s',
    '--enable-v2',
    '--log-level=INFO',
    ...[
      'quota-backend-bytes',
      'snapshot-count',
      'max-request-bytes',
      'max-txn-ops',
      'max-wals',
    ].map((name) => `--${name}=9223372036854775807`),
  ]);
  await cluster.untilHealthy();
});
afterAll(() => cluster.stop());

test('a member keeps the other files in --wal-dir, and names the successors of former flags', () => {
  expect(existsSync(join(cluster.directory, 'disk/backups/monday.db'))).toBe(true);
  const log = readFileSync(cluster.member(0).logFile, 'utf8');
  expect(log).toContain('ready to serve client requests');
  expect(log).toMatch(/"warn".*"successor":"--feature-gates=InitialCorruptCheck=true"/);
});

test('the log has the record that Testcontainers waits for, once clients can connect', () => {
  const log = readFileSync(cluster.member(0).logFile, 'utf8');
  expect(log).toMatch(/ready to serve client requests[^]*"status":"SERVING"/);
});

test('ctl and doctor connect through a socket', async () => {
  const endpoints = `--endpoints=unix://${socket}`;
  expect(await runBinnacle(['ctl', endpoints, 'put', 'k', 'v'])).toMatchObject({ stdout: 'OK\n' });
  expect((await runBinnacle(['doctor', endpoints])).stdout).toContain('1 of 1 members responded');
});

test('the client connects to every form of endpoint that etcdctl connects to', async ({ skip }) => {
  const etcdctl = oracle('etcdctl') ?? skip(NOT_BUILT);
  const { host, port } = new URL(cluster.member(0).clientUrl);
  const relative = `${'../'.repeat(process.cwd().split('/').length)}${socket.slice(1)}`;
  const endpoints = [
    ...[host, `:${port}`, `localhost:${port}`],
    ...[`http://${host}/`, `http://${host}/v3`, `HTTP://${host}`, `http://user@${host}`],
    ...[`unix://${socket}`, `unix:${socket}`, `unix://${relative}`, `unix:${relative}`],
  ];
  for (const endpoint of endpoints) {
    const args = [`--endpoints=${endpoint}`, '--dial-timeout=30s', '--command-timeout=30s'];
    await run(etcdctl, [...args, 'put', 'endpoint', endpoint]);
    using client = new Client({ endpoints: [endpoint], timeoutMs: 30_000 });
    expect((await client.get('endpoint'))?.text()).toBe(endpoint);
  }
});

const succeeds = (work: Promise<unknown>): Promise<boolean> =>
  work.then(
    () => true,
    () => false,
  );

/** Whether `binnacle ctl` can read the value. */
function accepts({ name, kind, type }: FlagSpec, value: string): Promise<boolean> {
  const flags = new Flags(new Map([[name, value]]));
  const read = kind === 'bool' ? 'bool' : type === 'int' ? 'number' : 'durationMs';
  return succeeds(Promise.resolve().then(() => flags[read](name)));
}

test('ctl accepts every number, duration and boolean that etcdctl accepts', async ({ skip }) => {
  const etcdctl = oracle('etcdctl') ?? skip(NOT_BUILT);
  const commands = [{ name: 'get', flags: CTL.flags }, ...CTL.commands];
  const differences: string[] = [];
  for (const { name, flags = [] } of commands) {
    for (const spec of flags) {
      const kind = spec.type === 'int' ? 'number' : (spec.type ?? spec.kind);
      for (const value of spellingsOf('', kind)) {
        if (await accepts(spec, value)) continue;
        // With --help, etcdctl only parses its flags.
        const args = [...name.split(' '), `--${spec.name}=${value}`, '--help'];
        if (await succeeds(run(etcdctl, args))) differences.push(args.join(' '));
      }
    }
  }
  expect(differences).toEqual([]);
});
