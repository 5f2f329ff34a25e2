import { afterEach, describe, expect, test } from 'vitest';
import { loadArchive } from '../../backup/archive/catalog.ts';
import { sealingKey } from '../../backup/encryption.ts';
import { ArchivedCluster, at, pointIn, restoredValues } from '../testing/archived-cluster.ts';
import { MemoryDestination } from '../../backup/testing/memory-destination.ts';
import { coverageOf, keyUsage } from '../../backup/archive/coverage.ts';
import { highestRevision } from '../../backup/archive/ranges.ts';
import { rehearse } from './restored-state.ts';

const HOUR = 3600;
const FIRST_TIMELINE = '0001-00000000';
const SECOND_TIMELINE = '0002-00000000';

let destination = new MemoryDestination();
const clusters: ArchivedCluster[] = [];

afterEach(async () => {
  for (const cluster of clusters.splice(0)) await cluster.stop();
  destination = new MemoryDestination();
});

async function start(): Promise<ArchivedCluster> {
  clusters.push(await ArchivedCluster.start(destination));
  return clusters.at(-1)!;
}

/** Sets `k` to each time, and uploads a segment for each. */
async function writeAt(cluster: ArchivedCluster, ...times: number[]): Promise<void> {
  for (const seconds of times) {
    cluster.put('k', String(seconds));
    await cluster.upload(seconds);
  }
}

async function archived(...times: number[]): Promise<ArchivedCluster> {
  const cluster = await start();
  await cluster.archive(10);
  await writeAt(cluster, ...times);
  return cluster;
}

const valueAt = async (seconds: number, timeline?: string) =>
  (await restoredValues(destination, { time: at(seconds), timeline }))['k'];
const latestValue = async () => (await restoredValues(destination, {}))['k'];

test('without an archive, a time or revision selects the newest backup before it', async () => {
  const cluster = await start();
  cluster.put('k', 'old');
  const old = await cluster.backup(10);
  cluster.put('k', 'new');
  const newest = await cluster.backup(20);
  expect(await pointIn(destination, { time: at(19) })).toMatchObject({
    backup: old,
    log: undefined,
  });
  expect((await pointIn(destination, { revision: 99 })).backup).toEqual(newest);
  expect(await latestValue()).toBe('new');
});

test('a time selects the last timestamp at or before it, and a revision is exact', async () => {
  await archived(11, 12, 13);
  expect(await Promise.all([10, 11, 11.999, 12, 13].map((time) => valueAt(time)))).toEqual([
    undefined,
    '11',
    '11',
    '12',
    '13',
  ]);
  expect(await restoredValues(destination, { revision: 3 })).toEqual({ k: '12' });
  expect(await latestValue()).toBe('13');
  await expect(pointIn(destination, { revision: 5 })).rejects.toThrow('after the last');
});

test('a backup that is ahead of its manifest is not used for an earlier point, and its entries are not applied twice', async () => {
  const cluster = await archived(11);
  const second = await cluster.base(14, () => {
    cluster.put('k', '12');
    cluster.timestamp(12);
    cluster.put('k', '13');
  });
  await writeAt(cluster, 15);
  expect(second.content.revision).toBe(2);
  expect(await restoredValues(destination, { revision: 3 })).toEqual({ k: '12' });
  expect(await valueAt(12.5)).toBe('12');
  expect((await pointIn(destination, { revision: 5 })).backup.name).toBe(second.name);
  expect(await restoredValues(destination, { revision: 5 })).toEqual({ k: '15' });
});

test('a revision is its last state, and one at the end of the archive is selected by its time', async () => {
  const cluster = await archived(11);
  cluster.apply({ leaseGrant: { id: 7n, ttl: 60 } });
  await cluster.upload(12);
  const planned = await pointIn(destination, { revision: 2 });
  expect(planned.log).toMatchObject({ revision: undefined, end: { timeMs: at(12).getTime() } });
  cluster.delete('absent');
  cluster.put('rejected', 'v', 9n);
  cluster.apply({ leaseGrant: { id: 8n, ttl: 60 } });
  cluster.put('k', 'accident');
  cluster.apply({ leaseRevoke: { id: 7n } });
  await cluster.upload(13);
  const point = await pointIn(destination, { revision: 2 });
  expect(await rehearse({ destination, key: undefined }, point)).toMatchObject({
    revision: 2,
    leases: 2,
  });
});

test('a time in a pause is an error if something was written in it', async () => {
  const cluster = await archived(11);
  cluster.timestamp(12, 0);
  await cluster.upload(20);
  cluster.timestamp(21, 0);
  await writeAt(cluster, 30);
  expect((await pointIn(destination, { time: at(15) })).warnings).toEqual([]);
  await expect(pointIn(destination, { time: at(25) })).rejects.toThrow(
    /no timestamps were written from .*21.000Z to .*30.000Z.*revisions 2 to 3/,
  );
});

describe('a copy that archived alongside production', () => {
  async function rehearsed(): Promise<ArchivedCluster> {
    const production = await archived(11, 22, 24, 30);
    const copy = await start();
    const cluster = { name: 'shop', id: 'copy' };
    await copy.archive(20, {
      id: SECOND_TIMELINE,
      reason: 'diverged',
      previous: FIRST_TIMELINE,
      cluster,
    });
    await writeAt(copy, 21, 25);
    return production;
  }

  test('is not the latest point', async () => {
    const production = await rehearsed();
    await expect(latestValue()).rejects.toThrow(/2 clusters archived .*0001.*0002.*--timeline/);
    await writeAt(production, 25 * HOUR);
    expect(await latestValue()).toBe(String(25 * HOUR));
    expect((await pointIn(destination, {})).warnings.join()).toContain(SECOND_TIMELINE);
  });

  test('does not stand in for a time that production cannot restore', async () => {
    const production = await rehearsed();
    await destination.remove(production.objects[3]!);
    await expect(valueAt(23)).rejects.toThrow('--timeline');
  });
});

