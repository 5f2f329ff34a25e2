// The console's queries against a real member.
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { Client, op } from '../../foundation/client/index.ts';
import { freePortRange } from '../../foundation/platform/testing/ports.ts';
import { TestServer } from '../testing/index.ts';
import { ClusterReads } from './cluster-reads.ts';
import { differenceOf, earlierVersions, versionsOf } from './history.ts';
import { importKeys } from './import.ts';
import { leasesOf } from './leases.ts';
import type { Versions } from './messages.ts';
import { exportEntries } from './selection.ts';
import { levelOf } from './tree.ts';
import { countPrefixes } from './usage.ts';

const { signal } = new AbortController();
let server: TestServer;
let client: Client;
let reads: ClusterReads;

beforeAll(async () => {
  server = await TestServer.start();
  client = new Client({ endpoints: [server.endpoint] });
  reads = new ClusterReads(client);
  for (let i = 0; i < 40; i++) {
    const puts = Array.from({ length: 100 }, (_, k) => op.put(`many/${i % 4}/${i}-${k}`, 'value'));
    await client
      .txn()
      .thenDo(...puts)
      .commit();
  }
  for (const key of ['/a/b/c', '/a/b/d', 'x', 'x/', 'x/y', 'xy']) await client.put(key, 'v');
});
afterAll(async () => {
  client.close();
  await server.stop();
});

async function allOf<T>(lines: AsyncIterable<T>): Promise<T[]> {
  const all: T[] = [];
  for await (const line of lines) all.push(line);
  return all;
}

/** Describes each version by its revision relative to `revision`. */
const tellFrom = (revision: number) => async (found: Promise<Omit<Versions, 'isStale'>>) => {
  const { versions, end = [] } = await found;
  return versions.map((one) => `${one.type} ${one.modRevision - revision}`).concat(end);
};

async function entriesOf(prefix: string): Promise<string[]> {
  const { entries } = await levelOf(reads, { prefix: Buffer.from(prefix) }, signal);
  return entries.map(({ kind, key }) => `${kind} ${key}`);
}

test('a level lists each folder once, alongside keys with the same name', async () => {
  expect(await entriesOf('')).toEqual([
    ...['folder /a/', 'folder many/', 'key x', 'folder x/', 'key xy'],
  ]);
  expect(await entriesOf('/a/')).toEqual(['folder /a/b/']);
  expect(await entriesOf('x/')).toEqual(['key x/', 'key x/y']);
  expect(await entriesOf('none/')).toEqual([]);
});

test('the content of folders is skipped', async () => {
  const range = vi.spyOn(client, 'range');
  expect(await entriesOf('many/')).toHaveLength(4);
  expect(range.mock.calls.length).toBeLessThan(7);
  range.mockRestore();
});

test('history goes back to the creation, and on request to before a deletion', async () => {
  for (const value of ['one', 'two']) await client.put('lived', value);
  await client.delete('lived');
  const { revision } = await client.put('lived', 'again');
  const key = Buffer.from('lived');
  const told = tellFrom(revision);
  expect(await told(versionsOf(reads, key, 50, signal))).toEqual(['put 0', 'created']);
  const former = ['delete -1', 'put -2', 'put -3'];
  expect(await told(earlierVersions(reads, key, revision, signal))).toEqual(former);
  // A version that was current at the compaction is still readable, at a later revision than its
  // own.
  await client.put('other', 'later');
  await client.compact(revision + 1);
  const { versions } = await versionsOf(reads, key, 50, signal);
  const { lines } = await differenceOf(
    reads,
    key,
    { from: 0, to: versions[0]!.readableAt },
    signal,
  );
  expect(lines).toEqual(['+again']);
});

test('history reports where it was compacted', async () => {
  for (const value of ['one', 'two']) await client.put('cut', value);
  await client.delete('cut');
  const { revision } = await client.put('cut', 'again');
  const key = Buffer.from('cut');
  const told = tellFrom(revision);
  await client.compact(revision - 2);
  expect(await told(earlierVersions(reads, key, revision, signal))).toEqual([
    'delete -1',
    'put -2',
  ]);
  await client.compact((await client.put('cut', 'once more')).revision);
  expect(await told(versionsOf(reads, key, 50, signal))).toEqual(['put 1', 'compacted']);
});

