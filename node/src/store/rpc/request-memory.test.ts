// How long a request retains its memory. A large request has its own buffer, which is freed after
// the response.
import { afterEach, expect, test } from 'vitest';
import type { HandlerResult, CallContext, RequestStream } from '../../foundation/base/call.ts';
import { EtcdError } from '../../foundation/base/errors.ts';
import { decode, encode } from '../../foundation/wire/codec.ts';
import { PutRequest } from '../../foundation/wire/gen/rpc.ts';
import { FrameType } from './h2/protocol.ts';
import { type Fixture, method, startServer } from './testing/fixture.ts';
import {
  RawClient,
  REQUEST,
  frame,
  grpcMessage,
  headersFrame,
  messageFrame,
} from './testing/raw-client.ts';

const FRAME_BYTES = 16_384;
let fixture: Fixture;

afterEach(() => fixture.close());

/** Sends a value to a handler. Returns the handler's view of it and the response body. */
async function put(size: number, hasResponded: boolean): Promise<[Uint8Array, Buffer]> {
  let held = new Uint8Array(0) as Uint8Array;
  const response = await send(size, async (request) => {
    held = request.value;
    await Promise.resolve();
    if (!hasResponded) throw new EtcdError('Timeout');
    return request;
  });
  return [held, response];
}

/** Sends a value to a handler and returns the response body. */
async function send(
  size: number,
  handler: (request: PutRequest, call: CallContext) => HandlerResult<PutRequest>,
): Promise<Buffer> {
  // The codec's own type.
  const erased = (request: unknown, call: CallContext) => handler(request as PutRequest, call);
  fixture = await startServer([method('/t.S/Echo', 'unary', erased, PutRequest, PutRequest)]);
  const client = await RawClient.open(fixture.port, [[4, 0x7fff_ffff]]);
  client.send(headersFrame(1, REQUEST));
  const message = encode(PutRequest, PutRequest.create({ value: new Uint8Array(size).fill(7) }));
  const body = grpcMessage(message);
  for (let at = 0; at < body.length; at += FRAME_BYTES) {
    const isLast = at + FRAME_BYTES >= body.length;
    client.send(frame(FrameType.Data, isLast ? 1 : 0, 1, body.subarray(at, at + FRAME_BYTES)));
  }
  await client.until(({ type, flags }) => type === FrameType.Headers && (flags & 1) === 1);
  client.close();
  const response = client.frames.filter(({ type }) => type === FrameType.Data);
  return Buffer.concat(response.map(({ payload }) => payload));
}

test('a large request is freed after the response, which may reference it', async () => {
  const [held, response] = await put(40_000, true);
  expect(held.length).toBe(0);
  const { value } = decode(PutRequest, response.subarray(5));
  expect(Buffer.alloc(40_000, 7).equals(value)).toBe(true);
});

test('a large request is freed before the response if the handler asks for it', async () => {
  let held = new Uint8Array(1) as Uint8Array;
  let heldAtResponse = -1;
  const response = await send(40_000, async (request, call) => {
    held = request.value;
    call.freeRequest?.();
    await new Promise((resolve) => setImmediate(resolve));
    heldAtResponse = held.length;
    return PutRequest.create({ lease: 5n });
  });
  expect(heldAtResponse).toBe(0);
  expect(decode(PutRequest, response.subarray(5)).lease).toBe(5n);
});

test('a large request is kept after an error, because it may still be in use', async () => {
  const [held] = await put(40_000, false);
  expect(held.length).toBe(40_000);
});

test('small requests share memory and are not freed', async () => {
  const [held] = await put(1_000, true);
  expect(held.length).toBe(1_000);
});

test('a queued stream message does not retain the rest of its chunk', async () => {
  let begin = (): void => {};
  const mayBegin = new Promise<void>((resolve) => void (begin = resolve));
  let memoryBytes = -1;
  const late = async (requests: RequestStream<PutRequest>): Promise<void> => {
    await mayBegin;
    for await (const { value } of requests) memoryBytes = value.buffer.byteLength;
  };
  fixture = await startServer([method('/t.S/Echo', 'bidiStream', late, PutRequest)]);
  const client = await RawClient.open(fixture.port);
  const message = encode(PutRequest, PutRequest.create({ value: new Uint8Array(100) }));
  const other = frame(0x77, 0, 0, Buffer.alloc(16_000));
  client.send(headersFrame(1, REQUEST), messageFrame(1, message), other, other, other);
  await expect.poll(() => fixture.server.heldBytes).toBeGreaterThan(message.length);
  begin();
  expect((await client.status(1))?.['grpc-status']).toBe('0');
  expect(memoryBytes).toBeLessThan(1000);
  client.close();
});
