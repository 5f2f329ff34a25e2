// Which followers get entries, commit indexes and heartbeats immediately, and which get them later.
import { describe, expect, test } from 'vitest';
import {
  ConfChangeType,
  ConfChangeV2,
  Entry,
  type Message,
  MessageType,
} from '../wire/gen/raft.ts';
import type { RaftConfig } from './config.ts';
import { NO_WATCHERS } from './messages.ts';
import { entriesOf, TestNode } from './testing.ts';

const { MsgApp, MsgAppResp, MsgHeartbeat, MsgHeartbeatResp, MsgProp } = MessageType;
const { MsgPreVote, MsgReadIndex, MsgReadIndexResp, MsgVoteResp } = MessageType;

/**
 * Member 1 leads 2 and 3. Both have acknowledged all entries and reported whether they have
 * watchers.
 */
function leaderOf(
  noWatchers: Readonly<Record<string, boolean>>,
  options: Partial<RaftConfig> = {},
): TestNode {
  const node = new TestNode([1n, 2n, 3n], { readRequestAsAck: true, ...options }).lead(
    [2n],
    MsgVoteResp,
    MsgAppResp,
  );
  const { lastIndex } = node.raw.basicStatus();
  for (const id of [2n, 3n]) acknowledge(node, id, lastIndex, noWatchers[`${id}`] === true);
  node.drain();
  return node;
}

function acknowledge(node: TestNode, from: bigint, index: number, canDeferCommit: boolean): void {
  node.receive(MsgAppResp, from, { index, commit: canDeferCommit ? NO_WATCHERS : 0 });
}

/**
 * Proposes an entry and commits it with an acknowledgement from `from`. Returns the resulting
 * messages and the entry's index.
 */
function commitOne(node: TestNode, from: bigint, canDeferCommit: boolean): [Message[], number] {
  node.raw.propose(Uint8Array.of(1));
  node.drain();
  const index = node.raw.basicStatus().lastIndex;
  acknowledge(node, from, index, canDeferCommit);
  return [node.sent(), index];
}

const commitsTo = (messages: readonly Message[]) =>
  messages.filter(({ type }) => type === MsgApp).map(({ to, commit }) => [to, commit]);

describe('a leader', () => {
  test('sends a commit index immediately to followers with watchers, and to others with the next entries', () => {
    const node = leaderOf({ 2: true });
    const [messages, index] = commitOne(node, 2n, true);
    expect(commitsTo(messages)).toEqual([[3n, index]]);
    expect(node.raw.deferredIndex).toBe(index);
    node.raw.propose(Uint8Array.of(2));
    expect(commitsTo(node.sent())).toEqual([
      [2n, index],
      [3n, index],
    ]);
  });

  test('defers the commit index for a follower without watchers that acknowledges after the commit', () => {
    const node = leaderOf({ 2: true, 3: true });
    const [, index] = commitOne(node, 2n, true);
    acknowledge(node, 3n, index, true);
    expect(commitsTo(node.sent())).toEqual([]);
    acknowledge(node, 3n, index, false);
    node.raw.sendDeferred(index, 0);
    expect(commitsTo(node.sent())).toEqual([
      [2n, index],
      [3n, index],
    ]);
  });

  test('sends deferred commit indexes once, skipping those already sent', () => {
    const node = leaderOf({ 2: true, 3: true });
    const [, first] = commitOne(node, 2n, true);
    const [, second] = commitOne(node, 2n, true);
    // The second entry carried the first commit index, so only the second is deferred.
    node.raw.sendDeferred(first, 0);
    expect(commitsTo(node.sent())).toEqual([]);
    expect(node.raw.deferredIndex).toBe(second);
    node.raw.sendDeferred(second, 0);
    expect(commitsTo(node.sent())).toEqual([
      [2n, second],
      [3n, second],
    ]);
    expect(node.raw.deferredIndex).toBe(0);
  });

  test('does not defer for a follower that forwarded a proposal', () => {
    const node = leaderOf({ 2: true, 3: true });
    node.receive(MsgProp, 2n, { term: 0, entries: [Entry.create({ data: Uint8Array.of(1) })] });
    node.drain();
    const index = node.raw.basicStatus().lastIndex;
    acknowledge(node, 3n, index, true);
    expect(commitsTo(node.sent())).toEqual([[2n, index]]);
  });

  test('does not defer for a forwarding follower that acknowledges earlier entries late', () => {
    const node = leaderOf({ 2: true, 3: true }, { deferReplication: true });
    const before = node.raw.basicStatus().lastIndex;
    node.receive(MsgProp, 3n, { term: 0, entries: [Entry.create({ data: Uint8Array.of(1) })] });
    node.drain();
    acknowledge(node, 3n, before, true);
    const index = node.raw.basicStatus().lastIndex;
    acknowledge(node, 2n, index, true);
    expect(commitsTo(node.sent())).toEqual([[3n, index]]);
    // No client is waiting on that follower any more.
    const [messages] = commitOne(node, 2n, true);
    expect(commitsTo(messages)).toEqual([]);
  });

  test('sends the deferred commit index before responding to a follower’s read request', () => {
    const node = leaderOf({ 2: true, 3: true });
    const [, index] = commitOne(node, 3n, true);
    const { term } = node.raw.basicStatus();
    const entries = [Entry.create({ data: Uint8Array.of(7) })];
    node.receive(MsgReadIndex, 2n, { term: 0, logTerm: term, entries });
    expect(node.sent()).toMatchObject([
      { type: MsgApp, to: 2n, commit: index },
      { type: MsgReadIndexResp, to: 2n, index },
    ]);
  });

  test('resets the followers’ watcher flags in a new term', () => {
    const node = leaderOf({ 2: true, 3: true });
    node.receive(MsgApp, 2n, { term: node.raw.basicStatus().term + 1 });
    node.drain();
    expect(node.raw.deferredIndex).toBe(0);
    node.lead([2n], MsgVoteResp, MsgAppResp);
    expect(node.raw.raft.tracker.get(3n)?.canDeferCommit).toBe(false);
  });
});

