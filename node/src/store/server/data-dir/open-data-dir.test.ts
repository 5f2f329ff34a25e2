// Starting on data that is incomplete or that an earlier start left unfinished.
import { expect, test } from 'vitest';
import { SILENT_LOGGER, utf8FromText, type World } from '../../../foundation/base/index.ts';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import { MemoryDisk } from '../../../foundation/base/testing/memory-disk.ts';
import { Backend } from '../../storage/index.ts';
import { jsonFromMember } from '../../apply/index.ts';
import { writeSmallFile } from '../../integrity/history/small-file.ts';
import { encode } from '../../../foundation/wire/index.ts';
import {
  ConfChange,
  ConfState,
  Entry,
  EntryType,
  Snapshot,
} from '../../../foundation/wire/gen/raft.ts';
import type { Bootstrapped } from '../member/member-deps.ts';
import { bootstrap } from './open-data-dir.ts';
import type { BootstrapOptions } from './stores.ts';
import { StateMachine } from '../member/state-machine.ts';
import { buildConfig } from '../../server-flags/build-config.ts';

const LOCAL = 'http://127.0.0.1:23901';
const DATABASE = '/data/member/snap/db';

const config = buildConfig(
  new Map(
    Object.entries({
      name: 'a',
      'data-dir': '/data',
      'initial-advertise-peer-urls': LOCAL,
      'initial-cluster': `a=${LOCAL}`,
    }),
  ),
);

const worldOn = (disk: MemoryDisk): World => ({
  disk,
  clock: new FakeClock(),
  random: { uint32: () => 4, bytes: (length) => new Uint8Array(length) },
});

function start(world: World, options: Partial<BootstrapOptions> = {}): Promise<Bootstrapped> {
  return bootstrap({
    config,
    world,
    logger: SILENT_LOGGER,
    peerGet: () => Promise.reject(new Error('connection refused')),
    initialCluster: () => Promise.resolve(config.initialCluster),
    onFatal() {},
    onWalSync() {},
    walSegmentBytes: 16_384,
    ...options,
  });
}

test('a first start that was interrupted between creating the database and the log is repeated', async () => {
  const disk = new MemoryDisk();
  // Simulate a crash while the log is created: the operation never finishes.
  disk.options = {
    before: (_operation, path) => (path.includes('wal') ? new Promise<void>(() => {}) : undefined),
  };
  void start(worldOn(disk));
  while (!(await disk.exists(DATABASE))) await new Promise((resolve) => setImmediate(resolve));
  await new Promise((resolve) => setImmediate(resolve));
  disk.options = {};
  expect(await disk.exists('/data/member/wal')).toBe(false);
  const { peers, wal } = await start(worldOn(disk));
  expect(peers).toHaveLength(1);
  expect(wal.holds('0000000000000000-0000000000000000.wal')).toBe(true);
});

test('a first start that was interrupted before its first entries were logged is repeated', async () => {
  for (const entries of [0, 1]) {
    const disk = new MemoryDisk();
    const first = await start(worldOn(disk));
    // A power failure can leave some bootstrap entries without the hard state that follows them.
    const initial = Entry.create({ index: 1, term: 1, data: new Uint8Array(3) });
    if (entries > 0) await first.wal.save(undefined, [initial], true);
    await first.wal.close();
    await StateMachine.open(first.backend, {
      config,
      world: worldOn(disk),
      logger: SILENT_LOGGER,
      membership: first.membership,
      consistentIndex: first.consistentIndex,
    });
    await first.backend.close();
    const { peers, wal, log, localId } = await start(worldOn(disk));
    expect(peers.map((peer) => peer.id)).toEqual([localId]);
    expect(log.lastIndex).toBe(0);
    await wal.save({ term: 1, vote: 0n, commit: 1 }, [initial], true);
    await wal.close();
    const again = await start(worldOn(disk));
    expect(again.peers).toEqual([]);
    expect(again.log.lastIndex).toBe(1);
  }
});

test('a non-empty database is not bootstrapped again if its log is lost', async () => {
  const disk = new MemoryDisk();
  const world = worldOn(disk);
  await disk.makeDirectory('/data/member/snap');
  const backend = await Backend.open(world, DATABASE, { logger: SILENT_LOGGER });
  backend.bucket('meta').put(utf8FromText('consistent_index'), new Uint8Array(8).fill(1));
  await backend.close();
  await expect(start(world)).rejects.toThrow(
    `the data directory is incomplete: ${DATABASE} exists, but there is no write-ahead log in /data/member/wal`,
  );
});

test('data from a newer version is rejected', async () => {
  for (const [bucket, key] of [
    ['cluster', 'clusterVersion'],
    ['meta', 'storageVersion'],
  ] as const) {
    const disk = new MemoryDisk();
    const { backend, wal } = await start(worldOn(disk));
    await wal.save({ term: 1, vote: 0n, commit: 0 }, [], true);
    await wal.close();
    backend.bucket(bucket).put(utf8FromText(key), utf8FromText('3.8.0'));
    await backend.close();
    await expect(start(worldOn(disk))).rejects.toThrow('the data in /data has version 3.8.0');
  }
});

