import { once } from 'node:events';
import { type AddressInfo, type Socket, connect, createServer } from 'node:net';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { onChunks } from './socket-chunks.ts';

const MIB = 1024 * 1024;

let near: Socket;
let far: Socket;
let received: number[];

beforeEach(async () => {
  const server = createServer();
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const accepted = once(server, 'connection');
  far = connect((server.address() as AddressInfo).port, '127.0.0.1');
  near = (await accepted)[0] as Socket;
  server.close();
  received = [];
  onChunks(near, (chunk) => received.push(...chunk));
});

afterEach(() => {
  far.destroy();
  near.destroy();
});

test('chunks arrive in order across pauses', async () => {
  const ended = once(near, 'end');
  for (let i = 0; i < 200; i++) {
    far.write(Uint8Array.of(i));
    if (i % 20 === 7) near.pause();
    if (i % 20 === 15) near.resume();
    await new Promise((resolve) => setImmediate(resolve));
  }
  near.resume();
  far.end();
  await ended;
  expect(received).toEqual(Array.from({ length: 200 }, (_, i) => i));
});

test('pausing applies backpressure and loses no data', async () => {
  far.write(Uint8Array.of(1));
  await expect.poll(() => received).toEqual([1]);
  near.pause();
  let sentBytes = 0;
  while (far.writableLength < MIB) {
    far.write(new Uint8Array(MIB));
    sentBytes += MIB;
    await new Promise((resolve) => setTimeout(resolve, 1));
  }
  expect(received).toEqual([1]);
  expect(near.readableLength).toBeLessThan(MIB);
  received = [];
  near.resume();
  far.end();
  await once(near, 'end');
  expect(received.length).toBe(sentBytes);
});
