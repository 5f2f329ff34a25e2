import { beforeEach, describe, expect, test } from 'vitest';
import {
  SILENT_LOGGER,
  textFromUtf8,
  utf8FromText,
  type World,
} from '../../../foundation/base/index.ts';
import { Membership, ConsistentIndex } from '../../apply/index.ts';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import { MemoryDisk } from '../../../foundation/base/testing/memory-disk.ts';
import { Log } from '../../raft/index.ts';
import { Backend, SnapshotFiles, type Wal } from '../../storage/index.ts';
import { loadSnapshot } from '../../storage/snapshot/testing/load.ts';
import { ConfState, Message, MessageType, Snapshot } from '../../../foundation/wire/gen/raft.ts';
import { dataPaths } from '../../server-flags/paths.ts';
import { Snapshots, type SnapshotsDeps } from './snapshots.ts';
import { buildConfig } from '../../server-flags/build-config.ts';

const SNAPSHOT_COUNT = 1000;
const CATCH_UP = 200;
const LOG_LENGTH = 5000;
const KEY = utf8FromText('key');
const VOTERS = ConfState.create({ voters: [1n, 2n] });

const paths = dataPaths({ dataDir: '/data', walDir: '' });
const config = buildConfig(
  new Map([
    ['data-dir', '/data'],
    ['snapshot-count', String(SNAPSHOT_COUNT)],
    ['snapshot-catchup-entries', String(CATCH_UP)],
  ]),
);

const newMember = (id: bigint) => {
  return { id, peerUrls: [`http://m${id}:2380`], isLearner: false, name: '', clientUrls: [] };
};

/** The members in a snapshot's v2 store. */
const namedIn = (snapshot: Snapshot | undefined): string[] =>
  (textFromUtf8(snapshot?.data ?? new Uint8Array(0)) ?? '').match(/http:..m\d+/g) ?? [];

const settle = async () => {
  for (let i = 0; i < 500; i++) await Promise.resolve();
};

let clock: FakeClock;
let disk: MemoryDisk;
let world: World;
let happened: string[];
let sent: Parameters<SnapshotsDeps['send']>[0][];

beforeEach(async () => {
  clock = new FakeClock();
  disk = new MemoryDisk();
  world = { clock, disk, random: { uint32: () => 4, bytes: (length) => new Uint8Array(length) } };
  happened = [];
  sent = [];
  await disk.makeDirectory(paths.snapDir);
});

/** Creates a database at `path` with the consistent index `index`. */
async function newBackend(path: string, index: number, value: string): Promise<Backend> {
  const backend = await Backend.open(world, path, { logger: SILENT_LOGGER });
  backend.createBucket('meta');
  backend.createBucket('key');
  const position = new ConsistentIndex();
  position.set(index, 3);
  position.confState = VOTERS;
  position.write(backend.bucket('meta'));
  backend.bucket('key').put(KEY, utf8FromText(value));
  return backend;
}

