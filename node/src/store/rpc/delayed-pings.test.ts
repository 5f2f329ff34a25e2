// grpc-go piggybacks WINDOW_UPDATE and PING on its next write. The PING acknowledgement does not
// justify a write of its own.
import { afterEach, expect, test } from 'vitest';
import { FakeClock } from '../../foundation/base/testing/fake-clock.ts';
import { encode } from '../../foundation/wire/codec.ts';
import { PutRequest } from '../../foundation/wire/gen/rpc.ts';
import { Flag, FrameType } from './h2/protocol.ts';
import { type Fixture, method, startServer } from './testing/fixture.ts';
import {
  RawClient,
  REQUEST,
  frame,
  headersFrame,
  messageFrame,
  uint32,
} from './testing/raw-client.ts';

const message = encode(PutRequest, PutRequest.create({ key: Buffer.from('k') }));
const isPingAck = ({ type, flags }: { type: number; flags: number }): boolean =>
  type === FrameType.Ping && (flags & Flag.Ack) !== 0;
const WINDOW_UPDATE = frame(FrameType.WindowUpdate, 0, 0, uint32(100));

let fixture: Fixture;
afterEach(() => fixture.close());

test('a PING is acknowledged together with the response to the accompanying request, despite window updates', async () => {
  const clock = new FakeClock();
  let growWindow = (): void => {};
  const slowEcho = async (request: unknown): Promise<unknown> => {
    clock.advance(30); // the PING acknowledgement is due, but stays queued
    growWindow();
    await new Promise((resolve) => setTimeout(resolve, 30));
    return request;
  };
  fixture = await startServer([method('/t.S/Echo', 'unary', slowEcho, PutRequest, PutRequest)], {
    clock,
  });
  const client = await RawClient.open(fixture.port);
  growWindow = () => client.send(WINDOW_UPDATE);
  const { frames } = client;
  let seenBeforeResponse = false;
  client.socket.prependListener('data', () => (seenBeforeResponse ||= frames.some(isPingAck)));
  client.send(
    WINDOW_UPDATE,
    frame(FrameType.Ping, 0, 0, Buffer.alloc(8, 7)),
    headersFrame(1, REQUEST),
    messageFrame(1, message),
  );
  expect((await client.status(1))?.['grpc-status']).toBe('0');
  expect(frames.filter(isPingAck)).toHaveLength(1);
  expect(seenBeforeResponse).toBe(false);
  client.close();
});

test('a lone PING is still acknowledged', async () => {
  const clock = new FakeClock();
  fixture = await startServer([], { clock });
  const client = await RawClient.open(fixture.port);
  client.send(WINDOW_UPDATE, frame(FrameType.Ping, 0, 0, Buffer.alloc(8, 7)));
  await expect
    .poll(() => {
      clock.advance(10);
      return client.frames.filter(isPingAck).length;
    })
    .toBe(1);
  client.close();
});
