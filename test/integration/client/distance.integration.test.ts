// A transfer over a distant link must not take a round trip for each 64 KiB. The proxy counts
// round trips instead of time, so a busy machine does not change the result.
import { once } from 'node:events';
import { connect, createServer, type AddressInfo } from 'node:net';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { startCluster, type TestCluster } from '../../support/cluster.ts';
import { scratchDirectory, serverBinary } from '../../support/paths.ts';
import { run } from '../../support/process.ts';

const VALUE = Buffer.alloc(1_000_000, 'v');
/** Long enough for the other side to send all that its window allows. */
const QUIET_MS = 100;

let cluster: TestCluster;
beforeAll(async () => void (cluster = await startCluster()));
afterAll(() => cluster.stop());

/** Holds the bytes of both directions until neither side sends more. */
async function roundsOf(
  work: (client: Client, endpoint: string) => Promise<unknown>,
): Promise<number> {
  const { hostname: host, port } = new URL(cluster.endpoints[0]!);
  const held: (() => void)[] = [];
  let rounds = 0;
  const timer = setTimeout(() => {
    rounds++;
    for (const deliver of held.splice(0)) deliver();
  }, QUIET_MS);
  const proxy = createServer((near) => {
    const far = connect({ host, port: Number(port) });
    for (const [from, to] of [
      [near, far],
      [far, near],
    ] as const)
      from
        .on('data', (bytes) => {
          held.push(() => to.write(bytes));
          timer.refresh();
        })
        .on('error', () => {})
        .on('close', () => to.destroy());
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  const endpoints = [`127.0.0.1:${(proxy.address() as AddressInfo).port}`];
  using client = new Client({ endpoints, timeoutMs: 60_000 });
  await client.get('connect');
  const before = rounds;
  await work(client, endpoints[0]!).finally(() => proxy.close());
  return rounds - before;
}

test('a megabyte is written, read and watched in a few round trips', async () => {
  // With windows of 64 KiB, each would take 30 rounds.
  expect(await roundsOf((client) => client.put('large', VALUE))).toBeLessThan(15);
  expect(await roundsOf((client) => client.get('large'))).toBeLessThan(15);
  const watch = async (client: Client) => {
    for await (const _ of client.watch('large', { startRevision: 1 })) return;
  };
  expect(await roundsOf(watch)).toBeLessThan(15);
});

test('commands copy four megabytes in a few round trips', async () => {
  using client = new Client({ endpoints: cluster.endpoints });
  for (let n = 0; n < 4; n++) await client.put(`copied/${n}`, VALUE);
  const cwd = scratchDirectory('distance');
  for (const line of [
    'ctl get copied/ --prefix --stream',
    'ctl snapshot save a.db',
    'backup save backups',
  ]) {
    const rounds = await roundsOf(async (_, endpoint) => {
      const args = [...line.split(' '), `--endpoints=${endpoint}`];
      expect(await run(serverBinary, args, { cwd })).toMatchObject({ code: 0 });
    });
    // With windows of 64 KiB, each would take 120 rounds.
    expect(rounds, line).toBeLessThan(40);
  }
});