interface Written {
  /** The members that the log adds in term 1, and those in the database. 0 is the local one. */
  readonly added?: readonly bigint[];
  readonly listed?: readonly bigint[];
  /** The terms of the later entries. The database has applied all entries. */
  readonly terms: readonly number[];
  readonly storedTerm: number;
  readonly version?: string;
  readonly hasSnapshot?: boolean;
}

async function restartWith(written: Written): Promise<Bootstrapped> {
  const { added = [0n], listed = added, terms, storedTerm, version = '3.7.0' } = written;
  const world = worldOn(new MemoryDisk());
  const { wal, backend, files, membership, consistentIndex, members, localId } = await start(world);
  const memberOf = (id: bigint) => ({ ...members[0]!, id: id || localId });
  const changes = added.map(memberOf).map((member) => {
    const change = { nodeId: member.id, context: utf8FromText(jsonFromMember(member)) };
    return {
      term: 1,
      type: EntryType.EntryConfChange,
      data: encode(ConfChange, ConfChange.create(change)),
    };
  });
  const entries = [...changes, ...terms.map((term) => ({ term }))].map((entry, at) =>
    Entry.create({ ...entry, index: at + 1 }),
  );
  const { index, term } = entries.at(-1)!;
  await wal.save({ term, vote: 0n, commit: index }, entries, true);
  for (const id of listed) membership.add(memberOf(id));
  if (written.hasSnapshot) {
    const confState = ConfState.create({ voters: added.map((id) => id || localId) });
    const metadata = { index, term, confState };
    await files.save(Snapshot.create({ metadata, data: membership.toV2Store() }));
    await wal.saveSnapshot(metadata);
  }
  backend.bucket('cluster').put(utf8FromText('clusterVersion'), utf8FromText(version));
  consistentIndex.set(index, storedTerm);
  await Promise.all([wal.close(), backend.close()]);
  return start(world);
}

test.each<[string, Written]>([
  ['etcdctl 3.4 restored it', { terms: [], storedTerm: 9, hasSnapshot: true }],
  ['only etcd 3.4 ran on it', { terms: [2, 3], storedTerm: 0, version: '3.4.0' }],
  ['a rollback to etcd 3.4', { terms: [2, 3], storedTerm: 2, version: '3.4.0' }],
  ['etcd 3.4 restored it and ran on it', { terms: [2], storedTerm: 9, version: '3.4.0' }],
])("a database takes the log's term after %s", async (_, written) => {
  const { stored, consistentIndex } = await restartWith(written);
  const term = written.terms.at(-1) ?? 1;
  expect([stored.term, consistentIndex.term]).toEqual([term, term]);
});

test.each([false, true])(
  'a database may lack its member only until the log adds it (snapshot: %s)',
  async (hasSnapshot) => {
    const log = { terms: [2], storedTerm: 2, hasSnapshot };
    expect((await restartWith({ ...log, added: [7n] })).appliedIndex).toBe(2);
    for (const added of [[7n, 0n], [8n]])
      await expect(restartWith({ ...log, added, listed: [7n] })).rejects.toThrow('another cluster');
  },
);

const JOINED = '/data/member/joined';
const PLAN = {
  clusterId: 9n,
  localId: 1n,
  members: [1n, 2n].map((id) => ({
    id,
    name: `m${id}`,
    peerUrls: [`http://m${id}:2380`],
    clientUrls: [],
    isLearner: false,
  })),
  remotes: [],
};

/** The disk of a member that has joined, and has stored a term but no entry. */
async function justJoined(): Promise<World> {
  const world = worldOn(new MemoryDisk());
  const { wal, backend } = await start(world, {
    config: { ...config, initialClusterState: 'existing' },
    bootstrapPlan: PLAN,
  });
  await wal.save({ term: 2, vote: 0n, commit: 0 }, [], true);
  await Promise.all([wal.close(), backend.close()]);
  return world;
}

test('a member that restarts before it has caught up knows whom it joined', async () => {
  const { joined, members } = await start(await justJoined());
  expect([joined, members]).toEqual([PLAN.members, PLAN.members]);
});

test('--force-new-cluster deletes the joined list', async () => {
  const world = await justJoined();
  const { joined } = await start(world, { config: { ...config, forceNewCluster: true } });
  expect([joined, await world.disk.exists(JOINED)]).toEqual([undefined, false]);
});

test('the joined list of another member is deleted, and a damaged one stops the start', async () => {
  const other = await justJoined();
  await writeSmallFile(other.disk, JOINED, utf8FromText('member 1 of cluster 8\n[]\n'));
  expect((await start(other)).joined).toBeUndefined();
  expect(await other.disk.exists(JOINED)).toBe(false);
  for (const text of ['', 'member 1 of cluster 9\n[{']) {
    const world = await justJoined();
    await writeSmallFile(world.disk, JOINED, utf8FromText(text));
    await expect(start(world)).rejects.toThrow(`cannot read the member list in ${JOINED}`);
  }
});
