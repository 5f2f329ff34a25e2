// A member tells its clients to come, or to go, only when that helps them.
import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { freePorts } from '../../../node/src/foundation/platform/testing/ports.ts';
import { startCluster, type TestCluster } from '../../support/cluster.ts';

let cluster: TestCluster;
let metricsUrl: string;

beforeAll(async () => {
  metricsUrl = `http://127.0.0.1:${(await freePorts(1))[0]}`;
  const launch = () => ({ env: { ETCD_LISTEN_METRICS_URLS: metricsUrl } });
  const place = (index: number) => (index === 0 ? { launch } : {});
  cluster = await startCluster({ members: 3, place, flags: ['--election-timeout', '2000'] });
});
afterAll(() => cluster.stop());

test('a member keeps its clients while the others are paused', async () => {
  const member = cluster.member(0);
  const others = cluster.members.slice(1);
  const redirections = () => readFileSync(member.logFile, 'utf8').split('sending clients').length;
  using client = new Client({ endpoints: [member.clientUrl], timeoutMs: 60_000 });
  const before = redirections();
  for (const other of others) other.pause();
  const readiness = async () => (await fetch(`${metricsUrl}/readyz`)).text();
  await expect.poll(readiness).toContain('cannot reach a quorum');
  expect(redirections()).toBe(before);
  for (const other of others) other.resume();
  await client.get('key');
});

test('/readyz succeeds only once the client port is open', async () => {
  const member = cluster.member(0);
  await member.restart();
  // Without this check, the others pass long before the port opens.
  const status = async () => (await fetch(`${metricsUrl}/readyz?exclude=linearizable_read`)).status;
  await expect.poll(status, { interval: 5 }).toBe(200);
  expect((await fetch(`${member.clientUrl}/version`)).status).toBe(200);
});

test('a member that waits for a quorum to start is unreachable for JSON clients', async () => {
  const member = cluster.member(0);
  await Promise.all(cluster.members.map((one) => one.kill()));
  member.start();
  await expect.poll(() => cluster.get(member, '/health')).toContain('the member is starting');
  const renewal = fetch(`${member.clientUrl}/v3/lease/keepalive`, { method: 'POST', body: '{}' });
  await expect(renewal).rejects.toThrow('fetch failed');
});
