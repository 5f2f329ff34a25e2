// A cluster permanently loses two of three disks: `binnacle doctor` diagnoses it, and `binnacle
// recover` repairs it.
import { once } from 'node:events';
import { rm, symlink } from 'node:fs/promises';
import { createServer, type AddressInfo } from 'node:net';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { startCluster, type TestCluster } from '../../support/cluster.ts';
import { runBinnacle, type Outcome } from '../../support/run-binnacle.ts';

const KEYS = 10;
let cluster: TestCluster;

beforeAll(async () => {
  cluster = await startCluster({ members: 3, tls: true });
});
afterAll(() => cluster?.stop());

function run(...args: string[]): Promise<Outcome> {
  const { caFile, certFile, keyFile } = cluster.clientTls!;
  const environment = {
    ETCDCTL_ENDPOINTS: cluster.endpoints.join(','),
    ETCDCTL_CACERT: caFile,
    ETCDCTL_CERT: certFile,
    ETCDCTL_KEY: keyFile,
  };
  return runBinnacle(args, environment);
}

interface Finding {
  /** Set for findings about a reachable member. */
  readonly member?: string;
  readonly cluster?: object;
  readonly severity: string;
  readonly what: string;
}

async function findings(): Promise<Finding[]> {
  const { stdout } = await run('doctor', '-w', 'json');
  return (JSON.parse(stdout) as Finding[]).filter((one) => !one.member && !one.cluster);
}

async function keysLeft(): Promise<number> {
  const { stdout, stderr } = await run('ctl', 'get', 'k', '--prefix', '--count-only', '-w', 'json');
  expect(stderr).toBe('');
  return (JSON.parse(stdout) as { count: number }).count;
}

test('a healthy cluster is reported as healthy', async () => {
  for (let i = 0; i < KEYS; i++)
    expect(await run('ctl', 'put', `k${i}`, `v${i}`)).toMatchObject({ code: 0 });
  const { code, stdout } = await run('doctor');
  expect({ code, stdout }).toEqual({
    code: 0,
    stdout: 'The cluster is serving.\n3 of 3 members responded; 3 voting.\nNo problems found.\n',
  });
});

test('a command exits even if a host accepts the connection and never responds', async () => {
  const silent = createServer((socket) => socket.on('error', () => {})).listen(0, '127.0.0.1');
  await once(silent, 'listening');
  const endpoint = `https://127.0.0.1:${(silent.address() as AddressInfo).port}`;
  try {
    const asked = await run('ctl', `--endpoints=${endpoint}`, '--command-timeout=1s', 'get', 'k');
    expect(asked).toMatchObject({ code: 1, stdout: '' });
    expect(asked.stderr).not.toBe('');
  } finally {
    silent.close();
  }
});

test('running members’ disks are not touched', async () => {
  const { code, stderr } = await run('recover', cluster.member(0).dataDir);
  expect(code).not.toBe(0);
  expect(stderr).toMatch(/lock|use|running/i);
});

test('a member that is down is a warning, and a lost quorum is critical', async () => {
  await cluster.member(2).stop();
  expect(await findings()).toEqual([
    expect.objectContaining({
      severity: 'warning',
      what: expect.stringMatching(/m3 is unreachable; one more failure/),
    }),
  ]);
  await cluster.member(1).kill();
  const [worst] = await findings();
  expect(worst).toMatchObject({
    severity: 'critical',
    what: expect.stringMatching(/quorum is lost: 1 of 3 voting members are reachable.*m2, m3/),
  });
});

test('recovery is rejected while a quorum of disks exists', async () => {
  await cluster.member(0).stop();
  const { code, stderr } = await run(
    'recover',
    cluster.member(0).dataDir,
    cluster.member(1).dataDir,
  );
  expect(code).not.toBe(0);
  expect(stderr).toMatch(/2 of 3 voters, which is a quorum: start the members normally/);
});

test('a data directory that cannot be renamed is rejected before any prompt or change', async () => {
  const { dataDir } = cluster.member(1);
  const link = `${dataDir}-link`;
  await symlink(dataDir, link);
  const { code, stderr } = await run('recover', '--force', cluster.member(0).dataDir, link);
  expect(code).not.toBe(0);
  expect(stderr).toMatch(/is a symbolic link/);
});

test('the cluster recovers from the last disk with all acknowledged writes', async () => {
  for (const i of [1, 2]) await rm(cluster.member(i).dataDir, { recursive: true });
  const { dataDir } = cluster.member(0);
  const asked = await run('recover', dataDir);
  expect(asked.stdout).toMatch(/Newest: m1/);
  expect(asked.stdout).toMatch(
    /What would be lost:\n {2}- writes after index \d+ that exist only on the 2/,
  );
  const clusterId = /add --yes (?<id>[0-9a-f]+)/.exec(asked.stderr)?.groups?.['id'] ?? '';
  expect((await run('recover', dataDir, '--yes', 'abc')).stderr).toMatch(/--yes is abc/);

  const done = await run('recover', dataDir, '--yes', clusterId);
  expect(done).toMatchObject({ code: 0, stderr: '' });
  cluster.member(0).start();
  await cluster.untilHealthy();
  expect(await keysLeft()).toBe(KEYS);
  expect(await run('ctl', 'put', 'k-after', 'recovery')).toMatchObject({ code: 0 });
  expect((await findings()).map(({ severity, what }) => `${severity}: ${what}`)).toEqual([
    expect.stringMatching(/^note: there is only one voting member/),
  ]);
});
