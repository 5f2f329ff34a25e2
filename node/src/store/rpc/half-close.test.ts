// A client may half-close in a separate frame, after the handler has started.
import { afterAll, beforeAll, expect, test } from 'vitest';
import { encode } from '../../foundation/wire/codec.ts';
import { PutRequest } from '../../foundation/wire/gen/rpc.ts';
import { Flag, FrameType } from './h2/protocol.ts';
import { type Fixture, method, startServer } from './testing/fixture.ts';
import { RawClient, REQUEST, frame, headersFrame, messageFrame } from './testing/raw-client.ts';

const message = encode(PutRequest, PutRequest.create({ key: Buffer.from('k') }));
const slowEcho = async (request: unknown): Promise<unknown> => {
  await new Promise((resolve) => setTimeout(resolve, 30));
  return request;
};
let fixture: Fixture;

beforeAll(async () => {
  fixture = await startServer([method('/t.S/Echo', 'unary', slowEcho, PutRequest, PutRequest)]);
});
afterAll(() => fixture.close());

test('an empty END_STREAM frame after the request does not end a running call', async () => {
  const client = await RawClient.open(fixture.port);
  client.send(headersFrame(1, REQUEST), messageFrame(1, message, false));
  await new Promise((resolve) => setTimeout(resolve, 10));
  client.send(frame(FrameType.Data, Flag.EndStream, 1, Buffer.alloc(0)));
  expect((await client.status(1))?.['grpc-status']).toBe('0');
  client.close();
});

test('a stream that ends without a message gets grpc-go’s error', async () => {
  const client = await RawClient.open(fixture.port);
  client.send(headersFrame(1, REQUEST), frame(FrameType.Data, Flag.EndStream, 1, Buffer.alloc(0)));
  expect(await client.status(1)).toMatchObject({ 'grpc-status': '2', 'grpc-message': 'EOF' });
  client.close();
});

test('a header block that spans chunks survives the release of a large first chunk', async () => {
  const client = await RawClient.open(fixture.port);
  const block = headersFrame(3, REQUEST).subarray(9);
  const half = block.length >> 1;
  const prefixOfMore = Buffer.of(0, 0, 0, 0xff, 0xff);
  client.send(
    headersFrame(1, REQUEST),
    frame(FrameType.Data, 0, 1, Buffer.concat([prefixOfMore, Buffer.alloc(12_000)])),
    frame(FrameType.Headers, 0, 3, block.subarray(0, half)),
  );
  await new Promise((resolve) => setTimeout(resolve, 20));
  client.send(
    frame(FrameType.Continuation, Flag.EndHeaders, 3, block.subarray(half)),
    messageFrame(3, message),
  );
  expect((await client.status(3))?.['grpc-status']).toBe('0');
  client.close();
});
