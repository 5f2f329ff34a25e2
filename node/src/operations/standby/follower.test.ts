// One member's copy, against an archive that a real state machine has written.
import { expect, test, vi } from 'vitest';
import { timestampRequest } from '../../store/apply/index.ts';
import { SILENT_LOGGER } from '../../foundation/base/index.ts';
import { MemoryDisk } from '../../foundation/base/testing/memory-disk.ts';
import type { TimelineRecord } from '../backup/archive/base-link.ts';
import { sealingKey, type SealingKey } from '../backup/encryption.ts';
import { BackupError } from '../backup/errors.ts';
import { updateManifest } from '../backup/manifest-store.ts';
import { realClock, realRandom } from '../../foundation/platform/index.ts';
import { Backend } from '../../store/storage/index.ts';
import { CompactionRequest } from '../../foundation/wire/gen/rpc.ts';
import { ArchivedCluster, at, valuesOf } from '../recovery/testing/archived-cluster.ts';
import { Follower } from './follower.ts';

const QUOTA_BYTES = 1024 * 1024;
const SECOND = { id: '0002-00000000', previous: '0001-00000000' };

async function following(key?: SealingKey, record: Partial<TimelineRecord> = {}) {
  const cluster = await ArchivedCluster.start();
  cluster.put('a', '1');
  await cluster.archive(10, record, key);
  const time = { seconds: 10 };
  const clock = Object.assign(Object.create(realClock), {
    wallMs: () => at(time.seconds).getTime(),
    monotonicMs: () => time.seconds * 1000,
  });
  const disk = new MemoryDisk();
  await disk.makeDirectory('/volume');
  const place = {
    world: { clock, random: realRandom, disk },
    logger: SILENT_LOGGER,
    dataDir: '/volume/data',
    quotaBytes: () => QUOTA_BYTES,
  };
  const keys = { current: key };
  const { destination } = cluster;
  const source = {
    destination,
    key: async () => keys.current,
    owner: undefined,
    timeline: undefined as string | undefined,
  };
  let follower = new Follower(place, source);
  await follower.step();
  return {
    cluster,
    destination,
    disk,
    keys,
    source,
    /** Takes a step after any grace period. */
    async step(seconds = time.seconds + 20) {
      time.seconds = seconds;
      await follower.step();
      return follower.progress;
    },
    async write(key: string, seconds: number) {
      cluster.put(key, '1');
      await cluster.upload(seconds);
    },
    /** Also closes the copy. */
    async sizeOfCopyBytes() {
      const { replay } = (await follower.release())!;
      const { sizeBytes } = replay.backend;
      await replay.close();
      return sizeBytes;
    },
    /** Also restarts the member. */
    async keysInCopy() {
      const { replay } = (await follower.release())!;
      const values = valuesOf(replay);
      await replay.close();
      follower = new Follower(place, source);
      return Object.keys(values).join();
    },
  };
}

test('it replays new segments, and resumes after a restart without another download', async () => {
  const standby = await following();
  await standby.write('b', 11);
  expect(await standby.step()).toMatchObject({
    source: 'shop',
    revision: 3,
    lagMs: 0,
    problem: '',
  });
  expect(await standby.keysInCopy()).toBe('a,b');
  await standby.write('c', 40);
  await standby.step();
  expect(await standby.keysInCopy()).toBe('a,b,c');
  expect(standby.destination.reads).toBe(1);
});

test('an idle source is not lag, and is silent only without its timestamps', async () => {
  const standby = await following();
  expect(await standby.step(400)).toMatchObject({ lagMs: 0, isSourceSilent: false });
  expect(await standby.step(500)).toMatchObject({ lagMs: 0, isSourceSilent: true });
  await standby.cluster.upload(505);
  expect(await standby.step(510)).toMatchObject({ lagMs: 0, isSourceSilent: false });
});

