// The pooled memory of a streamed message is released once, and only after it has been written.
import { afterEach, expect, test } from 'vitest';
import type { CallContext, ResponseStream } from '../../foundation/base/call.ts';
import { StreamedMessage, orEncoded } from '../../foundation/wire/encoded.ts';
import { PutRequest } from '../../foundation/wire/gen/rpc.ts';
import { ErrorCode, FrameType } from './h2/protocol.ts';
import { type Fixture, method, startServer } from './testing/fixture.ts';
import {
  RawClient,
  REQUEST,
  frame,
  headersFrame,
  messageFrame,
  uint32,
} from './testing/raw-client.ts';

/** Together, the messages exceed the kernel's buffers. */
const MESSAGES = 40;
const PART_BYTES = 300_000;
const PREFIX_BYTES = 5;
let fixture: Fixture;

afterEach(() => fixture.close());

/** Starts a call whose client does not read yet. A release overwrites the message. */
async function start(windowBytes = 0x7fff_ffff) {
  const counts = { made: 0, released: 0, releasedParts: 0 };
  const respond = async (_: unknown, call: CallContext, responses: ResponseStream<unknown>) => {
    while (counts.made < MESSAGES && !call.canceled) {
      const bytes = new Uint8Array(2 * PART_BYTES).fill(++counts.made);
      const release = (): void => {
        bytes.fill(0xff);
        counts.released++;
      };
      const releasePart = (part: Uint8Array): void => {
        if (part.buffer !== bytes.buffer) return;
        part.fill(0xff);
        counts.releasedParts++;
      };
      const parts = [bytes.subarray(0, PART_BYTES), bytes.subarray(PART_BYTES)];
      const hasCapacity = responses.send(new StreamedMessage(parts, { release, releasePart }));
      // Two messages at a time, as a handler may send them.
      if (!hasCapacity && counts.made % 2 === 0) await responses.drained();
    }
  };
  fixture = await startServer([
    method('/t.S/Many', 'serverStream', respond, PutRequest, orEncoded(PutRequest)),
  ]);
  const client = await RawClient.open(fixture.port, [[4, windowBytes]]);
  client.socket.pause();
  const head = REQUEST.map(([name, value]): [string, string] => [
    name,
    name === ':path' ? '/t.S/Many' : value,
  ]);
  client.send(frame(FrameType.WindowUpdate, 0, 0, uint32(0x7000_0000)));
  client.send(headersFrame(1, head), messageFrame(1, new Uint8Array(0)));
  await expect.poll(() => counts.made - counts.released).toBeGreaterThan(0);
  return { client, counts };
}

test('every message arrives intact, and nothing stays charged', async () => {
  const { client, counts } = await start();
  client.socket.resume();
  const messageBytes = PREFIX_BYTES + 2 * PART_BYTES;
  const data = () => client.frames.filter(({ type }) => type === FrameType.Data);
  const receivedBytes = () => data().reduce((sum, { payload }) => sum + payload.length, 0);
  await expect.poll(receivedBytes, { timeout: 20_000 }).toBe(MESSAGES * messageBytes);
  const body = Buffer.concat(data().map(({ payload }) => payload));
  for (let i = 0; i < MESSAGES; i++) {
    const message = body.subarray(i * messageBytes + PREFIX_BYTES, (i + 1) * messageBytes);
    expect(message.equals(Buffer.alloc(2 * PART_BYTES, i + 1)), `message ${i}`).toBe(true);
  }
  await expect.poll(() => counts.released).toBe(MESSAGES);
  await expect.poll(() => fixture.server.heldBytes).toBeLessThan(10_000);
  client.close();
});

test('a client that stops before the end of a message holds only its last part', async () => {
  const { client, counts } = await start(2 * PART_BYTES);
  client.socket.resume();
  await expect.poll(() => counts.releasedParts).toBe(1);
  expect(counts.released).toBe(0);
  client.close();
});

test('queued messages are released if the call is reset', async () => {
  const { client, counts } = await start();
  client.send(frame(FrameType.RstStream, 0, 1, uint32(ErrorCode.Cancel)));
  client.socket.resume();
  await expect.poll(() => counts.made - counts.released).toBe(0);
  await expect.poll(() => fixture.server.heldBytes).toBeLessThan(10_000);
  client.close();
});

test('queued messages are released if the connection fails', async () => {
  const { client, counts } = await start();
  client.socket.destroy();
  await expect.poll(() => counts.made - counts.released).toBe(0);
});
