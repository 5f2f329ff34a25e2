// A surviving member after a power failure, whose database can be ahead of its log.
import { expect, test } from 'vitest';
import { SILENT_LOGGER, textFromUtf8 } from '../../base/index.ts';
import { MemoryDisk } from '../../base/testing/memory-disk.ts';
import { Membership, type ClusterMember } from '../../apply/index.ts';
import { Wal } from '../../storage/index.ts';
import { MemoryBackend } from '../../storage/mvcc/testing/memory-backend.ts';
import { decode, encode } from '../../wire/index.ts';
import { ConfChange, ConfChangeType, EntryType, type Entry } from '../../wire/gen/raft.ts';
import { dataPaths } from '../../server-flags/paths.ts';
import { forcedNewCluster } from './force-new-cluster.ts';

const logger = SILENT_LOGGER;
const START = { index: 0, term: 0 };
const paths = dataPaths({ dataDir: '/data', walDir: '/wal' });
const member = (id: bigint) => ({
  id,
  name: `m${id}`,
  peerUrls: [`http://m${id}:2380`],
  clientUrls: [],
  isLearner: false,
});

test.each([
  ['ends where the log does', 5, 2, 0, 5],
  ['is ahead of the log', 9, 2, 9, 9],
  ['is ahead of the log by a term', 9, 4, 9, 9],
  ['has replaced entries of the log', 3, 3, 3, 5],
  ['is behind the log', 2, 2, 0, 5],
])(
  'a member whose database %s becomes the only member',
  async (_, index, term, expectedStart, expectedCommit) => {
    const disk = new MemoryDisk();
    await disk.makeDirectory(paths.snapDir);
    const options = { logger, segmentBytes: 64 * 1024 };
    const wal = await Wal.create(disk, '/wal', new Uint8Array(0), options);
    const entries = [1, 2, 3, 4, 5].map((index): Entry => ({
      type: EntryType.EntryNormal,
      term: 2,
      index,
      data: new Uint8Array(0),
    }));
    await wal.save({ term: 3, vote: 1n, commit: 1 }, entries, true);
    const state = await Wal.read(disk, '/wal', START, logger);
    const membership = new Membership({ clusterId: 1n, localId: 1n, maxLearners: 1, logger });
    membership.recover(new MemoryBackend());
    for (const id of [1n, 2n, 3n]) membership.add(member(id));

    const parts = { disk, paths, wal, membership, localId: 1n, logger };
    const log = { ...state, start: START };
    const forced = await forcedNewCluster({ ...parts, log, stored: { index, term } });
    await wal.close();

    // Members that join later must not be given a log that lacks entries of the database.
    expect(forced.start.index).toBe(expectedStart);
    const written = await Wal.read(disk, '/wal', forced.start, logger);
    expect(written.entries).toEqual(forced.entries);
    expect(written.entries.map(({ index }) => index)).toEqual(
      Array.from({ length: expectedCommit + 2 - expectedStart }, (_, i) => expectedStart + i + 1),
    );
    expect(written.hardState.commit).toBe(expectedCommit + 2);
    const changes = written.entries.filter(({ type }) => type === EntryType.EntryConfChange);
    expect(changes.map(({ index }) => index)).toEqual([expectedCommit + 1, expectedCommit + 2]);
  },
);

const { ConfChangeAddNode, ConfChangeRemoveNode } = ConfChangeType;

/** Returns the types and targets of the changes that make `localId` the only member. */
async function changesFor(localId: bigint, members: readonly ClusterMember[], log: Entry[]) {
  const disk = new MemoryDisk();
  const wal = await Wal.create(disk, '/wal', new Uint8Array(0), { logger });
  const membership = new Membership({ clusterId: 1n, localId, maxLearners: 1, logger });
  membership.recover(new MemoryBackend());
  for (const one of members) membership.add(one);
  const state = {
    entries: log,
    hardState: { term: 2, vote: 0n, commit: 1 },
    start: START,
  };
  const parts = { disk, paths, wal, log: state, membership, localId, stored: START, logger };
  const { entries } = await forcedNewCluster(parts).finally(() => wal.close());
  return entries.slice(log.length).map(({ data }) => {
    const { type, nodeId, context } = decode(ConfChange, data);
    return [type, nodeId, textFromUtf8(context)?.includes('"isPromote":true') ?? false];
  });
}

test.each<[string, ClusterMember[], boolean]>([
  ['is a learner', [member(1n), member(2n), { ...member(3n), isLearner: true }], true],
  ['is missing from its own member list', [member(1n), member(2n)], false],
])(
  'a member that %s becomes a voter before the others are removed',
  async (_, members, isPromoted) => {
    expect(await changesFor(3n, members, [])).toEqual([
      [ConfChangeAddNode, 3n, isPromoted],
      [ConfChangeRemoveNode, 1n, false],
      [ConfChangeRemoveNode, 2n, false],
    ]);
  },
);

test('a removed member cannot start a new cluster, and the error gives an alternative', async () => {
  const change = ConfChange.create({ type: ConfChangeRemoveNode, nodeId: 1n });
  const removal = {
    type: EntryType.EntryConfChange,
    term: 2,
    index: 1,
    data: encode(ConfChange, change),
  };
  await expect(changesFor(1n, [member(1n), member(2n)], [removal])).rejects.toThrow(
    /was removed.*util snapshot restore/,
  );
});
