import { expect, test } from 'vitest';
import { EtcdError, SILENT_LOGGER, type MemberId } from '../../foundation/base/index.ts';
import { FakeClock } from '../../foundation/base/testing/fake-clock.ts';
import type { InternalRaftRequest } from '../../foundation/wire/gen/raft-internal.ts';
import { CorruptionCheck } from './corruption-check.ts';
import type { HashedMember, HashQueries } from './deps.ts';

const MINUTE_MS = 60_000;
const LEADER = 1n;

function leaderOf(size: number, store: Partial<HashedMember['store']>): HashedMember {
  const members = Array.from({ length: size }, (_, i) => {
    return { id: LEADER + BigInt(i), name: '', peerUrls: [], clientUrls: [], isLearner: false };
  });
  const hashKv = () => Promise.reject(new Error('the keys must not be hashed'));
  return {
    world: { clock: new FakeClock() },
    config: {
      corruptCheckTimeMs: 0,
      compactHashCheckTimeMs: MINUTE_MS,
      featureGates: { compactHashCheck: true },
    },
    logger: SILENT_LOGGER,
    localId: LEADER,
    isLeader: true,
    membership: { clusterId: 7n, list: () => members },
    store: { revision: 100, compactRevision: 50, hashes: () => [], hashKv, ...store },
    linearizableRead: async () => {},
    propose: () => Promise.reject(new Error('no alarm must be raised')),
  };
}

/**
 * Returns the members that the leader raises CORRUPT for, given their hashes of one compaction.
 * Undefined means unreachable.
 */
async function accused(hashes: readonly (number | undefined)[]): Promise<MemberId[]> {
  const raised: MemberId[] = [];
  const taken = hashes.map((hash) => ({ hash: hash ?? 0, compactRevision: 50, revision: 100 }));
  const clock = new FakeClock();
  const member = {
    ...leaderOf(hashes.length, { hashes: () => taken.slice(0, 1) }),
    world: { clock },
    propose: async ({ alarm }: Partial<InternalRaftRequest>) => {
      raised.push(alarm?.memberId ?? -1n);
      return {};
    },
  };
  const calls = {
    hashKv: async ({ id }: { id: MemberId }) => {
      const position = Number(id - LEADER);
      if (hashes[position] === undefined) throw new EtcdError('Unhealthy');
      return taken[position]!;
    },
  };
  const check = new CorruptionCheck(member, calls);
  check.start();
  await clock.run(MINUTE_MS);
  check.stop();
  return raised;
}

test.each<[string, (number | undefined)[], MemberId[]]>([
  ['no member if all agree', [5, 5, 5], []],
  ['no member if one is unreachable and the others agree', [5, 5, undefined], []],
  ['the member that differs from a majority', [5, 5, 6], [3n]],
  ['the leader itself', [6, 5, 5], [LEADER]],
  // Without a majority, the leader itself may be the one that is wrong.
  ['the whole cluster if there is no majority', [5, 6], [0n]],
  ['the whole cluster if the majority is unknown', [5, 6, undefined], [0n]],
  ['the whole cluster if all hashes differ', [5, 6, 7], [0n]],
])('after a compaction, CORRUPT is raised for %s', async (_, hashes, expected) => {
  expect(await accused(hashes)).toEqual(expected);
});

/** Runs the initial check on a member whose last key was deleted at revision 9. */
function startWithoutKeys(peerHashes: Record<number, number>): Promise<void> {
  const own = (revision: number) => ({
    hash: revision,
    compactRevision: 5,
    revision,
    currentRevision: 9,
  });
  const member = leaderOf(2, {
    compactRevision: 5,
    hashKv: async (revision: number) =>
      revision === 0 ? { ...own(9), isAmbiguous: true } : own(revision),
  });
  const calls: HashQueries = {
    hashKv: async (_peer, _cluster, revision) => ({ ...own(9), hash: peerHashes[revision]! }),
  };
  return new CorruptionCheck(member, calls).beforeServing();
}

test('without any key, the previous revision decides whether a peer differs', async () => {
  await expect(startWithoutKeys({ 9: 1234, 8: 8 })).resolves.toBeUndefined();
  await expect(startWithoutKeys({ 9: 1234, 8: 4321 })).rejects.toThrow('data inconsistency');
});
