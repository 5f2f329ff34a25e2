import { expect, test } from 'vitest';
import { Entry, Message, MessageType } from '../../foundation/wire/gen/raft.ts';
import { MessageQueue } from './message-queue.ts';

const entries = [Entry.create({ data: new Uint8Array(1024 * 1024) })];
const PROPOSAL = Message.create({ type: MessageType.MsgProp, entries });

function fill(queue: MessageQueue, message: Message): number {
  let accepted = 0;
  while (queue.offer(message)) accepted++;
  return accepted;
}

test.each([
  ['proposals', PROPOSAL, 48],
  ['routed proposals', Message.create({ responses: [PROPOSAL] }), 48],
  ['heartbeats', Message.create({ type: MessageType.MsgHeartbeat }), 4096],
])('is full of %s at the lower of its limits, until some are sent', (_, message, count) => {
  const queue = new MessageQueue(4096);
  expect(fill(queue, message)).toBe(count);
  queue.drop(3);
  expect(fill(queue, message)).toBe(3);
  queue.drop();
  expect(fill(queue, message)).toBe(count);
});