test('a destination that fails is silent, and says nothing about the source', async () => {
  const standby = await following();
  const { openListing } = standby.destination;
  standby.destination.openListing = () => () =>
    Promise.reject(new BackupError('Destination', 'down'));
  expect(await standby.step(500)).toMatchObject({ isDestinationSilent: false, problem: 'down' });
  expect(await standby.step(540)).toMatchObject({
    isDestinationSilent: true,
    isSourceSilent: false,
  });
  standby.destination.openListing = openListing;
  expect(await standby.step()).toMatchObject({ isDestinationSilent: false, problem: '' });
});

test('it waits at a segment that is listed late, and counts the wait as lag', async () => {
  const standby = await following();
  const { cluster, destination } = standby;
  await standby.write('b', 11);
  const name = cluster.objects.at(-1)!;
  const late = destination.objects.get(name)!;
  destination.objects.delete(name);
  await standby.write('c', 12);
  expect(await standby.step(42)).toMatchObject({
    revision: 2,
    lagMs: 30_000,
    problem: expect.stringContaining('missing'),
  });
  destination.objects.set(name, late);
  expect(await standby.step()).toMatchObject({ revision: 4, lagMs: 0, problem: '' });
  expect(destination.reads).toBe(1);
});

test('after pruning, it keeps its copy until one from a later base backup is complete', async () => {
  const standby = await following();
  const { cluster, destination } = standby;
  await standby.write('b', 11);
  destination.objects.delete(cluster.objects.at(-1)!);
  const base = await cluster.base(12);
  await standby.write('c', 13);
  const intact = destination.objects.get(base.data.object)!;
  destination.objects.set(base.data.object, {
    ...intact,
    bytes: Buffer.from(intact.bytes).fill(1, 9000, 9100),
  });
  expect((await standby.step()).problem).toContain('SHA-256');
  expect(await standby.keysInCopy()).toBe('a');

  destination.objects.set(base.data.object, intact);
  expect(await standby.step()).toMatchObject({ revision: 4, problem: '' });
  expect(await standby.keysInCopy()).toBe('a,b,c');
  expect(await standby.disk.list('/volume')).toEqual(['standby']);
});

test('it follows its source into a new timeline', async () => {
  const standby = await following();
  standby.cluster.put('b', '1');
  await standby.cluster.archive(20, { ...SECOND, reason: 'gap' });
  await standby.step();
  await standby.write('c', 40);
  expect(await standby.step()).toMatchObject({ revision: 4, problem: '' });
  expect(await standby.keysInCopy()).toBe('a,b,c');
});

test.each(['unrelated', 'diverged'] as const)(
  'it does not follow another cluster with the same name: %s',
  async (reason) => {
    const standby = await following();
    const other = await ArchivedCluster.start(standby.destination);
    other.put('foreign', '1');
    const base = await other.archive(20, {
      ...SECOND,
      reason,
      cluster: { name: 'shop', id: 'def' },
    });
    const lineage = { instance: 'def', follows: [], formerMembers: ['123'] };
    await updateManifest(standby.destination, { ...base, lineage });
    expect((await standby.step()).problem).toMatch(/did not start from the data/);
    expect(await standby.keysInCopy()).toBe('a');
  },
);

test('it follows another installation only on request, and then keeps its previous copy', async () => {
  const standby = await following(undefined, { installation: { id: 'real', epoch: 0 } });
  const other = await ArchivedCluster.start(standby.destination);
  other.put('foreign', '1');
  await other.archive(20, {
    ...SECOND,
    reason: 'diverged',
    installation: { id: 'copy', epoch: 0 },
  });
  expect((await standby.step()).problem).toContain(`standby.from.timeline: ${SECOND.id}`);
  await standby.write('b', 40);
  expect(await standby.step()).toMatchObject({ revision: 3, problem: '' });
  expect(await standby.keysInCopy()).toBe('a,b');

  standby.source.timeline = SECOND.id;
  await standby.step();
  expect(await standby.keysInCopy()).toBe('foreign');
  expect((await standby.disk.list('/volume')).sort().join()).toMatch(/^old-[^,]+,standby$/);
});

