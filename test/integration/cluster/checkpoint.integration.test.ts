// A member with a large database restarts from its index checkpoint, unless another program has
// written to the database.
import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { utf8FromText } from '../../../node/src/foundation/base/index.ts';
import { KVService, LeaseService } from '../../../node/src/foundation/wire/gen/rpc.ts';
import { Caller } from '../../support/caller.ts';
import { startCluster, type TestCluster } from '../../support/cluster.ts';
import type { TestMember } from '../../support/member.ts';
import { oracle } from '../../support/oracle.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';

const ALL = Uint8Array.of(0);
const LEASE = 7n;
const etcd = oracle('etcd');
const etcdutl = oracle('etcdutl');
const hasEtcd = etcd !== undefined && etcdutl !== undefined;
if (!hasEtcd) console.warn('skipped: the index checkpoint with etcd, which has not been built');

let cluster: TestCluster;
let member: TestMember;
/** Runs in place of Binnacle, with the same flags. */
let otherServer: string | undefined;

async function calling<T>(work: (caller: Caller) => Promise<T>): Promise<T> {
  const caller = new Caller(member.clientUrl);
  return work(caller).finally(() => caller.close());
}

const put = (key: string, bytes = 10, lease = 0n) =>
  calling((caller) =>
    caller.unary(KVService.put, { key: utf8FromText(key), value: new Uint8Array(bytes), lease }),
  );

/** All keys with their revisions and leases, and the keys that are attached to the lease. */
const content = () =>
  calling(async (caller) => ({
    kvs: (await caller.unary(KVService.range, { key: ALL, rangeEnd: ALL, keysOnly: true })).kvs,
    leased: (await caller.unary(LeaseService.leaseTimeToLive, { id: LEASE, keys: true })).keys,
  }));

const metrics = async () => (await fetch(`${member.clientUrl}/metrics`)).text();

async function metric(name: string): Promise<number> {
  const text = await metrics();
  return Number(new RegExp(`^binnacle_index_checkpoint_${name} (.+)$`, 'm').exec(text)?.[1]);
}

const untilWritten = () =>
  eventually('a checkpoint', async () => (await metric('size_bytes')) > 0, 50_000);

async function start(): Promise<void> {
  member.start();
  await cluster.untilHealthy();
}

async function expectStart(expected: { loads: number; discards: number }): Promise<void> {
  await start();
  const found = { loads: await metric('loads_total'), discards: await metric('discards_total') };
  expect(found).toEqual(expected);
  await untilWritten();
}

beforeAll(async () => {
  const launch = () =>
    otherServer === undefined
      ? {}
      : { command: ['sh', '-c', 'shift; exec "$0" "$@"', otherServer] };
  cluster = await startCluster({ place: () => ({ launch }) });
  member = cluster.member(0);
  await calling((caller) => caller.unary(LeaseService.leaseGrant, { id: LEASE, ttl: 3600 }));
  for (let i = 0; i < 140; i++) await put(`large-${i}`, 1024 * 1024);
  await put('leased', 10, LEASE);
  await untilWritten();
}, 180_000);

afterAll(() => cluster.stop());

test('the checkpoint is used after writes, a compaction and kill -9', async () => {
  await calling((caller) => caller.unary(KVService.deleteRange, { key: utf8FromText('large-3') }));
  const revision = (await put('leased-later', 10, LEASE)).header!.revision;
  await calling((caller) => caller.unary(KVService.compact, { revision, physical: true }));
  await put('last');
  const before = await content();
  await member.kill();
  await expectStart({ loads: 1, discards: 0 });
  expect(await content()).toEqual(before);
  expect(before.leased).toHaveLength(2);
  // 140 entries are far below --snapshot-count, but large enough for a snapshot.
  expect(await readFile(member.logFile, 'utf8')).toContain('saved snapshot to disk');
}, 180_000);

test.skipIf(!hasEtcd)(
  'etcd accepts the directory, and its writes discard the checkpoint',
  async () => {
    await member.stop();
    otherServer = etcd;
    await start();
    otherServer = undefined;
    expect(await metrics()).not.toContain('binnacle_');
    await put('by-etcd', 10, LEASE);
    await calling((caller) =>
      caller.unary(KVService.deleteRange, { key: utf8FromText('large-4') }),
    );
    const { kvs } = await content();
    await member.stop();
    await expectStart({ loads: 0, discards: 1 });
    const after = await content();
    expect(after.kvs.map((kv) => [kv.key, kv.modRevision])).toEqual(
      kvs.map((kv) => [kv.key, kv.modRevision]),
    );
    expect(after.leased).toHaveLength(3);
  },
  180_000,
);

test.skipIf(!hasEtcd)(
  'etcdutl defrag discards the checkpoint, and a new one is written',
  async () => {
    const before = await content();
    await member.stop();
    await promisify(execFile)(etcdutl!, ['defrag', '--data-dir', member.dataDir]);
    await expectStart({ loads: 0, discards: 1 });
    await member.stop();
    await expectStart({ loads: 1, discards: 0 });
    expect(await content()).toEqual(before);
  },
  180_000,
);
