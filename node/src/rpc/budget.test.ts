// Which connections are evicted at the memory limit, and that well-behaved clients are still
// served.
import { afterEach, expect, test } from 'vitest';
import { encode } from '../wire/codec.ts';
import { PutRequest } from '../wire/gen/rpc.ts';
import { type MemoryAccount, ProcessBudget } from './budget.ts';
import { FrameType } from './h2/protocol.ts';
import type { HeaderPair } from './hpack/encoder.ts';
import type { RpcServerOptions } from './options.ts';
import { type Fixture, method, startServer, testClock } from './testing/fixture.ts';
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
    const { port, server } = await start({ connectionHeldBytes: 4 * MIB, heldBytes });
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

class Members {
  nowMs = 0;
  readonly gone: string[] = [];
  readonly budget: ProcessBudget;

  constructor(limitBytes = 1000) {
    this.budget = new ProcessBudget(limitBytes, { ...testClock, monotonicMs: () => this.nowMs });
  }

  open(name: string, limitBytes = 400, remoteAddress = `${name}:1`): MemoryAccount {
    return this.budget.open(limitBytes, () => this.gone.push(name), { remoteAddress });
  }
}

test('a small connection is admitted immediately by evicting the largest', () => {
  const members = new Members();
  members.open('idle').add(50);
  for (const [name, bytes] of [
    ['a', 300],
    ['b', 350],
    ['c', 300],
  ] as const) {
    members.open(name).add(bytes);
  }
  expect(members.open('small').tryAdd(10)).toBe(true);
  expect(members.gone).toEqual(['b']);
});

test.each([
  ['stalled', 5000],
  ['busy', 0],
])('a client with many small %s connections is evicted before a larger connection', (_, nowMs) => {
  const members = new Members();
  members.open('watcher').tryAdd(200);
  for (let port = 0; port < 80; port++) members.open('leak', 400, `leak:${port}`).tryAdd(10);
  members.nowMs = nowMs;
  expect(members.open('new').tryAdd(30)).toBe(true);
  expect(members.gone).toEqual(['leak', 'leak', 'leak']);
});

test('a large connection is rejected and does not evict busy ones', () => {
  const members = new Members();
  const greedy = members.open('greedy');
  for (const name of ['a', 'b']) members.open(name).add(400);
  greedy.add(200);
  expect(greedy.tryAdd(1)).toBe(false);
  expect(members.gone).toEqual([]);
});

test('a stalled connection is evicted before a similar busy one, and a small idle one never is', () => {
  const members = new Members();
  members.open('idle').add(20);
  const busy = members.open('busy');
  busy.add(400);
  members.open('stuck').add(300);
  members.nowMs = 1_000_000;
  busy.release(400);
  busy.add(400);
  members.open('other').add(280);
  members.nowMs += 100;
  busy.release(400);
  busy.add(400);
  expect(members.open('small').tryAdd(10)).toBe(true);
  expect(members.gone).toEqual(['stuck']);
});

test('unavoidable allocations exceed the limit by at most an eighth', () => {
  const members = new Members();
  for (let i = 0; i < 100; i++) {
    members.open(`${i}`).add(30);
    expect(members.budget.heldBytes).toBeLessThanOrEqual(1125);
  }
  expect(members.gone.length).toBeGreaterThan(50);
});

test('one response larger than the process limit is sent while others are still served', () => {
  const members = new Members();
  members.open('other').add(100);
  members.open('oversized').add(3000);
  const small = members.open('small');
  expect(small.tryAdd(10)).toBe(true);
  expect(members.gone).toEqual([]);
  members.nowMs += 60_000;
  expect(small.tryAdd(10)).toBe(true);
  expect(members.gone).toEqual(['oversized']);
});

test('an oversized response does not count against other watches and calls on its connection', () => {
  const members = new Members(10_000);
  const connection = members.open('lists');
  connection.add(20);
  expect(connection.isLong(700)).toBe(true);
  expect(connection.tryAddResponse(700)).toBe(true);
  expect(connection.isUnderPressure).toBe(false);
  for (let event = 0; event < 100; event++) {
    expect(connection.tryAddResponse(100)).toBe(true);
    connection.release(100);
  }
  expect(connection.tryAddResponse(700)).toBe(false);
  connection.release(500, true);
  expect(connection.heldBytes).toBe(220);
  // The next response need not wait until the previous one is completely read.
  expect(connection.tryAddResponse(700)).toBe(true);
  connection.release(900, true);
  expect(connection.tryAdd(381)).toBe(false);
  expect(connection.tryAdd(380)).toBe(true);
});

test('at the process limit, a large connection cannot evict a busy one for its response', () => {
  const members = new Members(4 * MIB);
  const connections = ['a', 'b', 'c'].map((name) => members.open(name, 2 * MIB));
  for (const connection of connections) connection.add(1.3 * MIB);
  expect(connections.map((connection) => connection.tryAddResponse(MIB / 2))).toEqual([
    ...[false, false, false],
  ]);
  expect(members.gone).toEqual([]);
});

test('a call is served while its client is still reading an oversized response', async () => {
  const { port } = await start({ connectionHeldBytes: MIB / 2 });
  const client = await RawClient.open(port);
  client.send(frame(FrameType.WindowUpdate, 0, 0, uint32(64 * MIB)), ...unread(1));
  await client.until(({ type, streamId }) => type === FrameType.Data && streamId === 1);
  client.send(headersFrame(3, REQUEST), messageFrame(3, message));
  expect((await client.status(3))?.['grpc-status']).toBe('0');
  client.close();
});