describe('a leader with deferred replication', () => {
  const appendsTo = (messages: readonly Message[]) =>
    messages
      .filter(({ type }) => type === MsgApp)
      .map(({ to, entries }) => [to, entries.map(({ index }) => index)]);

  function leaderOfPatient(noWatchers = { 2: true, 3: true }): TestNode {
    return leaderOf(noWatchers, { deferReplication: true });
  }

  test('sends new entries to one of two followers, and later to the other in one batch', () => {
    const node = leaderOfPatient();
    const [, first] = commitOne(node, 2n, true);
    node.raw.propose(Uint8Array.of(2));
    expect(appendsTo(node.sent())).toEqual([[2n, [first + 1]]]);
    node.raw.sendDeferred(node.raw.deferredIndex, 0);
    expect(appendsTo(node.sent())).toEqual([[3n, [first, first + 1]]]);
    expect(node.raw.deferredIndex).toBe(0);
  });

  test('prefers a follower with waiting clients, and defers the other', () => {
    const node = leaderOfPatient({ 2: true, 3: false });
    node.raw.propose(Uint8Array.of(1));
    expect(appendsTo(node.sent()).map(([to]) => to)).toEqual([3n]);
  });

  test('prefers the follower with the longest log, so a slow follower swaps roles', () => {
    const node = leaderOfPatient();
    node.raw.propose(Uint8Array.of(1));
    node.drain();
    node.raw.sendDeferred(node.raw.deferredIndex, 0);
    node.drain();
    const index = node.raw.basicStatus().lastIndex;
    acknowledge(node, 3n, index, true);
    node.drain();
    expect(node.raw.basicStatus().commitIndex).toBe(index);
    node.raw.propose(Uint8Array.of(2));
    expect(appendsTo(node.sent())).toEqual([[3n, [index + 1]]]);
  });

  test('updates a deferred follower with waiting clients at commit time, including the entries', () => {
    const node = leaderOfPatient({ 2: false, 3: false });
    node.raw.propose(Uint8Array.of(1));
    expect(appendsTo(node.sent()).map(([to]) => to)).toEqual([2n]);
    const index = node.raw.basicStatus().lastIndex;
    acknowledge(node, 2n, index, false);
    const messages = node.sent();
    expect(commitsTo(messages)).toEqual([
      [2n, index],
      [3n, index],
    ]);
    expect(appendsTo(messages)).toEqual([
      [2n, []],
      [3n, [index]],
    ]);
  });

  test('does not defer entries for a follower that is far behind', () => {
    const node = leaderOfPatient();
    const sentToThird = Array.from({ length: 300 }, () => {
      node.raw.propose(Uint8Array.of(1));
      const messages = node.sent();
      acknowledge(node, 2n, node.raw.basicStatus().lastIndex, true);
      return appendsTo([...messages, ...node.sent()]).filter(([to]) => to === 3n);
    });
    expect(sentToThird.findIndex(({ length }) => length > 0)).toBe(256);
  });

  test('defers nothing during a configuration change', () => {
    const node = leaderOfPatient();
    const change = { type: ConfChangeType.ConfChangeRemoveNode, nodeId: 3n };
    node.raw.proposeConfChange(ConfChangeV2.create({ changes: [change] }));
    expect(appendsTo(node.sent()).map(([to]) => to)).toEqual([2n, 3n]);
  });

  test('confirms a read with one follower, asks both if it is late, and then prefers the other', () => {
    const node = leaderOfPatient();
    const asked = () =>
      node
        .sent()
        .filter(({ type }) => type === MsgHeartbeat)
        .map(({ to }) => to);
    node.raw.readIndex(Uint8Array.of(1));
    expect(asked()).toEqual([2n]);
    node.raw.sendDeferred(0, node.raw.deferredRead);
    const [question] = node.sent().filter(({ to }) => to === 3n);
    expect(question).toMatchObject({ type: MsgHeartbeat });
    node.receive(MsgHeartbeatResp, 3n, { context: question!.context });
    expect(node.drain().flatMap(({ readStates }) => readStates)).toHaveLength(1);
    node.raw.readIndex(Uint8Array.of(2));
    expect(asked()).toEqual([3n]);
  });
});

