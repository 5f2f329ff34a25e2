// What a member concludes from its disk, and whether its replica then campaigns.
import { expect, test } from 'vitest';
import { testReplica } from '../../raft/testing.ts';
import { encode } from '../../../foundation/wire/index.ts';
import {
  ConfChange,
  Entry,
  EntryType,
  Message,
  MessageType,
} from '../../../foundation/wire/gen/raft.ts';
import { confChangeOf } from '../member/member-change.ts';
import { replicaStartOptions, restartState } from './start-state.ts';

const CONFIG = { forceNewCluster: false, vouchTimeoutMs: 100, heartbeatIntervalMs: 100 };

/** '1 2L' is voter 1 and learner 2. */
const listOf = (text: string) =>
  text.split(' ').map((one) => ({
    id: BigInt(parseInt(one)),
    isLearner: one.endsWith('L'),
    name: '',
    peerUrls: ['http://peer:2380'],
    clientUrls: [],
  }));

/** A dot is a write, `p` a proposed change, and `f` one of a bootstrap or a forced start. */
const entriesOf = (text: string): Entry[] =>
  Array.from(text, (kind, at) => {
    const entry = Entry.create({ index: at + 1, term: 2 });
    if (kind === '.') return entry;
    const change = { ...confChangeOf({ verb: 'remove', id: 9n }), id: kind === 'p' ? 7n : 0n };
    return { ...entry, type: EntryType.EntryConfChange, data: encode(ConfChange, change) };
  });

function restart({ log = '.', list = '1 2 3', joined = '', removed = 0n, vote = 0n, commit = 1 }) {
  const membership = { list: () => listOf(list), isRemoved: (id: bigint) => id === removed };
  const hardState = { term: 2, vote, commit };
  const state = restartState({
    localId: 1n,
    log: { start: { index: 0, term: 0 }, entries: entriesOf(log), hardState },
    stored: { index: 1, term: 2 },
    membership,
    joined: joined === '' ? undefined : listOf(joined),
  });
  return replicaStartOptions({ ...state, localId: 1n, membership }, CONFIG);
}

function campaigns(replica: ReturnType<typeof testReplica>): boolean {
  const { term } = replica.status;
  for (let tick = 0; tick < 30; tick++) replica.tick();
  return (
    replica.status.term > term ||
    replica.flush().some(({ type }) => type === MessageType.MsgPreVote)
  );
}

test.each([
  ['.p.', 1, '.p.'],
  ['.p.p.', 2, '.p.p.'],
  ['.ppp', 3, '.ppp'],
  ['.ff.p', 3, '.ff.p'],
  ['.fff', 1, '.'],
  ['.p.ff.', 1, '.p.'],
])('a torn log %s is committed up to %i, and continues as %s', (log, committed, kept) => {
  const started = restart({ log }).log;
  expect([started.committed, started.lastIndex]).toEqual([committed, kept.length]);
});

test('the changes of a finished forced start are kept', () => {
  expect(restart({ log: '.fff', commit: 4 }).log.lastIndex).toBe(4);
});

test.each([
  [{ list: '1', joined: '1 2 3' }, false],
  [{ list: '1 2', joined: '1 2 3L' }, false],
  [{ list: '1 2 3L', joined: '1 2 3' }, false],
  [{ list: '1 2 3 4', joined: '1 2 3' }, false],
  [{ list: '1', joined: '1 2 3', vote: 1n, commit: 0 }, false],
  [{ list: '1 2 3', joined: '1 2 3' }, true],
  [{ list: '1 2 4', joined: '1 2 3', removed: 3n }, true],
  [{ list: '1 2 3L', joined: '1L 2' }, true],
  // etcd has forced a new cluster, and left the file.
  [{ list: '1', joined: '1 2 3', vote: 1n }, true],
])('with %o, whether a member campaigns is %s', (disk, expected) => {
  expect(campaigns(testReplica(1n, [], restart(disk)))).toBe(expected);
});

test('the stale-disk check includes the joined members that were not removed', () => {
  const { diskCheck } = restart({ list: '1', joined: '1 2 3', removed: 3n });
  expect(diskCheck?.peers).toEqual([2n]);
});

test('a member with additional members campaigns once it has caught up with a leader', () => {
  const options = restart({ list: '1 2 3 4', joined: '1 2 3' });
  const replica = testReplica(1n, [], { ...options, diskCheck: undefined });
  for (const index of [2, 3]) {
    const entries = [Entry.create({ index, term: 2 })];
    const position = { term: 2, index: index - 1, logTerm: 2, commit: 3 };
    replica.receive(Message.create({ type: MessageType.MsgApp, from: 2n, entries, ...position }));
    replica.appliedTo(index);
    expect(replica.hasFinishedJoin).toBe(false);
    replica.startWrite();
    replica.finishWrite();
    expect([campaigns(replica), replica.hasFinishedJoin]).toEqual([index === 3, index === 3]);
  }
});
