// In-place restore of a running cluster: every member gets the backed-up data, revisions never
// repeat, and readers pause only briefly.
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Client, WatchCompactedError } from '../../../node/src/foundation/client/index.ts';
import { startCluster, type TestCluster } from '../../support/cluster.ts';
import { runBinnacle, type Outcome } from '../../support/run-binnacle.ts';
import { eventually, sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';

/** Generous, because other tests may be running. */
const TIMEOUT_MS = 180_000;
const KEYS = 2_000;
const BILLION = 1_000_000_000;
/** Twice the documented limit for any step, because other tests may share the CPUs. */
const LONGEST_PAUSE_MS = 10_000;

const directory = mkdtempSync(join(tmpdir(), 'binnacle-in-place-'));
const destination = join(directory, 'backups');
let cluster: TestCluster;
let client: Client;
/** The revision of the backup. */
let saved = 0;

beforeAll(async () => {
  cluster = await startCluster({ members: 3, tls: true, startTimeoutMs: TIMEOUT_MS });
  client = new Client({ endpoints: cluster.endpoints, tls: cluster.clientTls! });
  const options = { timeoutMs: TIMEOUT_MS };
  // On a busy machine, thousands of calls that wait for a connection delay its handshake until it
  // times out.
  await client.range('key-0', options);
  const puts = Array.from({ length: KEYS }, (_, i) =>
    client.put(`key-${i}`, `before ${i}`, options),
  );
  saved = Math.max(...(await Promise.all(puts)).map((put) => put.header.revision));
  const { id } = await client.leases.grant(60);
  saved = (await client.put('leased', 'v', { lease: id })).header.revision;
  expect(await binnacle('backup', 'run', destination)).toMatchObject({ code: 0 });
}, 3 * TIMEOUT_MS);

afterAll(async () => {
  client?.close();
  await cluster?.stop();
  rmSync(directory, { recursive: true, force: true });
});

function binnacle(...args: string[]): Promise<Outcome> {
  const { caFile, clientCertFile, clientKeyFile } = cluster.certificates!;
  const tls = ['--cacert', caFile, '--cert', clientCertFile, '--key', clientKeyFile];
  const [command = '', ...rest] = args;
  const status =
    command === 'backup' && rest[0] === 'run' ? ['--status-file', `${directory}/s`] : [];
  const given = ['--endpoints', cluster.endpoints.join(','), '--cluster-name', 'shop', ...tls];
  return runBinnacle([command, ...rest, ...given, ...status], {}, TIMEOUT_MS);
}

const restore = (...more: string[]): Promise<Outcome> =>
  binnacle('restore', '--from', destination, '--in-place', ...more);

/** Reads every few milliseconds and tracks the longest gap between responses. */
class Reader {
  longestGapMs = 0;
  failures = 0;
  private stopped = false;
  private readonly done: Promise<void>;

  constructor(reader: Client) {
    this.done = this.run(reader);
  }

  async stop(): Promise<void> {
    this.stopped = true;
    await this.done;
  }

  private async run(reader: Client): Promise<void> {
    let lastMs = performance.now();
    while (!this.stopped) {
      try {
        await reader.get('key-0', { timeoutMs: 500 });
        const nowMs = performance.now();
        this.longestGapMs = Math.max(this.longestGapMs, nowMs - lastMs);
        lastMs = nowMs;
      } catch {
        this.failures++;
      }
      await sleep(5);
    }
  }
}

test('without the right confirmation nothing happens', async () => {
  const before = await client.get('key-0');
  expect((await restore()).stderr).toContain('confirm with --yes=shop');
  expect((await restore('--yes=production')).stderr).toContain(
    'does not match the cluster name shop',
  );
  const plan = await binnacle('restore', '--from', destination, '--plan');
  expect(plan).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('nothing: no key has changed'),
  });
  expect((await client.get('key-0'))!.modRevision).toBe(before!.modRevision);
  expect(readdirSync(destination)).toHaveLength(2);
});

test('a restore is rejected without changes while a member is down', async () => {
  const member = cluster.member(2);
  await member.stop();
  const outcome = await restore('--yes=shop');
  expect(outcome.stderr).toContain('requires all members, but these are unreachable: m3');
  expect(readdirSync(destination)).toHaveLength(2);
  member.start();
  await cluster.untilHealthy();
});

test('a three-member cluster is restored while clients read', async () => {
  await client.put('key-0', 'after');
  await client.delete('key-1');
  const lost = await client.put('lost', 'v');
  const pids = cluster.members.map(({ pid }) => pid);
  const watch = client.watch('key-', { prefix: true });
  const watched = (async () => {
    for await (const _ of watch);
  })().catch((error: unknown) => error);
  const reader = new Reader(client);
  await sleep(300);

  const outcome = await restore('--yes=shop');
  expect(outcome, outcome.stderr).toMatchObject({ code: 0 });
  expect(outcome.stdout).toContain('changes after revision');
  await sleep(300);
  await reader.stop();
  console.log(
    `longest pause of a reader over the restore: ${Math.round(reader.longestGapMs)} ms; ${reader.failures} reads failed`,
  );
  expect(reader.longestGapMs).toBeLessThan(LONGEST_PAUSE_MS);

  // The same processes now serve the restored data.
  expect(cluster.members.map(({ pid }) => pid)).toEqual(pids);
  expect((await client.get('key-0'))!.text()).toBe('before 0');
  expect((await client.get('key-1'))!.text()).toBe('before 1');
  expect(await client.get('lost')).toBeUndefined();
  expect(await client.count('', { prefix: true })).toBe(KEYS + 1);
  const written = await client.put('key-0', 'again');
  expect(written.header.revision).toBeGreaterThan(lost.header.revision + BILLION - 1);
  expect(await watched).toBeInstanceOf(WatchCompactedError);
  await expect(client.get('key-0', { revision: saved })).rejects.toMatchObject({
    code: 'Compacted',
  });
});

