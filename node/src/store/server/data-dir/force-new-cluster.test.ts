// A surviving member after a power failure, whose database can be ahead of its log.
import { expect, test } from 'vitest';
import {
  REVISION_BUMP,
  SILENT_LOGGER,
  utf8FromText,
  type World,
} from '../../../foundation/base/index.ts';
import { MemoryDisk } from '../../../foundation/base/testing/memory-disk.ts';
import { ConsistentIndex, Membership, type ClusterMember } from '../../apply/index.ts';
import { AuthRecords } from '../../auth/index.ts';
import { buildConfig, dataPaths } from '../../server-flags/index.ts';
import { Backend, CommittedReader, Wal, newestRevisionIn } from '../../storage/index.ts';
import { QUICK_CLOCK } from '../../storage/mvcc/testing/quick-clock.ts';
import { encode } from '../../../foundation/wire/index.ts';
import { Accounts } from '../../../foundation/wire/gen/archive.ts';
import { Metadata } from '../../../foundation/wire/gen/etcdserver.ts';
import { InternalRaftRequest } from '../../../foundation/wire/gen/raft-internal.ts';
import { ConfChange, Entry, EntryType } from '../../../foundation/wire/gen/raft.ts';
import { PutRequest } from '../../../foundation/wire/gen/rpc.ts';
import { confChangeOf } from '../member/member-change.ts';
import { prepareDatabase } from '../../member-data/new-database.ts';
import { forceNewClusterOffline, restart } from './restart.ts';

const logger = SILENT_LOGGER;
const config = buildConfig(new Map([['data-dir', '/data']]));
const paths = dataPaths(config);
const member = (id: bigint, isLearner = false): ClusterMember => ({
  id,
  name: `m${id}`,
  peerUrls: [`http://m${id}:2380`],
  clientUrls: [],
  isLearner,
});
const THREE = [member(1n), member(2n), member(3n)];

const put = (index: number): Entry => {
  const request = { put: PutRequest.create({ key: utf8FromText(`key ${index}`) }) };
  const data = encode(InternalRaftRequest, InternalRaftRequest.create(request));
  return Entry.create({ term: 2, index, data });
};
const change = (index: number, what: Parameters<typeof confChangeOf>[0]): Entry => {
  const data = encode(ConfChange, confChangeOf(what));
  return Entry.create({ type: EntryType.EntryConfChange, term: 2, index, data });
};

/** The disk of member 1, which has recorded only the first entry as committed. */
async function survivor(members: ClusterMember[], entries: Entry[], index = 0, term = 2) {
  const random = { uint32: () => 4, bytes: (length: number) => new Uint8Array(length) };
  const world: World = { disk: new MemoryDisk(), clock: QUICK_CLOCK, random };
  await world.disk.makeDirectory(paths.snapDir);
  const metadata = encode(Metadata, { nodeId: 1n, clusterId: 1n });
  const wal = await Wal.create(world.disk, paths.walDir, metadata, { logger });
  await wal.save({ term: 3, vote: 1n, commit: 1 }, entries, true);
  await wal.close();
  const backend = await Backend.open(world, paths.database, { logger });
  prepareDatabase(backend);
  const membership = new Membership({ clusterId: 1n, localId: 1n, maxLearners: 1, logger });
  membership.recover(backend);
  for (const one of members) membership.add(one);
  const position = new ConsistentIndex();
  position.set(index, term);
  position.write(backend.bucket('meta'));
  await backend.close();
  return { world, logger };
}

const start = (tools: Awaited<ReturnType<typeof survivor>>) =>
  restart({ ...tools, config, onFatal() {}, onWalSync() {} }, paths);

test.each([
  ['ends where the log does', 5, 2, 1],
  ['is ahead of the log', 9, 2, 1],
  ['is ahead of the log by a term', 9, 4, 1],
  ['has replaced entries of the log', 3, 3, 3],
  ['is behind the log', 2, 2, 4],
])('a member whose database %s becomes the only member', async (_, index, term, revision) => {
  const tools = await survivor(THREE, [1, 2, 3, 4, 5].map(put), index, term);
  await forceNewClusterOffline(tools, config);
  const { backend, membership, log } = await start(tools);

  expect(membership.list()).toEqual([member(1n)]);
  expect([2n, 3n].map((id) => membership.isRemoved(id))).toEqual([true, true]);
  expect(newestRevisionIn(backend)).toBe(revision + REVISION_BUMP);
  // A member that joins must not be given a log that lacks changes of the database.
  expect(log.base.index).toBe(Math.max(index, 5) + 1);
  const files = new CommittedReader(tools.world.disk, paths.walDir);
  const entries = await files.read(1, log.base, Infinity);
  expect(entries.at(-1)?.index).toBeLessThan(log.base.index);
});

test.each([
  ['is a learner', [member(1n, true), member(2n), member(3n)]],
  ['is missing from its own member list', [member(2n), member(3n)]],
])('a member that %s becomes the only voter', async (_, members) => {
  const added = change(1, { verb: 'add', id: 4n, peerUrls: ['http://m4:2380'] });
  const tools = await survivor(members, [added]);
  await forceNewClusterOffline(tools, config);
  const { membership } = await start(tools);
  expect(membership.list()).toMatchObject([{ id: 1n, isLearner: false }]);
  expect(membership.isRemoved(4n)).toBe(true);
});

test('a removed member cannot start a new cluster, and the error gives an alternative', async () => {
  const tools = await survivor(THREE, [change(1, { verb: 'remove', id: 1n })]);
  await expect(forceNewClusterOffline(tools, config)).rejects.toThrow(
    /was removed.*util snapshot restore/,
  );
  expect((await start(tools)).membership.list()).toEqual(THREE);
});

test('the data gets past a known progress, and keeps the newer of two sets of accounts', async () => {
  const tools = await survivor(THREE, [put(1)]);
  const newer = Accounts.create({ revision: 7, isEnabled: true });
  await forceNewClusterOffline(tools, config, { index: 50, revision: 40, accounts: newer });
  const accounts = Accounts.create({ revision: 6 });
  await forceNewClusterOffline(tools, config, { index: 2, revision: 2, accounts });
  const { backend, log } = await start(tools);
  expect([log.lastIndex, newestRevisionIn(backend)]).toEqual([52, 40 + 2 * REVISION_BUMP]);
  expect(new AuthRecords(backend).accounts).toEqual(newer);
});