test('an export can be imported, skipping keys that another client has written since', async () => {
  await client.put('trip/text', 'a\r\nb');
  await client.put('trip/bytes', Uint8Array.of(0, 255));
  const lines = await allOf(exportEntries(reads, [{ kind: 'folder', key: 'trip/' }], signal));
  // As Windows saves it.
  const file = Buffer.from(`\ufeff${lines.join('').replaceAll('\n', '\r\n')}\r\n`);
  const run = async (revision: number) => {
    const source = (async function* () {
      yield file;
    })();
    const all = await allOf(importKeys(client, { file: source, revision }, signal));
    return all.at(-1)!;
  };
  await client.delete('trip/bytes');
  await client.put('trip/text', 'other');
  const { revision, added, replaced, same } = await run(0);
  expect([added, replaced, same]).toEqual([1, 1, 0]);
  await client.put('trip/text', 'by somebody else');
  expect((await run(revision)).changed).toEqual(['trip/text']);
  expect((await client.get('trip/bytes'))?.value).toEqual(Buffer.from([0, 255]));
  expect((await client.get('trip/text'))?.text()).toBe('by somebody else');
});

test('an import does not bring back a key that was deleted after its preview', async () => {
  const run = async (revision: number) => {
    const file = (async function* () {
      for (const key of ['gone/old', 'gone/new'])
        yield Buffer.from(`{"key":"${key}","value":"v"}\n`);
    })();
    return (await allOf(importKeys(client, { file, revision }, signal))).at(-1)!;
  };
  await client.put('gone/old', 'other');
  const { revision } = await run(0);
  await client.delete('gone/old');
  expect(await run(revision)).toMatchObject({ changed: ['gone/old'], added: 1 });
  await client.compact((await client.put('other', '')).revision);
  await expect(run(revision)).rejects.toThrow('has been compacted');
  expect(await client.get('gone/old')).toBeUndefined();
});

test('a lock waits for an older key of a nested name', async () => {
  const keys: string[] = [];
  for (const name of ['/jobs/backup', '/jobs']) {
    const { id: lease } = await client.leases.grant(600);
    keys.push(`${name}/${lease.toString(16)}`);
    await client.put(keys.at(-1)!, '', { lease });
  }
  const { queues } = await leasesOf(reads, { wanted: undefined, user: '' }, signal);
  expect(queues.map(({ name, entries }) => [name, entries.map(({ key }) => key)])).toEqual([
    ['/jobs/', keys],
    ['/jobs/backup/', keys.slice(0, 1)],
  ]);
});

test('a member that does not respond is not a lost quorum', async () => {
  const endpoint = `http://127.0.0.1:${await freePortRange(1)}`;
  using both = new Client({ endpoints: [endpoint, server.endpoint] });
  const list = vi.spyOn(both.cluster, 'list');
  // The client keeps choosing it, as it does with a member that hangs.
  list.mockImplementation((options) =>
    client.cluster.list.call(both.cluster, { endpoint, ...options }),
  );
  expect(await new ClusterReads(both).view()).toMatchObject({ isStale: false });
});

test('an invalid file is rejected with its first bad line', async () => {
  const file = (async function* () {
    yield Buffer.from('{"key":"a","value":"b"}\nkey,value\n');
  })();
  const done = allOf(importKeys(client, { file, revision: 0 }, signal));
  await expect(done).rejects.toThrow('Line 2 of the file is not valid JSON');
});

test('sizes add up', async () => {
  const lines = await allOf(
    countPrefixes(reads, { prefix: Buffer.from('many/'), skipped: 0, isFlat: false }, signal),
  );
  const { sizes, looked } = lines.at(-1)!;
  expect(looked).toBe(4_000);
  expect(sizes.map(({ prefix, keys }) => [prefix, keys]).sort()).toEqual([
    ...['many/0/', 'many/1/', 'many/2/', 'many/3/'].map((prefix) => [prefix, 1_000]),
  ]);
});

test('an import names the key that another client writes at the same moment', async () => {
  const { revision } = await client.put('raced/b', 'old');
  const file = (async function* () {
    yield Buffer.from('{"key":"raced/a","value":"v"}\n{"key":"raced/b","value":"v"}\n');
  })();
  const beforeReplacing = async () => void (await client.put('raced/b', 'theirs'));
  const done = allOf(importKeys(client, { file, revision, beforeReplacing }, signal));
  await expect(done).rejects.toThrow('Another client is writing raced/b');
});