test('a follower defers acknowledging entries that are already committed', () => {
  const node = new TestNode([1n, 2n, 3n], { deferReplication: true });
  const appended = (index: number, commit: number) => {
    const entries = [Entry.create({ term: 1, index: index + 1, data: Uint8Array.of(1) })];
    node.receive(MsgApp, 2n, { term: 1, index, logTerm: index === 0 ? 0 : 1, entries, commit });
    return node.sent().map((message) => message.index);
  };
  expect(appended(0, 0)).toEqual([1]);
  expect(appended(1, 2)).toEqual([]);
  expect(appended(2, 3)).toEqual([]);
  node.receive(MsgHeartbeat, 2n, { term: 1, commit: 1 });
  expect(node.sent()).toMatchObject([
    { type: MsgHeartbeatResp },
    { type: MsgAppResp, to: 2n, index: 3 },
  ]);
  expect(appended(3, 4)).toEqual([]);
  expect(appended(4, 4)).toEqual([5]);
  node.receive(MsgHeartbeat, 2n, { term: 1, commit: 4 });
  expect(node.sent()).toMatchObject([{ type: MsgHeartbeatResp }]);
  const responses = Array.from({ length: 130 }, (_, i) => appended(5 + i, 6 + i));
  expect(responses.flat()).toEqual([70, 135]);
});

test('a follower that has also lost the leader campaigns immediately after rejecting a candidate with a shorter log', () => {
  const campaignsAfter = (ticks: number, index: number): boolean => {
    const options = { checkQuorum: true, preVote: true, deferReplication: true };
    // Its randomized timeout is 19 ticks, and the minimum timeout is 10.
    const node = new TestNode([1n, 2n, 3n], { ...options, random: { uint32: () => 9 } });
    const entries = [Entry.create({ term: 1, index: 1, data: Uint8Array.of(1) })];
    node.receive(MsgApp, 2n, { term: 1, entries });
    for (let tick = 0; tick < ticks; tick++) node.raw.tick();
    node.receive(MsgPreVote, 3n, { term: 2, index, logTerm: index });
    node.drain();
    node.raw.tick();
    return node.sent().some(({ type }) => type === MsgPreVote);
  };
  expect(campaignsAfter(12, 0)).toBe(true);
  expect(campaignsAfter(12, 1)).toBe(false);
  expect(campaignsAfter(8, 0)).toBe(false);
});

