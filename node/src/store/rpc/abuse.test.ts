// Which clients get ENHANCE_YOUR_CALM. The clock is stopped, so no points expire.
import { afterEach, beforeEach, expect, test } from 'vitest';
import type { CallContext, ResponseStream } from '../../foundation/base/call.ts';
import { FakeClock } from '../../foundation/base/testing/fake-clock.ts';
import { encode } from '../../foundation/wire/codec.ts';
import { PutRequest } from '../../foundation/wire/gen/rpc.ts';
import { ErrorCode, FrameType } from './h2/protocol.ts';
import type { HeaderPair } from './hpack/encoder.ts';
import { type Fixture, method, startServer } from './testing/fixture.ts';
import {
  RawClient,
  REQUEST,
  frame,
  headersFrame,
  messageFrame,
  uint32,
} from './testing/raw-client.ts';

const MIB = 1024 * 1024;
const message = encode(PutRequest, PutRequest.create({ value: Buffer.alloc(500) }));
const big = PutRequest.create({ value: Buffer.alloc(MIB) });
let fixture: Fixture;
let clock: FakeClock;
let running = 0;

beforeEach(async () => {
  running = 0;
  clock = new FakeClock();
  const wait = (): Promise<never> => {
    running++;
    return new Promise(() => {});
  };
  const flood = async (
    _request: unknown,
    call: CallContext,
    responses: ResponseStream<unknown>,
  ): Promise<void> => {
    while (!call.canceled) if (!responses.send(big)) await responses.drained();
  };
  const first = async (
    _request: unknown,
    _call: CallContext,
    responses: ResponseStream<unknown>,
  ): Promise<void> => {
    responses.send(PutRequest.create());
    await wait();
  };
  fixture = await startServer(
    [
      method('/t.S/Echo', 'unary', (request: unknown) => request, PutRequest, PutRequest),
      method('/t.S/Wait', 'unary', wait),
      method('/t.S/First', 'serverStream', first, PutRequest, PutRequest),
      method('/t.S/Flood', 'serverStream', flood, PutRequest, PutRequest),
    ],
    { clock },
  );
});

afterEach(() => fixture.close());

function call(streamId: number, name: string): Buffer {
  const head = REQUEST.map(([key, value]): HeaderPair => [
    key,
    key === ':path' ? `/t.S/${name}` : value,
  ]);
  return Buffer.concat([headersFrame(streamId, head), messageFrame(streamId, message)]);
}

const cancel = (streamId: number): Buffer =>
  frame(FrameType.RstStream, 0, streamId, uint32(ErrorCode.Cancel));
const openWindow = (streamId: number, bytes: number): Buffer =>
  frame(FrameType.WindowUpdate, 0, streamId, uint32(bytes));

async function expectServed(client: RawClient, streamId: number): Promise<void> {
  client.send(call(streamId, 'Echo'));
  expect((await client.status(streamId))?.['grpc-status']).toBe('0');
  client.close();
}

test('a download of any size succeeds with two window updates per 4 KiB', async () => {
  const client = await RawClient.open(fixture.port);
  const updates = Buffer.concat([openWindow(0, 4096), openWindow(1, 4096)]);
  let receivedBytes = 0;
  let openedBytes = 0;
  client.socket.on('data', (chunk) => {
    receivedBytes += chunk.length;
    for (; receivedBytes - openedBytes >= 4096; openedBytes += 4096) client.send(updates);
  });
  client.send(call(1, 'Flood'));
  await expect
    .poll(() => client.closed || receivedBytes > 24 * MIB, { timeout: 20_000 })
    .toBe(true);
  expect(client.closed).toBe(false);
  client.close();
});

test('byte-sized window updates exceed the limit even though each byte is sent', async () => {
  const client = await RawClient.open(fixture.port, [[4, 0]]);
  const streams = Array.from({ length: 100 }, (_, i) => 2 * i + 1);
  client.send(...streams.map((id) => call(id, 'Echo')));
  const updates = streams.map((id) => openWindow(id, 1));
  const isData = ({ type }: { type: number }): boolean => type === FrameType.Data;
  for (let round = 1; round <= 110 && !client.closed; round++) {
    client.send(...updates);
    await expect
      .poll(() => client.closed || client.frames.filter(isData).length >= round * streams.length, {
        interval: 1,
      })
      .toBe(true);
  }
  expect((await client.goAway())?.code).toBe(ErrorCode.EnhanceYourCalm);
});

test('immediately canceled calls exceed the limit after a thousand', async () => {
  const client = await RawClient.open(fixture.port);
  for (let id = 1; id < 10_000; id += 2) client.send(call(id, 'Wait'), cancel(id));
  expect((await client.goAway())?.code).toBe(ErrorCode.EnhanceYourCalm);
  expect(running).toBeLessThanOrEqual(1000);
});

test('any number of streams may be canceled after their first response', async () => {
  const client = await RawClient.open(fixture.port);
  client.send(openWindow(0, 0x7000_0000));
  for (let batch = 0; batch < 30; batch++) {
    const ids = Array.from({ length: 100 }, (_, i) => 2 * (100 * batch + i) + 1);
    client.send(...ids.map((id) => call(id, 'First')));
    const last = ids.at(-1);
    await client.until(({ type, streamId }) => type === FrameType.Data && streamId === last);
    client.send(...ids.map(cancel));
  }
  await expectServed(client, 6001);
});

test('immediate cancellations are allowed if as many calls complete', async () => {
  const client = await RawClient.open(fixture.port);
  client.send(openWindow(0, 0x7000_0000));
  for (let id = 1; id < 12_000; id += 4) {
    client.send(call(id, 'Wait'), cancel(id), call(id + 2, 'Echo'));
  }
  await expectServed(client, 12_001);
});

test('any number of calls may be canceled after waiting a second', async () => {
  const client = await RawClient.open(fixture.port);
  const ids = Array.from({ length: 3000 }, (_, i) => 2 * i + 1);
  client.send(...ids.map((id) => call(id, 'Wait')));
  await expect.poll(() => running).toBe(ids.length);
  clock.advance(1000);
  client.send(...ids.map(cancel));
  await expectServed(client, 6001);
});
