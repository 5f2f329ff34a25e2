import { describe, expect, test } from 'vitest';
import { entryRequest } from '../../apply/index.ts';
import { ANONYMOUS } from '../../auth/index.ts';
import { EtcdError } from '../../../foundation/base/index.ts';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import { testReplica } from '../../raft/testing.ts';
import { encode } from '../../../foundation/wire/index.ts';
import {
  ConfChange,
  Entry,
  EntryType,
  Message,
  MessageType,
} from '../../../foundation/wire/gen/raft.ts';
import { InternalRaftRequest } from '../../../foundation/wire/gen/raft-internal.ts';
import { PutRequest } from '../../../foundation/wire/gen/rpc.ts';
import { RequestIds, Waiters } from './proposals.ts';
import { Proposer } from './proposer.ts';

const NEVER_TAKEN = 'StatusError: context deadline exceeded';
const NEVER_SENT = 'StatusError: there is no connection available';
const LOGIN = { authenticate: { name: 'root', password: '', simpleToken: 't' } };

const compact = (revision: number) => ({ compaction: { revision, physical: false } });
const nameOf = ({ type, data }: Entry) =>
  type === EntryType.EntryNormal ? (entryRequest(data).compaction?.revision ?? 'login') : 'change';
const codeOf = (promise: Promise<unknown>) =>
  promise.then(
    () => 'applied',
    (error: unknown) => (error instanceof EtcdError ? error.code : String(error)),
  );

/** Member 1 of three, without a leader at first. */
function setUp() {
  const clock = new FakeClock();
  const replica = testReplica(1n, [1n, 2n, 3n]);
  const waiters = new Waiters(clock, 1000, () => new EtcdError('Timeout'));
  const proposer = new Proposer({
    clock,
    replica,
    ids: new RequestIds(1n, 0),
    waiters,
    maxRequestBytes: 200,
    canReachLeader: () => true,
    wake: () => {},
  });
  const sent: Message[] = [];
  return {
    clock,
    replica,
    waiters,
    proposer,
    sent,
    write: (revision: number) => codeOf(proposer.propose(compact(revision))),
    follow(term: number, kind: 'etcd' | 'binnacle' = 'binnacle') {
      const rejectHint = Number(kind === 'binnacle');
      replica.receive(
        Message.create({ type: MessageType.MsgHeartbeat, from: 2n, term, rejectHint }),
      );
    },
    /** The batches that go to the leader now. */
    flush() {
      proposer.tick();
      proposer.flush();
      const messages = replica.flush().filter(({ type }) => type === MessageType.MsgProp);
      sent.push(...messages);
      return messages.map(({ entries }) => entries.map(nameOf));
    },
    applyAll() {
      for (const { data } of sent.flatMap(({ entries }) => entries))
        waiters.resolve(entryRequest(data).header?.id ?? 0n, {});
    },
  };
}

function forwarded(requests: object[], term = 0): Message {
  const entries = requests.map((request) =>
    Entry.create({ data: encode(InternalRaftRequest, InternalRaftRequest.create(request)) }),
  );
  return Message.create({ type: MessageType.MsgProp, from: 3n, term, entries });
}

test('requests wait for a leader, and then go out once, in order and in one batch', async () => {
  const { write, flush, follow, applyAll } = setUp();
  const results = [1, 2, 3].map(write);
  expect(flush()).toEqual([]);
  follow(2);
  expect([flush(), flush()]).toEqual([[[1, 2, 3]], []]);
  applyAll();
  expect(await Promise.all(results)).toEqual(['applied', 'applied', 'applied']);
});

test('what times out without a leader leaves the queue', async () => {
  const { write, flush, proposer, clock } = setUp();
  const results = [write(1), codeOf(proposer.configure(ConfChange.create()))];
  proposer.onForwarded(forwarded([compact(2)]));
  await clock.run(5_000);
  expect(await Promise.all(results)).toEqual([NEVER_TAKEN, NEVER_TAKEN]);
  flush();
  expect(proposer.isEmpty).toBe(true);
});

test('membership changes wait for the first entry of the term, and never share a batch', () => {
  const { write, flush, follow, proposer, replica } = setUp();
  follow(2);
  for (const nodeId of [7n, 8n]) void codeOf(proposer.configure(ConfChange.create({ nodeId })));
  void write(1);
  expect(flush()).toEqual([[1]]);
  replica.log.push(Entry.create({ index: 1, term: 2 }));
  replica.log.commit(1);
  replica.appliedTo(1);
  expect([flush(), flush()]).toEqual([[['change']], [['change']]]);
});

