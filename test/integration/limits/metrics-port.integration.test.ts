// The metrics port is open to callers who may not read keys.
import { expect, onTestFinished, test } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { freePorts } from '../../../node/src/foundation/platform/testing/ports.ts';
import { startCluster } from '../../support/cluster.ts';

async function start(...flags: string[]) {
  const url = `http://127.0.0.1:${(await freePorts(1))[0]}`;
  const cluster = await startCluster({ flags: [`--listen-metrics-urls=${url}`, ...flags] });
  onTestFinished(() => cluster.stop());
  return { cluster, get: async (path: string) => (await fetch(`${url}${path}`)).text() };
}

test.each([
  [[], false],
  [['--metrics-public-prefixes'], true],
])('without users and with the flags %j, it names keys: %s', async (flags, isPublic) => {
  const { cluster, get } = await start(...flags);
  using client = new Client({ endpoints: cluster.endpoints });
  await client.put('/customers/acme/plan', 'x');
  expect(await cluster.get(cluster.member(0), '/metrics')).toContain('"/customers/acme/"');
  const text = await get('/metrics');
  expect(text).toContain('\netcd_server_has_leader 1\n');
  expect(text.includes('acme')).toBe(isPublic);
});

test('/debug/vars shows the command line without its secrets', async () => {
  const { get } = await start('--discovery-password', 'hunter2', '--discovery-user=joe:hunter3');
  const text = await get('/debug/vars');
  expect(text).toContain('--discovery-password');
  expect(text).not.toContain('hunter');
});
