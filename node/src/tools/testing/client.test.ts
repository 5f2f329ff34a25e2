// The client's conveniences against a real member: namespaces, `using` and JSON.
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import {
  Client,
  compare,
  isEtcdError,
  json,
  Mutex,
  op,
  type KeyValue,
} from '../../foundation/client/index.ts';
import { TestServer } from './index.ts';

let server: TestServer;
let client: Client;

beforeAll(async () => {
  server = await TestServer.start();
  client = new Client({ endpoints: [server.endpoint] });
});

afterAll(async () => {
  client.close();
  await server.stop();
});

beforeEach(() => client.delete('', { prefix: true }));

const keysOf = (kvs: readonly KeyValue[]): string[] => kvs.map((kv) => kv.keyText());
const allKeys = async (of: Client): Promise<string[]> =>
  keysOf((await of.range('', { prefix: true })).kvs);

test('a namespace sees only its own keys, even for ranges to the end of the keyspace', async () => {
  const inside = client.namespace('app/');
  for (const key of ['a', 'app/a', 'app/b', 'app/c', 'app0', 'z']) await client.put(key, key);
  expect(await allKeys(inside)).toEqual(['a', 'b', 'c']);
  expect(keysOf((await inside.range('b', { fromKey: true })).kvs)).toEqual(['b', 'c']);
  expect(keysOf((await inside.range('a', { rangeEnd: 'c' })).kvs)).toEqual(['a', 'b']);
  expect((await inside.get('a'))?.text()).toBe('app/a');
  const paged: string[] = [];
  for await (const kv of inside.getAll('', { prefix: true, pageSize: 1 })) paged.push(kv.keyText());
  expect(paged).toEqual(['a', 'b', 'c']);
  const { deleted, prevKvs } = await inside.delete('b', { fromKey: true, prevKv: true });
  expect([deleted, keysOf(prevKvs)]).toEqual([2, ['b', 'c']]);
  expect((await inside.put('a', 'x', { prevKv: true })).prevKv?.keyText()).toBe('a');
  expect(await allKeys(client)).toEqual(['a', 'app/a', 'app0', 'z']);
});

test('a namespace of 0xff bytes extends to the end of the keyspace', async () => {
  const last = client.namespace(new Uint8Array([0xff, 0xff]));
  await last.put('a', '1');
  await client.put('a', '2');
  expect(await allKeys(last)).toEqual(['a']);
});

test('an empty key is also rejected in a namespace', async () => {
  const inside = client.namespace('app/');
  const isEmptyKey = (error: unknown): boolean => isEtcdError(error, 'EmptyKey');
  await expect(inside.put('', 'x')).rejects.toSatisfy(isEmptyKey);
  await expect(inside.get('')).rejects.toSatisfy(isEmptyKey);
  await expect(inside.txn().thenDo(op.put('', 'x')).commit()).rejects.toSatisfy(isEmptyKey);
});

test('transactions, including nested ones, stay in the namespace', async () => {
  const inside = client.namespace('app/').namespace('jobs/');
  await client.put('1', 'outside');
  const nested = inside.txn().if(compare.missing('2')).thenDo(op.put('2', 'two'));
  const result = await inside
    .txn()
    .if(compare.missing('1'), compare.version('', '=', 0, { prefix: true }))
    .thenDo(op.put('1', 'one'), op.txn(nested), op.delete('3'))
    .elseDo(op.get('1'))
    .commit();
  expect(result.succeeded).toBe(true);
  const read = await inside
    .txn()
    .thenDo(op.get('', { prefix: true }), op.put('1', 'uno', { prevKv: true }))
    .commit();
  if (!read.succeeded) throw new Error('a transaction without conditions succeeds');
  expect(keysOf(read.results[0].kvs)).toEqual(['1', '2']);
  expect(read.results[1].prevKv?.keyText()).toBe('1');
  expect(await allKeys(client)).toEqual(['1', 'app/jobs/1', 'app/jobs/2']);
});

test('watches, leases and locks in a namespace use its keys', async () => {
  const inside = client.namespace('app/');
  using watch = inside.watch('', { prefix: true, prevKv: true });
  await watch.created;
  await using lease = await inside.leases.hold(60);
  await client.put('elsewhere', '1', { lease });
  await inside.put('here', '1', { lease });
  await inside.put('here', '2', { lease: lease.id });
  const seen: unknown[] = [];
  for await (const { events } of watch) {
    for (const { kv, prevKv } of events) seen.push([kv.keyText(), prevKv?.keyText()]);
    if (seen.length === 2) break;
  }
  expect(seen).toEqual([
    ['here', undefined],
    ['here', 'here'],
  ]);
  const keysAt = async (of: Client): Promise<string[]> =>
    (await of.leases.timeToLive(lease, { keys: true })).keys.map((key) =>
      Buffer.from(key).toString(),
    );
  expect(await keysAt(inside)).toEqual(['here']);
  expect((await keysAt(client)).sort()).toEqual(['app/here', 'elsewhere']);
  await using session = await inside.session();
  await using lock = await new Mutex(session, 'lock').lock();
  expect((await client.get(`app/${lock.key}`))?.createRevision).toBe(lock.revision);
  expect((await inside.txn().if(lock.isHeld()).commit()).succeeded).toBe(true);
});

test('resources declared with `using` are closed at the end of the block', async () => {
  let ended = false;
  {
    using _watch = client.watch('a', {}, { events: () => undefined, end: () => (ended = true) });
    await using lease = await client.leases.hold(60);
    await client.put('leased', 'x', { lease });
    await using again = await client.leases.hold(60);
    await client.leases.revoke(again); // revoked before the block ends
    await using kept = await client.leases.hold(60, { id: 7n });
    kept.release();
  }
  expect(ended).toBe(true);
  expect(await client.get('leased')).toBeUndefined();
  expect(await client.leases.list()).toEqual([7n]); // released, not revoked
  await client.leases.revoke(7n);
});

test('JSON values round-trip and can be validated', async () => {
  const parse = (value: unknown): { n: number } => {
    if (typeof value === 'object' && value && 'n' in value && typeof value.n === 'number')
      return { n: value.n };
    throw new TypeError('not a job');
  };
  await client.put('job', json({ n: 1, more: true }));
  expect((await client.get('job'))?.json(parse)).toEqual({ n: 1 });
  await client.put('job', json('text'));
  expect((await client.get('job'))?.json()).toBe('text');
  const kv = await client.get('job');
  expect(() => kv?.json(parse)).toThrow('not a job');
  expect(() => json(undefined)).toThrow('cannot serialize undefined');
  // @ts-expect-error an untyped caller could pass an object
  await expect(client.put('job', { n: 1 })).rejects.toThrow(
    'strings or bytes, not object: see json()',
  );
});
