// Whole clusters are tested in test/simulation/cluster/routing.slow.test.ts.
import * as fc from 'fast-check';
import { afterEach, expect, test, vi } from 'vitest';
import { eventually } from '../../../foundation/platform/testing/waiting.ts';
import { concatBytes } from '../../../foundation/base/index.ts';
import { realWorld } from '../../../foundation/platform/index.ts';
import { Message } from '../../../foundation/wire/gen/raft.ts';
import { heartbeat, snapshotMessage, stopMembers, TestMember } from '../testing/harness.ts';
import { envelope, PacketType } from './packets.ts';
import { Router } from './router.ts';

const CLOSED_PORT = 'http://127.0.0.1:1';
let nodes: ReturnType<typeof newNode>[] = [];
afterEach(async () => {
  for (const { router } of nodes) router.stop();
  await stopMembers(nodes.map(({ port }) => port));
});

function newNode(localId: bigint) {
  const port: TestMember = new TestMember(
    localId,
    { urls: () => [port.url] },
    { process: (...args) => router.receive(...args) },
  );
  const database: Uint8Array[] = [];
  const router: Router = new Router({
    direct: port.transport,
    serve: async ({ body }) => ({ status: 200, body: body.toReversed() }),
    member: {
      localId,
      leader: 1n,
      config: { heartbeatIntervalMs: 100, electionTimeoutMs: 200 },
      world: realWorld(),
      logger: port.logger,
      progress: {
        diskStalledMs: 0,
        isDamaged: () => false,
        seesStalled: () => false,
        isWaitingFor: () => false,
      },
      positions: { receive() {} },
      preferredLeader: { isAnnounced: false },
      membership: { isRemoved: (id) => id === 9n },
      snapshots: {
        receive: async (_index, pieces) => {
          for await (const piece of pieces) database.push(piece);
        },
      },
      receive: (messages) => port.received.push(...messages),
      peerDown() {},
      reportUnreachable() {},
      reportSnapshot() {},
    },
  });
  return { port, router, database };
}

test.each([
  ['the second accepts no connections', ['12', '32'], ['21', '23']],
  ['the second can open no connections', ['21', '23'], ['12', '32']],
  ['neither can dial the other', ['12', '21'], ['12', '21']],
])('two members exchange requests and snapshots if %s', async (_name, blockedDials, broken) => {
  const [a, b] = (nodes = [newNode(1n), newNode(2n), newNode(3n)] as const satisfies unknown[]);
  for (const { port } of nodes) await port.listen();
  for (const { router, port } of nodes)
    for (const { id, url } of nodes.map((other) => other.port).filter((other) => other !== port))
      router.addPeer(id, [blockedDials.includes(`${port.id}${id}`) ? CLOSED_PORT : url]);
  const reported = () => a.router.brokenLinks().map(({ from, to }) => `${from}${to}`);
  await eventually('the links are reported', () => reported().sort().join() === broken.join());
  const bytes = Uint8Array.from({ length: 700_000 }, (_, i) => i % 251);
  const database = ReadableStream.from([bytes.slice()]);
  const message = snapshotMessage(5);
  expect(await a.router.sendSnapshot({ message, database, sizeBytes: bytes.length })).toBe(true);
  expect(b.port.received).toEqual([message]);
  if (blockedDials.includes('12')) expect(Buffer.compare(concatBytes(b.database), bytes)).toBe(0);
  const request = { path: '/reverse', body: Uint8Array.of(1, 2) };
  const { body } = await b.router.calls.call(1n, request, { deadlineMs: Infinity });
  expect([...body]).toEqual([2, 1]);
});

test('a member sends link reports to a peer that is missing from its member list', async () => {
  const [a, b] = (nodes = [newNode(1n), newNode(2n)] as const satisfies unknown[]);
  for (const { port } of nodes) await port.listen();
  a.router.addPeer(2n, [b.port.url]);
  await eventually('the report arrives', () => {
    a.router.send([heartbeat(1n, 2n)]);
    return a.router.hasRouter(2n);
  });
  expect(b.port.received[0]).toEqual(heartbeat(1n, 2n));
});

/** Member 2 of members 1 to 3, with nothing but the test for input. */
function loneNode() {
  const node = newNode(2n);
  nodes = [node];
  const transmit = vi.spyOn(node.port.transport, 'transmit').mockReturnValue();
  for (const id of [1n, 3n]) node.router.addRemote(id, [CLOSED_PORT]);
  const forwarded = () =>
    transmit.mock.calls.map(([one]) => one).filter(({ type }) => type === PacketType.Envelope);
  return { ...node, forwarded };
}

test.each([
  ['delivers an envelope for itself', 1n, [3n, 1n, 2n], heartbeat(3n, 2n), [1, 0]],
  ['forwards one for another member', 1n, [1n, 2n, 3n], heartbeat(1n, 3n), [0, 1]],
  ['drops one from a stranger', 7n, [3n, 7n, 2n], heartbeat(3n, 2n), [0, 0]],
  ['drops one that a stranger wrote', 1n, [7n, 1n, 2n], heartbeat(7n, 2n), [0, 0]],
  ['drops one for a stranger', 1n, [1n, 2n, 7n], heartbeat(1n, 7n), [0, 0]],
  ['drops one from the wrong hop', 3n, [1n, 2n, 3n], heartbeat(1n, 3n), [0, 0]],
  ['drops one with a loop', 1n, [1n, 2n, 1n], heartbeat(1n, 1n), [0, 0]],
  ['drops a message from a removed member', 1n, [1n, 2n], heartbeat(9n, 2n), [0, 0]],
  ['drops a snapshot without its database', 1n, [1n, 2n], snapshotMessage(5), [0, 0]],
  [
    'does not unpack a second envelope',
    1n,
    [1n, 2n],
    { ...envelope(heartbeat(1n, 3n), [1n, 2n, 3n]), to: 2n },
    [0, 0],
  ],
])('a router %s', (_name, from, route, message, expected) => {
  const { router, port, forwarded } = loneNode();
  router.receive([envelope(message, route)], from, 'stream');
  expect([port.received.length, forwarded().length]).toEqual(expected);
});

test('no packet makes a router throw, or reaches raft', async () => {
  const { router, port } = loneNode();
  const id = fc.bigInt(0n, 4n);
  const route = fc
    .array(id, { maxLength: 3 })
    .map((ids) => envelope(Message.create(), ids).context);
  const path = fc
    .constantFrom('snapshot/', 'snapshot/1/1', 'snapshot/1/x', '/')
    .map((text) => Buffer.from(text));
  const fields = {
    type: fc.integer({ min: 64, max: 70 }),
    from: id,
    to: id,
    term: fc.nat(),
    index: fc.nat(12),
    commit: fc.nat(8),
    reject: fc.boolean(),
    context: fc.oneof(route, path, fc.uint8Array()),
  };
  const responses = fc.array(fc.record(fields).map((one) => Message.create(one)));
  await fc.assert(
    fc.property(fc.record({ ...fields, responses }), id, (packet, from) => {
      router.receive([Message.create(packet)], from, 'post');
      router.send([heartbeat(2n, from)]);
    }),
    { numRuns: 2_000 },
  );
  expect(port.received).toEqual([]);
});
