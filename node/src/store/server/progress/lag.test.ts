import { expect, test } from 'vitest';
import { testReplica } from '../../raft/testing.ts';
import { Message, MessageType } from '../../../foundation/wire/gen/raft.ts';
import { Lag } from './lag.ts';

/** Follows a leader that sends nothing but heartbeats, as etcd's seems to over a bad link. */
function setUp() {
  const replica = testReplica(1n, [1n, 2n, 3n]);
  replica.receive(Message.create({ type: MessageType.MsgHeartbeat, from: 2n, term: 5 }));
  const lag = new Lag(replica, 10, () => 1n);
  const requestsIn = (ticks: number): number => {
    for (let i = 0; i < ticks; i++) lag.tick();
    return replica.flush().filter(({ type }) => type === MessageType.MsgReadIndex).length;
  };
  return { lag, log: replica.log, requestsIn };
}

test('a follower rarely requests a read index, but soon repeats a lost request', () => {
  const { lag, log, requestsIn } = setUp();
  expect(requestsIn(21)).toBe(1);
  expect(requestsIn(9)).toBe(3);
  lag.onReadIndex(log.committed);
  expect(requestsIn(15)).toBe(0);
  expect(lag.isBehind).toBe(false);
});

test('a follower notices that the leader responds to none of its requests', () => {
  const { lag, log, requestsIn } = setUp();
  requestsIn(45);
  expect(lag.isUnheard).toBe(false);
  requestsIn(10);
  expect(lag.isUnheard).toBe(true);
  lag.onReadIndex(log.committed);
  expect(lag.isUnheard).toBe(false);
});

test('a follower is behind once committed entries have not arrived for two election timeouts', () => {
  const { lag, log, requestsIn } = setUp();
  lag.onReadIndex(log.committed + 1);
  requestsIn(15);
  expect(lag.isBehind).toBe(false);
  requestsIn(10);
  expect(lag.isBehind).toBe(true);
});
