// Pooled memory of a response that exceeds the socket buffer is always released, however the call
// ends.
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { Socket } from 'node:net';
import { afterEach, expect, test } from 'vitest';
import { EncodedMessage, orEncoded } from '../../foundation/wire/encoded.ts';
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

const RESPONSE_BYTES = 24 * 1024 * 1024;
let fixture: Fixture;
/** Counts this test's responses. */
let responses = { made: 0, released: 0 };

afterEach(() => fixture.close());

/** A server that awaits `before`, then sends a large response. */
async function start(
  before: Promise<void> = Promise.resolve(),
  windowBytes = 0x7fff_ffff,
): Promise<RawClient> {
  const counted = { made: 0, released: 0 };
  responses = counted;
  const respond = async (): Promise<EncodedMessage> => {
    await before;
    counted.made++;
    return new EncodedMessage(
      [new Uint8Array(RESPONSE_BYTES)],
      RESPONSE_BYTES,
      () => counted.released++,
    );
  };
  fixture = await startServer([
    method('/t.S/Big', 'unary', respond, PutRequest, orEncoded(PutRequest)),
  ]);
  return RawClient.open(fixture.port, [[4, windowBytes]]);
}

function ask(client: RawClient, streamId = 1): void {
  const head = REQUEST.map(([name, value]): [string, string] => [
    name,
    name === ':path' ? '/t.S/Big' : value,
  ]);
  client.send(headersFrame(streamId, head), messageFrame(streamId, new Uint8Array(0)));
}

test('is released after it is written', async () => {
  const client = await start();
  client.send(frame(FrameType.WindowUpdate, 0, 0, uint32(0x7000_0000)));
  ask(client);
  await expect.poll(() => responses.released).toBe(1);
  client.close();
});

test('is released if the call is reset during the response', async () => {
  const client = await start();
  ask(client);
  await client.until(({ type }) => type === FrameType.Data);
  expect(responses.released).toBe(0);
  client.send(frame(FrameType.RstStream, 0, 1, uint32(ErrorCode.Cancel)));
  await expect.poll(() => responses.released).toBe(1);
  client.close();
});

const cancel = (streamId: number): Buffer =>
  frame(FrameType.RstStream, 0, streamId, uint32(ErrorCode.Cancel));
const openWindow = frame(FrameType.WindowUpdate, 0, 0, uint32(0x7000_0000));

/** Waits until the server's socket is full. */
async function full(): Promise<void> {
  for (let before = 0; ;) {
    await new Promise((resolve) => setTimeout(resolve, 50));
    const { heldBytes } = fixture.server;
    if (heldBytes === before) return;
    before = heldBytes;
  }
}

/** Corks the server's end, because the kernel can take more from a full socket at any time. */
async function startCorked() {
  let accepted: Socket | undefined;
  const onAccept = (message: unknown) => (accepted = (message as { socket: Socket }).socket);
  subscribe('net.server.socket', onAccept);
  const client = await start();
  unsubscribe('net.server.socket', onAccept);
  accepted!.cork();
  return { client, uncork: () => accepted!.uncork() };
}

test('is released if the call is reset while the socket is full and nothing is written afterwards', async () => {
  const { client, uncork } = await startCorked();
  client.send(openWindow);
  ask(client);
  await expect.poll(() => responses.made).toBe(1);
  await full();
  client.send(cancel(1));
  await full();
  expect(responses.released).toBe(0);
  expect(fixture.server.heldBytes).toBeGreaterThan(RESPONSE_BYTES / 2);
  uncork();
  await expect.poll(() => responses.released).toBe(1);
  expect(fixture.server.heldBytes).toBeLessThan(10_000);
  client.close();
});

test('is released immediately if the call is reset before any of it is sent', async () => {
  const { client } = await startCorked();
  client.send(openWindow);
  ask(client);
  await expect.poll(() => responses.made).toBe(1);
  await full();
  for (let call = 1; call < 10; call++) {
    ask(client, 2 * call + 1);
    await expect.poll(() => responses.made).toBe(call + 1);
    client.send(cancel(2 * call + 1));
    await expect.poll(() => responses.released).toBe(call);
  }
  client.close();
});

test('stays charged while a client reads all but the end of it', async () => {
  const client = await start(undefined, RESPONSE_BYTES - 10_000);
  client.send(openWindow);
  for (let call = 0; call < 10; call++) {
    ask(client, 2 * call + 1);
    await expect.poll(() => responses.made).toBe(call + 1);
    await full();
    const thereBytes = (responses.made - responses.released) * RESPONSE_BYTES;
    expect(fixture.server.heldBytes).toBeGreaterThanOrEqual(thereBytes / 2);
  }
  // The connection is at its limit, so further calls were rejected.
  expect(responses.released).toBeGreaterThan(3);
  client.close();
});

test('is released if the connection fails during the response', async () => {
  const client = await start();
  client.socket.pause();
  client.send(frame(FrameType.WindowUpdate, 0, 0, uint32(0x7000_0000)));
  ask(client);
  await expect.poll(() => fixture.server.heldBytes).toBeGreaterThan(1024 * 1024);
  expect(responses.released).toBe(0);
  client.socket.destroy();
  await expect.poll(() => responses.released).toBe(1);
});

test('is released if the call ends before the response is ready', async () => {
  let go = (): void => {};
  const client = await start(new Promise((resolve) => (go = resolve)));
  ask(client);
  client.send(frame(FrameType.RstStream, 0, 1, uint32(ErrorCode.Cancel)));
  client.send(frame(FrameType.Ping, 0, 0, Buffer.alloc(8)));
  await client.until(({ type }) => type === FrameType.Ping);
  go();
  await expect.poll(() => responses.released).toBe(1);
  client.close();
});
