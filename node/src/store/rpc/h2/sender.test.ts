import { Duplex } from 'node:stream';
import { Socket } from 'node:net';
import { setImmediate as turn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import { MemoryAccount } from '../memory/account.ts';
import { ProcessBudget } from '../memory/budget.ts';
import type { Connection } from './connection.ts';
import type { RequestHead } from './request-head.ts';
import { FlushQueue, Sender } from './sender.ts';
import { Stream } from './stream.ts';
import type { Charge } from '../memory/charge.ts';

/** Records each write. */
class WrittenSocket extends Duplex {
  readonly writes: string[] = [];

  override _read(): void {}

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    this.writes.push(chunk.toString('latin1'));
    done();
  }
}

function setUp() {
  const clock = new FakeClock();
  const socket = new WrittenSocket();
  const nothing = (): void => {};
  const hold = new MemoryAccount(new ProcessBudget({ minBytes: 1 << 20, clock }), new Socket());
  const sender = new Sender(socket, hold, new FlushQueue(clock), nothing, nothing);
  return { clock, socket, sender };
}

test('a delayed frame is held briefly, then sent with the next frame', async () => {
  const { clock, socket, sender } = setUp();
  sender.delayed.push(Buffer.from('ack '));
  sender.push(Buffer.from('early'));
  await turn();
  expect(socket.writes).toEqual(['early']);
  clock.advance(30);
  await turn();
  expect(socket.writes).toEqual(['early']);
  sender.push(Buffer.from('answer'));
  await turn();
  expect(socket.writes).toEqual(['early', 'ack answer']);
  clock.advance(1000);
  await turn();
  expect(socket.writes).toHaveLength(2);
});

test('a delayed frame is always sent on its own after a second delay', async () => {
  const { clock, socket, sender } = setUp();
  for (const text of ['one', 'two']) {
    sender.delayed.push(Buffer.from(text));
    clock.advance(60);
  }
  await turn();
  expect(socket.writes).toEqual(['one', 'two']);
});

test('at most one delayed frame is held, and all are sent in order', async () => {
  const { clock, socket, sender } = setUp();
  for (const text of ['1', '2', '3']) sender.delayed.push(Buffer.from(text));
  sender.push(Buffer.from(' answer'));
  await turn();
  expect(socket.writes).toEqual(['12 answer']);
  clock.advance(60);
  await turn();
  expect(socket.writes).toEqual(['12 answer', '3']);
});

test('an uninformative BDP ping causes no timer and no write', async () => {
  const { clock, socket, sender } = setUp();
  const timers = clock.pendingTimers;
  sender.delayed.pushBdpAck(Buffer.from('ack '));
  expect(clock.pendingTimers).toBe(timers);
  clock.advance(60_000);
  sender.push(Buffer.from('response'));
  await turn();
  expect(socket.writes).toEqual(['response']);
});

test('a second BDP ping releases the acknowledgement of the first', async () => {
  const { clock, socket, sender } = setUp();
  for (const text of ['1', '2']) sender.delayed.pushBdpAck(Buffer.from(text));
  clock.advance(60);
  await turn();
  expect(socket.writes).toEqual(['1']);
});

test('a BDP ping is acknowledged promptly under load, so that the client enlarges its windows', async () => {
  const { clock, socket, sender } = setUp();
  const much = Buffer.alloc(20_000, '.');
  const send = async (part: string | Buffer): Promise<string> => {
    sender.push(Buffer.from(part));
    await turn();
    return socket.writes.join('').replaceAll(/\.+/g, '.');
  };
  sender.delayed.pushBdpAck(Buffer.from('[1]'));
  await send(much);
  expect(await send('a')).toBe('.a[1]');
  sender.delayed.pushBdpAck(Buffer.from('[2]'));
  clock.advance(25);
  expect(await send('b')).toBe('.a[1][2]b');
});

test('a one-byte window update unblocks only one stream', async () => {
  const { socket, sender } = setUp();
  let looks = 0;
  const ids = Array.from({ length: 1000 }, (_, i) => 2 * i + 1);
  sender.windowBytes = 0;
  for (const id of ids) {
    // The sender uses none of the stream's connection, head and charge.
    const stream = new Stream({} as Connection, id, {} as RequestHead, {} as Charge, 0, 100);
    stream.queue.push(Buffer.alloc(10));
    stream.queuedBytes = 10;
    Object.defineProperty(stream, 'localClosed', { get: () => (looks++, false) });
    sender.list(stream);
  }
  await turn();
  looks = 0;
  const sentTo = (): number[] =>
    socket.writes.map((data) => Buffer.from(data, 'latin1').readUInt32BE(5));
  for (let n = 0; n < 10; n++) {
    sender.windowBytes++;
    sender.resume();
    await turn();
  }
  expect(sentTo()).toEqual(ids.slice(0, 10));
  expect(looks).toBeLessThan(100);
  sender.windowBytes = 1_000_000;
  sender.resume();
  await turn();
  const FRAME_HEADERS = (10 + 1000) * 9;
  expect(socket.writes.join('')).toHaveLength(FRAME_HEADERS + 1000 * 10);
});