async function setUp(parts: Partial<SnapshotsDeps> = {}) {
  const log = new Log(
    undefined,
    Array.from({ length: LOG_LENGTH }, (_, i) => ({
      type: 0,
      term: 3,
      index: i + 1,
      data: new Uint8Array(0),
    })),
  );
  const backend = await newBackend(paths.database, 40, 'mine');
  const membership = new Membership({
    clusterId: 1n,
    localId: 1n,
    maxLearners: 1,
    logger: SILENT_LOGGER,
  });
  membership.recover(backend);
  for (const id of [1n, 2n]) membership.add(newMember(id));
  const state = {
    backend,
    appliedIndex: 0,
    appliedBytes: 0,
    appliedTerm: 3,
    storageVersion: { wantsSnapshot: false, snapshotSaved() {} },
    membership,
    store: { stopCompaction: async () => void happened.push('stopped compaction') },
    restore: async (backend: Backend, index: number, term: number) => {
      // Reads use the old database while the new one is loading.
      expect(state.backend.bucket('key').get(KEY)).toEqual(utf8FromText('mine'));
      happened.push(`restored ${index} of term ${term}`);
      Object.assign(state, { backend, appliedIndex: index, appliedTerm: term });
    },
  };
  const files = new SnapshotFiles(disk, paths.snapDir, SILENT_LOGGER);
  const snapshots = new Snapshots(
    {
      config,
      paths,
      world,
      logger: SILENT_LOGGER,
      localId: 1n,
      log,
      // Only these fields are used.
      wal: { releaseTo: async (index: number) => void happened.push(`released ${index}`) } as Wal,
      saveRecord: async ({ index, term }) => void happened.push(`record ${index} of term ${term}`),
      files,
      state,
      catchUp: { whileSending: async () => {} },
      whenDurable: async () => {},
      confState: () => VOTERS,
      databaseCopy: () => state.backend.snapshot(),
      openBackend: () => Backend.open(world, paths.database, { logger: SILENT_LOGGER }),
      send: async (snapshot) => sent.push(snapshot) > 0,
      reportFailure: (to) => happened.push(`failed to reach ${to}`),
      onFatal: (error) => happened.push(`fatal ${String(error)}`),
      ...parts,
    },
    0,
  );
  const apply = async (index: number) => {
    state.appliedIndex = log.applied = log.durable = index;
    snapshots.afterApply();
    await settle();
  };
  return { snapshots, log, state, files, apply };
}

describe('the in-memory log', () => {
  const large = (index: number) => ({ type: 0, term: 3, index, data: new Uint8Array(1024 * 1024) });

  const alone = { confState: () => ConfState.create({ voters: [1n] }) };

  test('is compacted when its entries are large, and sooner on a single member', async () => {
    for (const [parts, kept] of [
      [alone, 4],
      [{}, 32],
    ] as const) {
      const { log, apply } = await setUp(parts);
      for (let i = 1; i <= 100; i++) log.push(large(LOG_LENGTH + i));
      await apply(LOG_LENGTH + 100);
      expect(log.lastIndex).toBe(LOG_LENGTH + 100);
      expect(log.firstIndex).toBe(LOG_LENGTH + 101 - kept);
    }
  });

  test('keeps unapplied entries regardless of size', async () => {
    const { log, apply } = await setUp(alone);
    for (let i = 1; i <= 20; i++) log.push(large(LOG_LENGTH + i));
    await apply(LOG_LENGTH - 1);
    expect(log.firstIndex).toBe(LOG_LENGTH);
  });
});