test('requests are rejected if they are too large, or too much waits to be applied', async () => {
  const { write, proposer, replica } = setUp();
  const put = PutRequest.create({ key: new Uint8Array(300) });
  expect(await codeOf(proposer.propose({ put }))).toBe('RequestTooLarge');
  replica.log.committed = 5_501;
  expect(await codeOf(proposer.propose({ leaseRevoke: { id: 1n } }))).toBe(
    'RequestTooManyRequests',
  );
  replica.log.committed = 5_001;
  expect(await write(1)).toBe('RequestTooManyRequests');
  expect(proposer.isEmpty).toBe(true);
  void proposer.propose({ leaseRevoke: { id: 1n } });
  expect(proposer.isEmpty).toBe(false);
});

describe('a request that is still waiting when a later term is applied', () => {
  test.each([
    ['binnacle', false, [[1]], 'applied'],
    ['binnacle', true, [], 'TimeoutDueToLeaderFail'],
    ['etcd', false, [], 'TimeoutDueToLeaderFail'],
  ] as const)(
    'after a %s leader, with a snapshot in between: %s',
    async (kind, hasSnapshot, again, code) => {
      const { write, flush, follow, proposer, waiters, clock, applyAll } = setUp();
      follow(2, kind);
      const result = write(1);
      flush();
      follow(3);
      expect(flush()).toEqual([]);
      if (hasSnapshot) waiters.unfence();
      proposer.onTermApplied(3);
      expect(flush()).toEqual(again);
      await clock.run(500);
      applyAll();
      expect(await result).toBe(code);
    },
  );
});

test.each([
  ['etcd', [[2]]],
  ['binnacle', []],
] as const)(
  'what could not be sent to %s is queued again only if unfenced and awaited',
  async (kind, again) => {
    const { write, flush, follow, proposer, clock, sent } = setUp();
    follow(2, kind);
    void write(1);
    await clock.run(900);
    void write(2);
    flush();
    proposer.onUnsent(sent[0]!);
    await clock.run(100);
    expect(flush()).toEqual(again);
  },
);

test('what only the leader of a term may propose is never forwarded', async () => {
  const { flush, follow, proposer } = setUp();
  const result = codeOf(proposer.proposeAsLeader(compact(1), ANONYMOUS));
  proposer.onForwarded(forwarded([compact(2)], 1));
  proposer.onForwarded(forwarded([compact(3)]));
  follow(2);
  expect(flush()).toEqual([[3]]);
  expect(await result).toBe('LeaderChanged');
});

test('nothing is proposed after stopping', async () => {
  const { write, flush, follow, proposer } = setUp();
  follow(2);
  void write(1);
  proposer.stop();
  expect(flush()).toEqual([]);
  expect(await write(1)).toBe('Stopped');
  expect(await codeOf(proposer.configure(ConfChange.create()))).toBe('Stopped');
});

describe('while writes are suspended', () => {
  test('they wait indefinitely and in order, logins continue, and canceled writes are dropped', async () => {
    const { write, flush, follow, proposer, clock, applyAll } = setUp();
    follow(2);
    await proposer.suspend(0);
    const outcome = { applied: () => {}, failed: () => {}, isWanted: true };
    const first = write(1);
    proposer.submit(compact(2), outcome);
    void write(3);
    void codeOf(proposer.propose(LOGIN));
    proposer.onForwarded(forwarded([compact(4), LOGIN]));
    expect(flush()).toEqual([['login'], ['login']]);
    await clock.run(4_000);
    outcome.isWanted = false;
    proposer.resume();
    expect(flush()).toEqual([[1, 3], [4]]);
    await clock.run(900);
    applyAll();
    expect(await first).toBe('applied');
  });

  test.each([true, false])(
    'the caller learns whether the log was applied in time: %s',
    async (isApplied) => {
      const { proposer, replica, clock } = setUp();
      replica.log.push(Entry.create({ index: 1, term: 1 }));
      const suspended = proposer.suspend(1_000);
      replica.log.applied = Number(isApplied);
      await clock.run(2_000);
      expect(await suspended).toBe(isApplied);
    },
  );

  test('they fail so that clients retry, if the data is about to be replaced', async () => {
    const { write, proposer } = setUp();
    await proposer.suspend(0);
    const waiting = write(1);
    proposer.rejectSuspended();
    expect([await waiting, await write(2)]).toEqual([NEVER_SENT, NEVER_SENT]);
  });
});
