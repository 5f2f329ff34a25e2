// Compares the usage that real members report with a count of their data.
import { expect, test } from 'vitest';
import { textFromUtf8 } from '../../../node/src/foundation/base/index.ts';
import { Client, type UsageResult } from '../../../node/src/foundation/client/index.ts';
import { startCluster, type TestCluster } from '../../support/cluster.ts';
import { runBinnacle } from '../../support/run-binnacle.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';

/** [keys, live, history] by prefix, from each member. */
async function sizesTold(client: Client, cluster: TestCluster) {
  const reports = await Promise.all(cluster.endpoints.map((url) => client.usage.report(url)));
  return reports.map(sizesOf);
}

const sizesOf = ({ prefixes }: UsageResult): Record<string, number[]> =>
  Object.fromEntries(
    prefixes
      .filter(({ keys, historyBytes }) => keys + historyBytes > 0)
      .map((use) => [textFromUtf8(use.prefix), [use.keys, use.liveBytes, use.historyBytes]]),
  );

test(
  'members report the same prefix sizes, even after a compaction, a restart and a snapshot',
  { timeout: 180_000 },
  async () => {
    const flags = ['--snapshot-count', '50', '--snapshot-catchup-entries', '10'];
    const cluster = await startCluster({ members: 3, flags });
    const client = new Client({ endpoints: cluster.endpoints });
    try {
      const away = cluster.member(2);
      for (let i = 0; i < 10; i++) await client.put(`/registry/pods/a/${i}`, 'x'.repeat(i));
      await away.kill();
      // More entries than the others retain, so it needs a snapshot.
      for (let i = 0; i < 300; i++) await client.put(`/registry/pods/a/${i % 20}`, `value ${i}`);
      await client.put('/registry/secrets/s', 'secret');
      await client.delete('/registry/pods/a/7');
      away.start();
      await cluster.untilHealthy();
      const [first] = await sizesTold(client, cluster);
      expect(first).toMatchObject({
        '/registry/pods/': [19, expect.any(Number), expect.any(Number)],
        '/registry/secrets/': [1, expect.any(Number), 0],
      });
      await eventually('the same from all', async () => {
        const all = await sizesTold(client, cluster);
        return all.every((one) => JSON.stringify(one) === JSON.stringify(first));
      });

      const { revision } = (await client.put('/registry/secrets/s', 'secret')).header;
      await client.compact(revision, { physical: true });
      await eventually('no history', async () => {
        const all = await sizesTold(client, cluster);
        return all.every((one) => Object.values(one).every(([, , history]) => history === 0));
      });
      const [before] = await sizesTold(client, cluster);
      await cluster.member(0).kill();
      cluster.member(0).start();
      await cluster.untilHealthy();
      expect((await sizesTold(client, cluster))[0]).toEqual(before);
    } finally {
      client.close();
      await cluster.stop();
    }
  },
);

test('clients, reads, watchers, events and renewals are reported by the member that serves them', async () => {
  const cluster = await startCluster();
  const [url = ''] = cluster.endpoints;
  const client = new Client({ endpoints: [url] });
  try {
    const watch = client.watch('/registry/pods/', { prefix: true }, { events: () => {} });
    const lease = await client.leases.grant(60);
    await eventually('the watcher', async () => {
      const { prefixes } = await client.usage.report(url);
      return prefixes.some(({ watchers }) => watchers === 1);
    });
    await client.put('/registry/pods/a', 'x', { lease: lease.id });
    await client.leases.keepAliveOnce(lease.id);
    for (let i = 0; i < 3; i++) await client.get('/registry/pods/a');
    const { prefixes, clients, header } = await client.usage.report(url);
    expect(prefixes).toHaveLength(1);
    expect(prefixes[0]).toMatchObject({
      keys: 1,
      writes: 1,
      reads: 3,
      watchers: 1,
      events: 1,
      leaseRenewals: 1,
    });
    expect(clients).toHaveLength(1);
    expect(clients[0]).toMatchObject({ address: '127.0.0.1', watchers: 1 });
    expect(clients[0]?.requests).toBeGreaterThan(6);
    expect(clients[0]?.cpuMicros).toBeGreaterThan(0);
    watch.cancel();

    const { code, stdout } = await runBinnacle([
      'top',
      '-o',
      'json',
      '--interval',
      '100ms',
      '--endpoints',
      url,
    ]);
    expect(code).toBe(0);
    expect(JSON.parse(stdout)).toMatchObject({
      members: [{ id: header.memberId.toString(16) }],
      prefixes: [{ prefix: '/registry/pods/', keys: 1, reads: 3, events: 1 }],
    });

    for (const name of ['root', 'ann']) await client.auth.addUser(name, 'pw');
    await client.auth.addRole('root');
    await client.auth.grantRole('root', 'root');
    await client.auth.enable();
    const once = ['top', '--once', '--interval', '100ms', '--endpoints', url, '--user'];
    expect(await runBinnacle([...once, 'ann:pw'])).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('only root can read usage'),
    });
    expect(await runBinnacle([...once, 'root:pw'])).toMatchObject({
      code: 0,
      stdout: expect.stringContaining('/registry/pods/'),
    });
  } finally {
    client.close();
    await cluster.stop();
  }
});