describe('times that the archive cannot restore', () => {
  test('before the first base backup: an older plain backup is offered, not used', async () => {
    const cluster = await start();
    const plain = await cluster.backup(1);
    await cluster.archive(10);
    await expect(valueAt(5)).rejects.toThrow(
      new RegExp(`before the first base backup.*--name=${plain.name}`),
    );
  });

  test('in a gap between timelines', async () => {
    const cluster = await archived(11);
    await cluster.archive(20, { id: SECOND_TIMELINE, reason: 'gap', previous: FIRST_TIMELINE });
    await expect(valueAt(15)).rejects.toThrow(/in a gap.*00:00:11.000Z.*00:00:20.000Z/);
    const coverage = coverageOf((await loadArchive(destination)).timelines);
    expect(coverage.map(({ state }) => state)).toEqual(['recoverable', 'gap', 'recoverable']);
    expect(await restoredValues(destination, { revision: 2 })).toEqual({ k: '11' });
  });

  test('an idle cluster is covered by its timestamps, but the time after a dead archiver is not', async () => {
    let storedSeconds = 11;
    destination = new MemoryDestination(() => at(storedSeconds).getTime());
    const cluster = await archived(11);
    await cluster.upload((storedSeconds = 311));
    expect((await pointIn(destination, { time: at(200) })).warnings).toEqual([]);
    expect((await pointIn(destination, { time: at(320) })).warnings).toEqual([
      expect.stringContaining('ends 9s before the requested time'),
    ]);
    await expect(valueAt(HOUR)).rejects.toThrow('after the last recoverable point');
  });

  test('in two timelines, until one is selected', async () => {
    await archived(11, 13);
    const other = await start();
    await other.archive(9, { id: SECOND_TIMELINE, reason: 'diverged' });
    await writeAt(other, 10.5, 14);
    await expect(valueAt(12)).rejects.toThrow(/in 2 timelines.*--timeline/);
    await expect(pointIn(destination, { revision: 2 })).rejects.toThrow('in 2 timelines');
    expect(await valueAt(12, SECOND_TIMELINE)).toBe('10.5');
    await expect(valueAt(12, '0009-00000000')).rejects.toThrow('there is no timeline');
  });
});

describe('a missing or damaged object is never the end of the log', () => {
  test('a segment in the middle', async () => {
    const cluster = await archived(11, 12, 13);
    await destination.remove(cluster.objects[2]!);
    await expect(latestValue()).rejects.toThrow(/segments are missing.*00:00:11.000Z/);
    await expect(valueAt(12.5)).rejects.toThrow('cannot restore');
    expect(await valueAt(11)).toBe('11');
    await cluster.base(14);
    expect(await latestValue()).toBe('13');
    await expect(valueAt(12.5)).rejects.toThrow('in a gap');
  });

  test('the only segment that links the base backup', async () => {
    const cluster = await archived(11, 12);
    await destination.remove(cluster.objects[0]!);
    await expect(latestValue()).rejects.toThrow('segments are missing');
  });

  test('a flipped bit', async () => {
    const cluster = await archived(11, 12, 13);
    destination.objects.get(cluster.objects[2]!)!.bytes[20]! ^= 1;
    await expect(latestValue()).rejects.toThrow(`${cluster.objects[2]} is damaged`);
  });

  test('the timeline record, once its base backup is gone too', async () => {
    await archived(11);
    await destination.remove('timeline-0001-00000000.json');
    expect(await latestValue()).toBe('11');
    await destination.remove('20260101T000010Z-000000.json');
    await expect(latestValue()).rejects.toThrow('record of timeline 0001-00000000');
  });
});

describe('the latest point', () => {
  test('is not an empty cluster that was bootstrapped after a total loss', async () => {
    await archived(11);
    const empty = await start();
    await empty.archive(20, { id: SECOND_TIMELINE, reason: 'unrelated' });
    await empty.backup(21);
    expect(await latestValue()).toBe('11');
    expect((await pointIn(destination, {})).warnings.join()).toContain(SECOND_TIMELINE);
    await writeAt(empty, 22);
    await expect(latestValue()).rejects.toThrow('--timeline');
  });

  test('is a plain backup that was taken after archiving stopped', async () => {
    const cluster = await archived(11);
    cluster.put('k', 'later');
    await cluster.backup(HOUR);
    expect(await latestValue()).toBe('later');
  });
});

test('the highest revision covers every timeline, so that a second restore jumps past the first', async () => {
  await archived(11);
  const restored = await start();
  await restored.archive(20, { id: SECOND_TIMELINE, reason: 'diverged' });
  restored.log.revision = 1_000_000_007;
  await restored.upload(21);
  expect(highestRevision(await loadArchive(destination))).toBe(1_000_000_007);
});

test('segments are decrypted with a key that has been replaced', async () => {
  const old = sealingKey(Buffer.alloc(32, 1));
  const newest = sealingKey(Buffer.alloc(32, 2));
  const cluster = await start();
  await cluster.archive(10, {}, old);
  await writeAt(cluster, 11);
  expect(await restoredValues(destination, {}, { ...newest, previous: [old] })).toEqual({
    k: '11',
  });
  await expect(restoredValues(destination, {}, newest)).rejects.toThrow(`with key ${old.id}`);
  expect([...keyUsage(await loadArchive(destination))]).toEqual([
    [old.id, { backups: 0, segments: 2, lastUsed: at(11).toISOString() }],
  ]);
});