test('it applies no entry of a later version', async () => {
  const standby = await following();
  const { cluster } = standby;
  await standby.write('b', 11);
  cluster.put('from the future', '1');
  const progress = {
    timeline: '',
    archivedIndex: 0,
    archivedMs: 0,
    writtenIndex: 0,
    pendingSinceMs: 0,
    reportedMs: 0,
    holdMs: 1,
  };
  const { log } = cluster;
  const fields = {
    id: 99n,
    timeMs: at(12).getTime(),
    appliedIndex: log.lastIndex,
    revision: log.revision,
  };
  const { request, username } = timestampRequest({ ...fields, progress, version: '99.0.0' });
  cluster.apply(request, username);
  await cluster.upload(13);
  await standby.step();
  expect((await standby.step()).problem).toMatch(/Binnacle 99\.0\.0.*Upgrade the standby/);
  expect(await standby.keysInCopy()).toBe('a,b');
});

test('it does not continue a late upload of an abandoned history with the real one', async () => {
  const standby = await following();
  const { cluster, destination } = standby;
  await standby.write('abandoned', 11);
  await standby.step();
  // The same indexes, in a cluster that was recovered from a member without that write.
  const recovered = await ArchivedCluster.start();
  recovered.put('a', '1');
  await recovered.archive(10);
  recovered.put('kept', '1');
  await recovered.upload(12);
  recovered.put('later', '1');
  await recovered.upload(13);
  for (const name of cluster.objects) destination.objects.delete(name);
  for (const [name, object] of recovered.destination.objects) destination.objects.set(name, object);
  await standby.step();
  expect(await standby.keysInCopy()).toBe('a,kept,later');
});

test('it names a missing key, and continues when it gets the key', async () => {
  const key = sealingKey(Buffer.alloc(32, 1));
  const standby = await following(key);
  standby.keys.current = undefined;
  await standby.write('b', 11);
  expect((await standby.step()).problem).toContain(key.id);
  standby.keys.current = key;
  expect(await standby.step()).toMatchObject({ revision: 3, problem: '' });
});

test('it keeps its source when another cluster starts to use the destination', async () => {
  const standby = await following();
  const other = await ArchivedCluster.start(standby.destination);
  await other.archive(20, { id: SECOND.id, cluster: { name: 'other', id: 'def' } });
  await standby.write('b', 21);
  expect(await standby.step()).toMatchObject({ source: 'shop', revision: 3, problem: '' });

  await standby.keysInCopy();
  await standby.disk.removeDirectory('/volume/standby');
  expect((await standby.step()).problem).toMatch(/\(shop, other\).*standby.from.cluster/);
});

test('it reclaims space near the quota, and follows while that fails', async () => {
  const standby = await following();
  const { cluster, disk } = standby;
  cluster.put('large', 'v'.repeat(QUOTA_BYTES));
  await cluster.upload(11);
  await standby.step();
  cluster.delete('large');
  cluster.put('b', '1');
  const { revision } = cluster.state.store;
  cluster.apply({ compaction: CompactionRequest.create({ revision }) });
  await standby.write('c', 40);

  const rename = vi.spyOn(disk, 'rename');
  rename.mockRejectedValue(Object.assign(new Error('the file is busy'), { code: 'EBUSY' }));
  await standby.step();
  await standby.write('d', 60);
  expect(await standby.step()).toMatchObject({ revision: revision + 2, problem: '' });
  expect(rename).toHaveBeenCalledOnce();
  rename.mockRestore();

  await standby.step(400);
  expect(await standby.sizeOfCopyBytes()).toBeLessThan(QUOTA_BYTES / 4);
  expect(await standby.keysInCopy()).toBe('a,b,c,d');
});

test('it does not write while its source is idle', async () => {
  const standby = await following();
  await standby.step();
  const commit = vi.spyOn(Backend.prototype, 'commitNow');
  await standby.step();
  expect(commit).not.toHaveBeenCalled();
  commit.mockRestore();
});
