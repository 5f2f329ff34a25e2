// Odd values for every public method: a call works or names its argument, and harms no other call.
import { Readable } from 'node:stream';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import * as api from '../../../node/src/foundation/client/index.ts';
import { unlessAborted } from '../../../node/src/foundation/client/retry.ts';
import { sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { startCluster, type TestCluster } from '../../support/cluster.ts';
import { startCuttingProxy } from '../../support/cutting-proxy.ts';
import { oddCalls } from './odd-calls.ts';

const { Client } = api;

let cluster: TestCluster;
let client: api.Client;
beforeAll(async () => {
  cluster = await startCluster({ tls: true, flags: ['--bcrypt-cost=4', '--unsafe-no-fsync'] });
  client = new Client({ endpoints: cluster.endpoints, tls: cluster.clientTls! });
});
afterAll(() => (client.close(), cluster.stop()));

test('an odd argument works or is named, and harms no other call', async () => {
  const session = await client.session();
  const listener = { events: vi.fn(), resumed: vi.fn(), end: vi.fn() };
  await client.watch('bystander', {}, listener).created;
  const wrong: string[] = [];
  for (const { title, name, call } of oddCalls(
    api,
    session,
    await fc.sample(fc.anything(), { numRuns: 3 }),
  )) {
    try {
      await unlessAborted(call(), AbortSignal.timeout(5_000));
    } catch (error) {
      const { status, message } = error as api.StatusError;
      const isOfServer = status !== undefined && status !== api.GrpcStatus.Internal;
      const isNamed = message.toLowerCase().includes(name.toLowerCase().replace(/s$/, ''));
      if (!isOfServer && !isNamed && !(error instanceof api.InvalidValueError))
        wrong.push(`${title}: ${message}`);
    }
  }
  expect(wrong).toEqual([]);
  await client.put('bystander', '');
  await expect.poll(() => listener.events).toHaveBeenCalledOnce();
  expect([listener.resumed.mock.calls, listener.end.mock.calls, session.signal.aborted]).toEqual([
    [],
    [],
    false,
  ]);
});

test('a value of another type is rejected, not converted', async () => {
  for (const options of [{ prefix: 1 }, { limit: '5' }, { timeoutMs: '5' }])
    // @ts-expect-error each option has the wrong type
    await expect(client.range('a', options)).rejects.toThrow(TypeError);
  // @ts-expect-error a lease is not a boolean
  await expect(client.put('a', '', { lease: false })).rejects.toThrow('lease is false');
});

test('a missing key compares as 0, and a URL is an endpoint', async () => {
  const endpoints = cluster.endpoints.map((url) => new URL(url));
  // @ts-expect-error an untyped caller could pass URL objects
  using other = new Client({ endpoints, tls: cluster.clientTls! });
  const kv = await other.get('missing');
  const { succeeded } = await other
    .txn()
    .if(api.compare.modRevision('missing', '=', kv?.modRevision))
    .if(api.compare.lease('missing', '=', kv?.lease))
    .thenDo(api.op.put('missing', ''))
    .commit();
  expect([succeeded, (await other.get('missing'))?.lease]).toEqual([true, 0n]);
  using watch = other.watch('missing', { timeoutMs: 0 });
  expect(await watch.created).toBeGreaterThan(0);
});

test('an order is honored, and an option that a method cannot honor is rejected', async () => {
  using other = new Client({ endpoints: cluster.endpoints, tls: cluster.clientTls! });
  for (const key of ['b', 'c', 'a']) await other.put(`sorted/${key}`, key);
  const all = async (options: object) => {
    const pages = other.getAll('sorted/', { prefix: true, pageSize: 2, ...options });
    return (await Readable.from(pages).toArray()).map((kv: api.KeyValue) => kv.text()).join('');
  };
  expect(await all({ sort: { by: 'key', order: 'desc' } })).toBe('cba');
  expect(await all({ sort: { by: 'create' } })).toBe('bca');

  const prefix = ['sorted/', { prefix: true }];
  const calls: Record<string, () => Promise<unknown>> = {
    'no limit': () => all({ limit: 1 }),
    'no countOnly': () => all({ countOnly: true }),
    'sort.direction': () => all({ sort: { by: 'key', direction: -1 } }),
    '"down"': () => all({ sort: { by: 'key', order: 'down' } }),
    // @ts-expect-error a misspelt option
    '"prefx"': () => other.range('sorted/', { prefx: true }),
    // @ts-expect-error an unknown option
    '"leaseId"': () => other.put('sorted/d', '', { leaseId: 5n }),
    // @ts-expect-error a lease in place of the options
    'must be an object': () => other.put('sorted/d', '', 5n),
    // @ts-expect-error text in place of a boolean
    'must be a boolean': () => other.delete('sorted/', { prefix: 'false' }),
    'tx.get': () => other.transaction((tx) => Reflect.apply(tx.get, tx, prefix)),
    'tx.delete': () => other.transaction((tx) => Reflect.apply(tx.delete, tx, prefix)),
    // @ts-expect-error a misspelt option
    '"tsl"': async () => new Client({ endpoints: cluster.endpoints, tsl: {} }),
  };
  for (const [text, call] of Object.entries(calls)) await expect(call).rejects.toThrow(text);
  // Each would count as true, and delete the whole prefix.
  for (const odd of [Promise.resolve(false), () => false, Buffer.from('a'), [], -1])
    // @ts-expect-error none of them is a boolean
    await expect(other.delete('sorted/', { prefix: odd })).rejects.toThrow('a boolean');
  // Each would count as a revision that no key has reached, or as none.
  for (const odd of [new Date(), []])
    await expect(all({ minModRevision: odd })).rejects.toThrow('a finite number');
  expect(await all({})).toBe('abc');
});

test('a watch fails with wrong TLS settings, but waits for a member that is down', async () => {
  const { endpoints, clientTls } = cluster;
  const plain = endpoints.map((url) => url.replace('https', 'http'));
  for (const options of [
    { endpoints },
    { endpoints, tls: { caFile: clientTls!.caFile } },
    { endpoints: plain },
  ]) {
    using wrong = new Client({ ...options, timeoutMs: 200 });
    await expect(wrong.watch('a').created).rejects.toThrow('certificate');
  }
  await cluster.member(0).kill();
  const proxy = await startCuttingProxy(Number(new URL(endpoints[0]!).port));
  onTestFinished(() => proxy.close());
  using early = new Client({
    endpoints: [...endpoints, `http://127.0.0.1:${proxy.port}`],
    tls: clientTls!,
    timeoutMs: 200,
  });
  const { created } = early.watch('a');
  await expect(early.watch('a', { timeoutMs: 300 }).created).rejects.toThrow('deadline exceeded');
  await sleep(200);
  early.setEndpoints(endpoints);
  cluster.member(0).start();
  expect(await created).toBeGreaterThan(0);
});