test('a follower reports in MsgAppResp whether it has watchers', () => {
  const node = new TestNode([1n, 2n, 3n]);
  const responseTo = (index: number) => {
    const entries = [Entry.create({ term: 1, index: index + 1, data: Uint8Array.of(1) })];
    node.receive(MsgApp, 2n, { term: 1, index, logTerm: index === 0 ? 0 : 1, entries });
    return node.sent();
  };
  expect(responseTo(0)).toMatchObject([{ type: MsgAppResp, index: 1, commit: 0 }]);
  node.raw.hasNoWatchers = true;
  expect(responseTo(1)).toMatchObject([{ type: MsgAppResp, index: 2, commit: NO_WATCHERS }]);
  node.raw.hasNoWatchers = false;
  expect(responseTo(2)).toMatchObject([{ type: MsgAppResp, index: 3, commit: 0 }]);
});

describe('a deferred acknowledgement', () => {
  const entryAt = (index: number, term: number) => [Entry.create({ term, index })];
  const deferredAckOf = (node: TestNode, leader: bigint, term: number): Message[] => {
    expect(node.sent()).toEqual([]);
    node.receive(MsgHeartbeat, leader, { term });
    return node.sent().filter(({ type }) => type === MsgAppResp);
  };

  test('covers only the received entries, not the leader’s commit index', () => {
    const node = new TestNode([1n, 2n, 3n], { deferReplication: true });
    node.receive(MsgApp, 2n, { term: 1, entries: entriesOf([1]) });
    node.drain();
    node.receive(MsgApp, 2n, { term: 1, index: 1, logTerm: 1, entries: entryAt(2, 1), commit: 5 });
    expect(deferredAckOf(node, 2n, 1)).toMatchObject([{ to: 2n, index: 2 }]);
  });

  test('excludes entries that only the previous leader verified', () => {
    const node = new TestNode([1n, 2n, 3n], { deferReplication: true });
    node.receive(MsgApp, 2n, { term: 1, entries: entriesOf([1, 1, 1]) });
    node.receive(MsgApp, 3n, { term: 2, entries: entriesOf([1]) });
    node.drain();
    node.receive(MsgApp, 3n, { term: 2, index: 1, logTerm: 1, entries: entryAt(2, 1), commit: 2 });
    expect(deferredAckOf(node, 3n, 2)).toMatchObject([{ to: 3n, term: 2, index: 2 }]);
  });

  test('is not used for a probe, because the leader waits for its response', () => {
    const node = new TestNode([1n, 2n, 3n], { deferReplication: true });
    node.receive(MsgApp, 2n, { term: 1, entries: entriesOf([1]), commit: 5 });
    expect(node.sent()).toMatchObject([{ type: MsgAppResp, index: 1 }]);
    node.receive(MsgApp, 2n, { term: 1, index: 4, logTerm: 1, commit: 5 });
    expect(node.sent()).toMatchObject([{ type: MsgAppResp, reject: true }]);
    node.receive(MsgApp, 2n, { term: 1, index: 1, logTerm: 1, entries: entryAt(2, 1), commit: 5 });
    expect(node.sent()).toMatchObject([{ type: MsgAppResp, index: 2 }]);
  });

  test('does not delay a leadership transfer: an empty append requests it', () => {
    const node = leaderOf({ 2: true, 3: true }, { deferReplication: true });
    commitOne(node, 2n, true);
    node.raw.transferLeader(3n);
    expect(node.sent().map(({ to, entries }) => [to, entries.length])).toEqual([
      [3n, 1],
      [3n, 0],
    ]);
  });
});

test('neither a deferred heartbeat nor the deferral timer confirms a read', () => {
  const followers = [2n, 3n, 4n, 5n];
  const node = new TestNode([1n, ...followers], { deferReplication: true });
  node.lead(followers, MsgVoteResp, MsgAppResp);
  const confirmedReads = () => node.drain().flatMap(({ readStates }) => readStates);

  node.raw.readIndex(Uint8Array.of(1));
  const heartbeats = node.sent().filter(({ type }) => type === MsgHeartbeat);
  expect(heartbeats.map(({ to }) => to)).toEqual([2n, 3n]);
  const { context } = heartbeats[0]!;
  node.receive(MsgHeartbeatResp, 2n, { context });
  expect(confirmedReads()).toEqual([]);
  node.raw.sendDeferred(0, node.raw.deferredRead);
  expect(confirmedReads()).toEqual([]);
  node.receive(MsgHeartbeatResp, 5n, { context });
  expect(confirmedReads()).toHaveLength(1);
});