test('all members have the same data, and the old data is kept next to it', async () => {
  const hashes = await eventually('all members to have applied the same', async () => {
    const all = await Promise.all(
      cluster.endpoints.map((endpoint) => client.maintenance.hashKv(endpoint)),
    );
    return new Set(all.map(({ hashRevision }) => hashRevision)).size === 1 && all;
  });
  expect(new Set(hashes.map(({ hash }) => hash)).size).toBe(1);
  const ids = new Set(hashes.map(({ header }) => header.memberId));
  expect(ids.size).toBe(3);
  for (const { dataDir } of cluster.members) {
    const beside = readdirSync(join(dataDir, '..')).filter((name) =>
      name.startsWith(`${dataDir.split('/').at(-1)}.`),
    );
    expect(
      beside.some((name) => name.includes('.old-')),
      beside.join(),
    ).toBe(true);
    expect(beside.some((name) => name.includes('staged'))).toBe(false);
  }
});

test('the safety backup has the previous state', async () => {
  const { stdout } = await binnacle('backup', 'list', destination, '-w', 'json');
  // The command's own output.
  const [safety] = JSON.parse(stdout) as { name: string; reason: string }[];
  expect(safety!.reason).toBe('before-restore');
  const exported = await binnacle(
    ...['backup', 'export', destination, '--name', safety!.name, '--prefix', 'lost'],
  );
  expect(exported.stdout).toMatch(/^\{"key":"lost","value":"v",.*\}\n$/);
});

test('a restored cluster survives restarts, and can be restored again', async () => {
  await client.put('key-0', 'again');
  for (const member of cluster.members) await member.restart();
  await cluster.untilHealthy();
  expect((await client.get('key-0'))!.text()).toBe('again');
  const again = await restore('--yes=shop', '--no-safety-backup', '--latest');
  expect(again, again.stderr).toMatchObject({ code: 0 });
  expect(again.stdout).toContain('generation 3');
  await eventually('the restored value', async () => {
    const value = await client.get('key-0');
    return value?.text() === 'before 0';
  });
});

test('a backup is restored as a new cluster', async () => {
  const dataDir = join(directory, 'new');
  const initial = 'a=http://127.0.0.1:1,b=http://127.0.0.1:2';
  const args = ['--data-dir', dataDir, '--initial-cluster', initial];
  const outcome = await binnacle('restore', '--from', destination, ...args);
  // Two earlier restores have raised the revision, the second without a safety backup.
  expect(outcome.stdout).toContain(`${KEYS + 1} keys, revision ${saved + 3 * BILLION}`);
  for (const name of ['a', 'b']) {
    expect(existsSync(join(dataDir, name, 'member', 'snap', 'db'))).toBe(true);
  }
  const again = await binnacle('restore', '--from', destination, ...args);
  expect(again.stderr).toContain('is not empty, and a restore never overwrites data');
});

test('a peer port rejects a restore that is incomplete or meant for another cluster', async () => {
  const other = await startCluster();
  try {
    const { peerUrl } = other.member(0);
    const survey = JSON.parse((await ask(peerUrl, 'GET', '/binnacle/survey')).body) as {
      clusterId: string;
      generation: number;
    }; // the member's own response
    expect(survey).toMatchObject({ name: 'm1', generation: 1, isLearner: false });
    const headers = {
      'x-etcd-cluster-id': survey.clusterId,
      'x-binnacle-members': `m1=${peerUrl}`,
      'x-binnacle-token': 't',
      'x-binnacle-revision-bump': '0',
      'x-binnacle-sha256': '00',
    };
    const put = (path: string, more = {}) =>
      ask(peerUrl, 'PUT', path, { ...headers, ...more }, Buffer.alloc(100_000));
    expect(await put('/binnacle/restore/2')).toMatchObject({ status: 400 });
    expect(await put('/binnacle/restore/1')).toMatchObject({ status: 409 });
    expect(await put('/binnacle/restore/2', { 'x-etcd-cluster-id': 'abc' })).toMatchObject({
      status: 412,
    });
    expect(await ask(peerUrl, 'POST', '/binnacle/restore/2/commit', headers)).toMatchObject({
      status: 409,
    });
    expect(readdirSync(other.directory).filter((name) => name.includes('staged'))).toEqual([]);
    await other.untilHealthy();
  } finally {
    await other.stop();
  }
});

function ask(
  url: string,
  method: string,
  path: string,
  headers: Record<string, string> = {},
  body?: Buffer,
): Promise<{ status: number; body: string }> {
  return new Promise((resolve, reject) => {
    const call = request(new URL(path, url), { method, headers, agent: false }, (response) => {
      let text = '';
      response.on('data', (bytes: Buffer) => (text += bytes.toString()));
      response.once('end', () => resolve({ status: response.statusCode ?? 0, body: text }));
    });
    call.once('error', reject);
    call.end(body);
  });
}