describe('a local snapshot', () => {
  test('is taken after more than the snapshot count of entries', async () => {
    const { apply } = await setUp();
    await apply(SNAPSHOT_COUNT);
    expect(happened).toEqual([]);
    await apply(SNAPSHOT_COUNT + 1);
    expect(happened).toEqual(['record 1001 of term 3', 'released 1001']);
    const file = await loadSnapshot(disk, paths.snapDir, [{ index: 1001, term: 3 }]);
    expect(file?.metadata).toEqual({ confState: VOTERS, index: 1001, term: 3 });
    await apply(2 * SNAPSHOT_COUNT + 1);
    expect(happened).toHaveLength(2);
    await apply(2 * SNAPSHOT_COUNT + 2);
    expect(happened.slice(2)).toEqual(['record 2002 of term 3', 'released 2002']);
  });

  test('is taken earlier after 128 MiB of entries', async () => {
    const { apply, state } = await setUp();
    for (let index = 1; index <= 7; index++) {
      state.appliedBytes += 50 * 1024 * 1024;
      await apply(index);
    }
    expect(happened).toEqual([
      'record 3 of term 3',
      'released 3',
      'record 6 of term 3',
      'released 6',
    ]);
  });

  test('is taken one at a time, with the database on disk before the record', async () => {
    const commits: (() => void)[] = [];
    const { apply, state } = await setUp();
    state.backend.commitNow = () => new Promise((resolve) => void commits.push(resolve));
    await apply(1100);
    await apply(2500);
    expect(commits).toHaveLength(1);
    expect(happened).toEqual([]);
    commits[0]!();
    await settle();
    expect(happened).toEqual(['record 1100 of term 3', 'released 1100']);
  });

  test('lists the members as of its index for etcd 3.6, even if one joins while it is written', async () => {
    const commits: (() => void)[] = [];
    const { apply, state } = await setUp();
    state.backend.commitNow = () => new Promise((resolve) => void commits.push(resolve));
    await apply(1100);
    state.membership.add(newMember(3n));
    commits[0]!();
    await settle();
    const file = await loadSnapshot(disk, paths.snapDir, [{ index: 1100, term: 3 }]);
    expect(namedIn(file)).toEqual(['http://m1', 'http://m2']);
  });

  test('finishes before the backend and the log are closed', async () => {
    const commits: (() => void)[] = [];
    const { apply, snapshots, state } = await setUp();
    state.backend.commitNow = () => new Promise((resolve) => void commits.push(resolve));
    await apply(1100);
    void snapshots.idle().then(() => happened.push('idle'));
    await settle();
    expect(happened).toEqual([]);
    commits[0]!();
    await settle();
    expect(happened.at(-1)).toBe('idle');
  });

  test('that fails is fatal', async () => {
    const { apply } = await setUp({ saveRecord: () => Promise.reject(new Error('disk')) });
    await apply(SNAPSHOT_COUNT + 1);
    expect(happened).toEqual(['fatal Error: disk']);
  });
});

describe('the in-memory log', () => {
  test('is compacted to the catch-up entries, a hundred at a time', async () => {
    const { apply, log } = await setUp();
    await apply(CATCH_UP + 100);
    expect(log.firstIndex).toBe(1);
    await apply(CATCH_UP + 101);
    expect(log.firstIndex).toBe(102);
  });
});

test.each<[string, () => Promise<boolean>]>([
  ['cannot accept a snapshot', async () => false],
  ['never finishes one', () => new Promise(() => {})],
])('a member that %s does not exhaust the leader’s memory', async (_, send) => {
  const { apply, log, snapshots } = await setUp({ send });
  const data = new Uint8Array(1024 * 1024);
  for (let i = 1; i <= 1000; i++) {
    const index = LOG_LENGTH + i;
    log.push({ type: 0, term: 3, index, data });
    if (i % 20 === 0) snapshots.send(Message.create({ type: MessageType.MsgSnap, to: 2n }));
    await apply(index);
    expect(log.bytes()).toBeLessThan(100 * 1024 * 1024);
  }
});

test.each([
  [512, 80],
  [2048, 256],
  [8192, 512],
])('during an installation, %i MiB of memory allow a log of %i MiB', async (totalMib, logMib) => {
  const memory = { totalBytes: totalMib * 1024 * 1024, heapBytes: Infinity };
  const { log, snapshots } = await setUp({ world: { ...world, memory } });
  const data = new Uint8Array(1024 * 1024);
  const append = (index: number) => log.push({ type: 0, term: 3, index, data });
  for (let i = 1; i < logMib; i++) append(LOG_LENGTH + i);
  snapshots.isInstalling = true;
  expect(snapshots.canAppend).toBe(true);
  append(LOG_LENGTH + logMib);
  expect(snapshots.canAppend).toBe(false);
  snapshots.isInstalling = false;
  expect(snapshots.canAppend).toBe(true);
});

test('the in-memory log grows only up to a limit while committed entries wait to be applied', async () => {
  const { log, snapshots, state } = await setUp();
  const data = new Uint8Array(513 * 1024 * 1024);
  log.push({ type: 0, term: 3, index: LOG_LENGTH + 1, data });
  log.commit(LOG_LENGTH + 1);
  expect(snapshots.canAppend).toBe(false);
  state.appliedIndex = LOG_LENGTH + 1;
  expect(snapshots.canAppend).toBe(true);
});

