import { once } from 'node:events';
import { request, type IncomingMessage } from 'node:http';
import { json } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import {
  Client,
  compare,
  Election,
  isEtcdError,
  Mutex,
  op,
} from '../../foundation/client/index.ts';
import { TestServer } from './index.ts';

test('the in-memory server behaves like a cluster', async () => {
  await using server = await TestServer.start();
  using client = new Client({ endpoints: [server.endpoint] });
  await client.put('b', '1');
  using watch = client.watch('b', { startRevision: 1, prevKv: true });
  const lease = await client.leases.grant(60);
  await client.put('b', '2', { lease });
  await client.leases.revoke(lease);
  const seen: unknown[] = [];
  for await (const { events } of watch) {
    for (const { type, kv, prevKv } of events) seen.push([type, kv.text(), prevKv?.text()]);
    if (seen.length === 3) break;
  }
  expect(seen).toEqual([
    ['put', '1', undefined],
    ['put', '2', '1'],
    ['delete', '', '2'],
  ]);
  const { succeeded, results } = await client
    .txn()
    .if(compare.missing('b'))
    .thenDo(op.put('b', '3'), op.get('', { prefix: true, keysOnly: true }))
    .commit();
  expect(succeeded && results[1].kvs.map((kv) => kv.keyText())).toEqual(['b']);
  const { revision } = await client.compact((await client.put('b', '4')).revision);
  await expect(client.get('b', { revision: revision - 1 })).rejects.toSatisfy((error) =>
    isEtcdError(error, 'Compacted'),
  );
  const { members } = await client.cluster.list();
  expect(members.map((each) => each.clientUrls)).toEqual([[server.endpoint]]);
});

test('users can authenticate', async () => {
  await using server = await TestServer.start();
  using client = new Client({ endpoints: [server.endpoint] });
  await client.auth.addRole('root');
  await client.auth.addUser('root', 'secret');
  await client.auth.grantRole('root', 'root');
  await client.auth.enable();
  using root = new Client({ endpoints: [server.endpoint], user: 'root', password: 'secret' });
  expect(await root.auth.users()).toEqual(['root']);
  using other = new Client({ endpoints: [server.endpoint], user: 'root', password: 'wrong' });
  await expect(other.get('a')).rejects.toSatisfy((error) => isEtcdError(error, 'AuthFailed'));
});

test('servers are independent, and a port conflict is reported', async () => {
  await using one = await TestServer.start();
  await using other = await TestServer.start();
  using client = new Client({ endpoints: [one.endpoint] });
  using stranger = new Client({ endpoints: [other.endpoint] });
  await client.put('a', '1');
  expect(await stranger.get('a')).toBeUndefined();
  const port = Number(new URL(one.endpoint).port);
  await expect(TestServer.start({ port })).rejects.toThrow(/EADDRINUSE.*127\.0\.0\.1/);
});

test('locks and leadership end with their session, including through `await using`', async () => {
  await using server = await TestServer.start();
  using client = new Client({ endpoints: [server.endpoint] });
  {
    await using session = await client.session();
    await new Mutex(session, 'lock').lock();
    await new Election(session, 'office').campaign('me');
    expect(await client.count('', { prefix: true })).toBe(2);
  }
  expect(await client.count('', { prefix: true })).toBe(0);
});

test('the lock service waits for the owner', async () => {
  await using server = await TestServer.start();
  using client = new Client({ endpoints: [server.endpoint] });
  await client.put('lock/owner', '');
  const call = request(`${server.endpoint}/v3/lock/lock`, { method: 'POST' });
  const responded = once(call.end(JSON.stringify({ name: btoa('lock') })), 'response');
  await expect.poll(() => client.count('lock/', { prefix: true })).toBe(2);
  await client.delete('lock/owner');
  const [response] = (await responded) as [IncomingMessage];
  expect(await json(response)).toHaveProperty('key');
});
