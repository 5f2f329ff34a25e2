// Well-behaved clients are served at the memory limit. memory/budget.test.ts has the rules.
import { afterEach, expect, test } from 'vitest';
import { encode } from '../../foundation/wire/codec.ts';
import { PutRequest } from '../../foundation/wire/gen/rpc.ts';
import { FrameType } from './h2/protocol.ts';
import type { HeaderPair } from './hpack/encoder.ts';
import type { RpcServerOptions } from './options.ts';
import { type Fixture, method, startServer } from './testing/fixture.ts';
import {
  RawClient,
  REQUEST,
  frame,
  grpcMessage,
  headersFrame,
  messageFrame,
  uint32,
} from './testing/raw-client.ts';

const MIB = 1024 * 1024;
const message = encode(PutRequest, PutRequest.create({ key: Buffer.from('k') }));
const big = PutRequest.create({ value: Buffer.alloc(MIB) });

let fixture: Fixture | undefined;
afterEach(async () => {
  await fixture?.close();
  fixture = undefined;
});

async function start(options: Partial<RpcServerOptions>): Promise<Fixture> {
  const methods = [
    method('/t.S/Echo', 'unary', (request: unknown) => request, PutRequest, PutRequest),
    method('/t.S/Big', 'unary', () => big, PutRequest, PutRequest),
  ];
  fixture = await startServer(methods, options);
  return fixture;
}

const to = (name: string): HeaderPair[] =>
  REQUEST.map(([key, value]) => [key, key === ':path' ? `/t.S/${name}` : value]);

/** Leaves 1 MiB responses unread. */
const unread = (id: number): Buffer[] => [headersFrame(id, to('Big')), messageFrame(id, message)];
const beginning = grpcMessage(Buffer.alloc(MIB)).subarray(0, 16_384);
/** Opens streams and starts most of their bodies, but never finishes one. */
const unfinished = (id: number): Buffer[] => [
  headersFrame(id, to('Echo')),
  ...(id < 200 ? [frame(FrameType.Data, 0, id, beginning)] : []),
];

test.each([
  ['leave answers unread', unread, 8],
  ['never end their bodies', unfinished, 200],
])(
  'a client that holds little is served alongside 20 connections that %s',
  async (_what, greed, requests) => {
    const heldBytes = 16 * MIB;
    const { port, server } = await start({ heldBytes });
    const normal = await RawClient.open(port);
    let most = 0;
    let id = 1;
    for (let round = 0; round < 3; round++) {
      const clients = await Promise.all(
        Array.from({ length: 20 }, () => RawClient.open(port, [[4, 0]])),
      );
      for (const client of clients) {
        for (let i = 0; i < requests; i++) client.send(...greed(2 * i + 1));
      }
      for (let i = 0; i < 50; i++, id += 2) {
        normal.send(headersFrame(id, REQUEST), messageFrame(id, Buffer.alloc(0)));
        expect((await normal.status(id))?.['grpc-status']).toBe('0');
        most = Math.max(most, server.heldBytes);
        await new Promise((resolve) => setTimeout(resolve, 10));
      }
      for (const client of clients) client.close();
    }
    expect(normal.frames.some(({ type }) => type === FrameType.RstStream)).toBe(false);
    expect(most).toBeGreaterThan(heldBytes / 2);
    expect(most).toBeLessThanOrEqual(heldBytes * 1.125);
    normal.close();
  },
);

test('a call is served while its client is still reading an oversized response', async () => {
  const { port } = await start({ heldBytes: MIB / 2 });
  const client = await RawClient.open(port);
  client.send(frame(FrameType.WindowUpdate, 0, 0, uint32(64 * MIB)), ...unread(1));
  await client.until(({ type, streamId }) => type === FrameType.Data && streamId === 1);
  client.send(headersFrame(3, REQUEST), messageFrame(3, message));
  expect((await client.status(3))?.['grpc-status']).toBe('0');
  client.close();
});
