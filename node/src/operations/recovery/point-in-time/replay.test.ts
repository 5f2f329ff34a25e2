import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { encode } from '../../../foundation/wire/index.ts';
import { ConfChange, Entry, EntryType } from '../../../foundation/wire/gen/raft.ts';
import { AlarmAction, AlarmType, CompactionRequest } from '../../../foundation/wire/gen/rpc.ts';
import { loadArchive } from '../../backup/archive/catalog.ts';
import { updateManifest } from '../../backup/manifest-store.ts';
import {
  ArchivedCluster,
  at,
  pointIn,
  restoredValues,
  valuesOf,
} from '../testing/archived-cluster.ts';
import { listChanges, type Change } from './changes.ts';
import { recoverableRanges, type ArchiveSource } from '../../backup/archive/ranges.ts';
import { withDatabase } from './replay-log.ts';
import { buildDatabase, withStateAt } from './restored-state.ts';
import { verifyTimeline } from './verify-archive.ts';

let cluster: ArchivedCluster;
let source: ArchiveSource;
let directory = '';

beforeEach(async () => {
  cluster = await ArchivedCluster.start();
  source = { destination: cluster.destination, key: undefined };
  directory = mkdtempSync(join(tmpdir(), 'binnacle-replay-test-'));
  await cluster.archive(10);
});

afterEach(async () => {
  await cluster.stop();
  rmSync(directory, { recursive: true });
});

const latest = () => pointIn(cluster.destination, {});
const compact = (): void =>
  cluster.apply({ compaction: CompactionRequest.create({ revision: cluster.log.revision }) });

async function verify(): ReturnType<typeof verifyTimeline> {
  const { timelines, backups } = await loadArchive(cluster.destination);
  return verifyTimeline(source, timelines[0]!, backups, 'all');
}

test('leases get their full TTL, and an archived alarm rejects the same writes but is cleared and reported', async () => {
  cluster.apply({ leaseGrant: { id: 7n, ttl: 60 } });
  cluster.put('leased', 'v', 7n);
  cluster.apply({ leaseCheckpoint: { checkpoints: [{ id: 7n, remainingTtl: 1 }] } });
  cluster.apply({
    alarm: { action: AlarmAction.ACTIVATE, memberId: 1n, alarm: AlarmType.NOSPACE },
  });
  cluster.put('rejected', 'v');
  await cluster.upload(10_000);
  const path = join(directory, 'db');
  const state = await buildDatabase(source, await latest(), path);
  expect(state).toMatchObject({ keys: 1, leases: 1, clearedAlarms: ['NOSPACE'] });
  await withDatabase(path, (replay) => {
    expect(valuesOf(replay)).toEqual({ leased: 'v' });
    expect(replay.alarms.list()).toEqual([]);
    expect(replay.leaseTable.lookup(7n)).toMatchObject({ ttlSeconds: 60, remainingTtlSeconds: 0 });
    return Promise.resolve();
  });
});

test('membership changes and the attributes of unknown members are skipped', async () => {
  const { log } = cluster;
  const data = encode(ConfChange, ConfChange.create({ nodeId: 9n }));
  log.entries.push(
    Entry.create({ index: ++log.lastIndex, term: 2, type: EntryType.EntryConfChange, data }),
  );
  log.append({
    clusterMemberAttrSet: { memberId: 9n, memberAttributes: { name: 'm9', clientUrls: [] } },
  });
  cluster.state.appliedIndex = log.lastIndex;
  cluster.put('k', 'v');
  await cluster.upload(11);
  expect(await restoredValues(cluster.destination, {})).toEqual({ k: 'v' });
});

test('the database does not grow with a log that is compacted', async () => {
  const value = 'x'.repeat(1024 ** 2);
  for (let i = 1; i <= 120; i++) {
    cluster.log.put('k', value);
    cluster.log.append({
      compaction: CompactionRequest.create({ revision: cluster.log.revision }),
    });
  }
  cluster.state.appliedIndex = cluster.log.lastIndex;
  await cluster.upload(11);
  const path = join(directory, 'db');
  expect(await buildDatabase(source, await latest(), path)).toMatchObject({ revision: 121 });
  expect(statSync(path).size).toBeLessThan(80 * 1024 ** 2);
});

test('a replay that arrives at other revisions than the cluster fails, unless that is accepted', async () => {
  cluster.put('k', 'v');
  cluster.log.revision++;
  await cluster.upload(11);
  await expect(restoredValues(cluster.destination, {})).rejects.toThrow(
    /gives revision 2 .* the cluster had revision 3/,
  );
  const notes: string[] = [];
  const lenient = { ...source, allowUnverified: true, note: (line: string) => notes.push(line) };
  await withStateAt(lenient, await latest(), () => Promise.resolve());
  expect(notes.join('\n')).toContain('warning: replaying');
});

test('verification compares the replay with later backups, and finds one that differs', async () => {
  cluster.put('k', '1');
  cluster.put('k', '2');
  compact();
  const plain = await cluster.backup(11);
  await cluster.upload(12);
  const base = await cluster.base(13, () => cluster.put('k', '3'));
  expect((await verify())?.matched.toSorted()).toEqual([plain.name, base.name]);
  await updateManifest(cluster.destination, { ...base, content: { ...base.content, hash: 1 } });
  await expect(verify()).rejects.toThrow(`does not lead to backup ${base.name}`);
  await cluster.destination.remove(cluster.objects[1]!);
  await expect(verify()).rejects.toThrow('are missing');
});

test('changes are listed with their time, including keys that a range delete or a lease removed', async () => {
  cluster.apply({ leaseGrant: { id: 7n, ttl: 60 } });
  cluster.put('a/1', 'v');
  cluster.put('a/2', 'v', 7n);
  cluster.timestamp(11);
  cluster.put('a/1', 'w');
  cluster.put('b', 'v');
  cluster.put('a/rejected', 'v', 8n);
  cluster.timestamp(12);
  cluster.apply({ leaseRevoke: { id: 7n } });
  await cluster.upload(13);
  cluster.delete('a', 'c');
  compact();
  await cluster.upload(14);
  cluster.put('a/late', 'v');
  await cluster.upload(15);
  const [range] = recoverableRanges((await loadArchive(cluster.destination)).timelines);
  const selection = { prefixes: ['a/'], namespaces: [], kubernetesPrefix: '' };
  const query = { selection, sinceMs: at(11.5).getTime(), untilMs: at(14).getTime() };
  const changes: Change[] = [];
  await listChanges(source, range!, query, (some) => Promise.resolve(void changes.push(...some)));
  expect(
    changes.map((one) => [
      new Date(one.timeMs),
      one.action,
      Buffer.from(one.key).toString(),
      one.byLease,
    ]),
  ).toEqual([
    [at(12), 'update', 'a/1', false],
    [at(13), 'delete', 'a/2', true],
    [at(14), 'delete', 'a/1', false],
  ]);
});

test('a backup that was taken after a compaction at the current revision matches the replay', async () => {
  for (const value of ['one', 'two']) cluster.put('key', value);
  compact();
  const { name } = await cluster.base(20);
  cluster.put('key', 'three');
  await cluster.upload(30);
  expect((await verify())?.matched).toEqual([name]);
});