test('a received database that no snapshot needs any more is deleted', async () => {
  const { apply, files } = await setUp();
  async function* nothing(): AsyncGenerator<Uint8Array> {}
  for (const index of [500, 1001, 2000]) await files.saveDatabase(index, nothing());
  await apply(SNAPSHOT_COUNT + 1);
  const left = (await disk.list(paths.snapDir)).filter((name) => name.endsWith('.snap.db'));
  expect(left.map((name) => Number.parseInt(name, 16))).toEqual([1001, 2000]);
});

describe('a snapshot for another member', () => {
  const message = Message.create({ type: MessageType.MsgSnap, from: 1n, to: 2n, term: 3 });

  test('has the position of its copy, not the latest applied one', async () => {
    const chunks: Uint8Array[] = [];
    const { snapshots, state } = await setUp({
      confState: () => ConfState.create({ voters: [1n, 2n, 3n] }),
      send: async (snapshot) => {
        sent.push(snapshot);
        for await (const chunk of snapshot.database) chunks.push(chunk);
        return true;
      },
    });
    state.appliedIndex = 77;
    snapshots.send(message);
    await settle();
    const { snapshot, to, term } = sent[0]!.message;
    expect({ to, term }).toEqual({ to: 2n, term: 3 });
    expect(snapshot?.metadata).toEqual({ confState: VOTERS, index: 40, term: 3 });
    expect(Buffer.concat(chunks)).toHaveLength(sent[0]!.sizeBytes);
    expect(state.backend.openReads).toBe(0);
  });

  test('lists the members in its copy for etcd 3.6, not those that joined later', async () => {
    const { snapshots, state } = await setUp();
    const { backend, membership } = state;
    const copied = backend.snapshot.bind(backend);
    backend.snapshot = async () => {
      const copy = await copied();
      membership.add(newMember(3n));
      return copy;
    };
    snapshots.send(message);
    await settle();
    expect(namedIn(sent[0]!.message.snapshot)).toEqual(['http://m1', 'http://m2']);
  });

  test('releases its copy and is reported as failed if sending never starts', async () => {
    const { snapshots, state } = await setUp({
      send: async ({ database }) => {
        await database[Symbol.asyncIterator]().return?.();
        throw new Error('unreachable');
      },
    });
    snapshots.send(message);
    await settle();
    expect(happened).toEqual(['failed to reach 2']);
    expect(state.backend.openReads).toBe(0);
  });
});

test('a snapshot from the leader replaces the database', async () => {
  const { snapshots, state, files, apply } = await setUp();
  const theirs = await newBackend('/theirs', 4000, 'theirs');
  const copy = await theirs.snapshot();
  await files.saveDatabase(4000, copy.read());
  copy.close();
  await theirs.close();
  const mine = state.backend;
  const backup = await mine.snapshot(); // a slow client is still reading it

  const metadata = { confState: VOTERS, index: 4000, term: 5 };
  const data = utf8FromText('members, for etcd 3.6');
  await snapshots.install(Snapshot.create({ data, metadata }));
  const steps = ['stopped compaction', 'restored 4000 of term 5', 'released 4000'];
  expect(happened).toEqual(steps);
  expect(state.backend).not.toBe(mine);
  await expect(mine.defragment()).rejects.toMatchObject({ code: 'Stopped' });
  expect(state.backend.bucket('key').get(KEY)).toEqual(utf8FromText('theirs'));
  expect(await disk.exists(files.databasePath(4000))).toBe(false);
  expect((await loadSnapshot(disk, paths.snapDir, [metadata]))?.data).toEqual(data);
  expect(backup.get('key', KEY)).toEqual(utf8FromText('mine'));
  backup.close();
  // The next local snapshot counts from there.
  await apply(4000 + SNAPSHOT_COUNT);
  expect(happened).toEqual(steps);
});
