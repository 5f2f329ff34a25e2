// Every request to the peer port gets exactly one response, with a status that etcd uses. A
// database is received unchanged.
import { concatBytes } from '../../../node/src/foundation/base/bytes.ts';
import { EtcdError } from '../../../node/src/foundation/base/errors.ts';
import type { Logger } from '../../../node/src/foundation/base/logger.ts';
import { FakeClock } from '../../../node/src/foundation/base/testing/fake-clock.ts';
import { encodeMessageFrame } from '../../../node/src/store/peer/codec/message.ts';
import { newContext } from '../../../node/src/store/peer/context.ts';
import { Routes } from '../../../node/src/store/peer/routes.ts';
import { FakeMember } from '../../../node/src/store/api/testing/fake-member.ts';
import { bytesFromIds } from '../../../node/src/store/server/peer-api/renewal-body.ts';
import { encode } from '../../../node/src/foundation/wire/codec.ts';
import { LeaseInternalRequest } from '../../../node/src/foundation/wire/gen/lease.ts';
import {
  Message,
  MessageType,
  Snapshot,
  SnapshotMetadata,
} from '../../../node/src/foundation/wire/gen/raft.ts';
import {
  LeaseKeepAliveRequest,
  LeaseTimeToLiveRequest,
} from '../../../node/src/foundation/wire/gen/rpc.ts';
import type { Target } from '../engine/target.ts';
import { FakeResponse, fakeRequest } from '../support/fake-http.ts';
import { httpRoutes } from '../../../node/src/store/peer/index.ts';
import { PEER_ROUTES } from '../../../node/src/foundation/wire/peer-routes.ts';
import {
  peerEndpoints,
  type ServingMember,
} from '../../../node/src/store/server/peer-api/peer-endpoints.ts';
import { Parts, expectSame, expectThat, partOf } from './input.ts';

const CLUSTER = 0xc1n;
const LOCAL = 0xa1n;
const REMOTE = 0xb2n;
const REMOVED = 0xdeadn;
const STATUSES = new Set([200, 204, 400, 403, 404, 405, 408, 410, 412, 413, 500, 503, 505]);

const { leaseTable: leases } = await FakeMember.start();
leases.grant(7n, 10);

const member: ServingMember = {
  leases,
  admitResult() {},
  config: { keepClusterVersion: false },
  membership: {
    clusterId: CLUSTER,
    clusterVersion: '3.7.0',
    downgrade: { enabled: false, targetVersion: '' },
    list: () => [
      { id: LOCAL, name: 'm', peerUrls: ['http://m'], clientUrls: [], isLearner: false },
    ],
  },
  stored: () => ({ storageVersion: '3.7.0' }),
  linearizableRead: async () => {},
  promoteHere: async () => {
    throw new EtcdError('MemberNotFound');
  },
  history: { landmarks: () => [{ index: 2, term: 1 }] },
  stoppedPeers: { add() {}, started() {} },
  staleDiskCheck: { onPeerStarted() {} },
  reportOn: () => ({
    from: LOCAL,
    term: 1,
    last: { term: 1, index: 2 },
    voters: [LOCAL],
    mayBeCommitted: { term: 1, index: 2 },
    commitIndex: 1,
    isElectable: true,
    appliedIndex: 1,
    acknowledged: undefined,
  }),
  store: {
    hashKv: async (revision: number) => {
      if (revision > 10) throw new EtcdError('FutureRev');
      return { hash: 1, compactRevision: -1, revision: 5, currentRevision: 5 };
    },
  },
  timekeeper: {
    renewForPeer: async (ids: bigint[]) => ids.map((id) => (id === 7n ? 10 : 'missing')),
    renew: () => Promise.reject(new EtcdError('LeaseNotFound')),
    timeLeft: async () => ({ ttl: 5, grantedTtl: 10, keys: ['k', '\xff'] }),
  },
};

class World {
  readonly processed: Message[] = [];
  readonly databases: Uint8Array[] = [];
  readonly unexpected: string[] = [];
  readonly routes: Routes;

  constructor() {
    const clock = new FakeClock();
    const logger: Logger = {
      debug() {},
      info() {},
      warn: (message, fields) => {
        const error = String(fields?.['error']);
        if (
          message.endsWith('Raft message was not delivered') &&
          !/meant for|EOF|abort/.test(error)
        )
          this.unexpected.push(error);
      },
      error: (message) => void this.unexpected.push(message),
    };
    const context = newContext({
      memberId: LOCAL,
      clusterId: CLUSTER,
      urls: () => [],
      serverVersion: '3.7.3',
      routes: httpRoutes(peerEndpoints(member), CLUSTER),
      handlers: {
        process: (messages: readonly Message[]) => void this.processed.push(...messages),
        reportUnreachable() {},
        reportSnapshot() {},
        isIdRemoved: (id: bigint) => id === REMOVED,
        saveDatabaseSnapshot: async (_from: bigint, database: AsyncIterable<Uint8Array>) => {
          const chunks: Uint8Array[] = [];
          for await (const chunk of database) chunks.push(chunk.slice());
          this.databases.push(concatBytes(chunks));
        },
      },
      logger,
      clock,
    });
    this.routes = new Routes(context, () => undefined);
  }
}

async function run(input: Uint8Array): Promise<void> {
  const parts = new Parts(input);
  const choice = parts.byte();
  const url = Buffer.from(parts.part()).toString('latin1');
  const headers: Record<string, string> = { 'x-server-from': REMOTE.toString(16) };
  if ((choice & 1) !== 0) headers['x-etcd-cluster-id'] = CLUSTER.toString(16);
  for (const line of Buffer.from(parts.part()).toString('latin1').split('\n')) {
    const colon = line.indexOf(':');
    if (colon > 0) headers[line.slice(0, colon).toLowerCase()] = line.slice(colon + 1);
  }
  const body: Uint8Array[] = [];
  while (!parts.isEmpty) body.push(parts.part());
  const isCutOff = (choice & 4) !== 0;
  const method = (choice & 2) === 0 ? 'GET' : 'POST';
  const world = new World();
  const response = new FakeResponse();
  world.routes.serve(fakeRequest({ method, url, headers, body, isCutOff }), response.asResponse());
  for (let i = 0; i < 50 && !response.hasResponded; i++) {
    await new Promise((resolve) => setImmediate(resolve));
  }
  expectThat(response.hasResponded, 'no answer');
  expectSame('unforeseen errors', world.unexpected, []);
  if (response.destroyed) throw new Error('the connection was cut instead of an answer');
  expectThat(STATUSES.has(response.status ?? 0), `status ${response.status}`);
  checkEffects(world, response, concatBytes(body), isCutOff);
}

function checkEffects(
  world: World,
  response: FakeResponse,
  body: Uint8Array,
  isCutOff: boolean,
): void {
  const { processed, databases } = world;
  expectThat(
    processed.every(({ to }) => to === LOCAL),
    'a message for somebody else is processed',
  );
  expectThat(!isCutOff || processed.length === 0, 'half of a body is processed');
  expectThat(processed.length === 0 || response.status === 204, 'processed, and refused');
  const [database] = databases;
  if (database !== undefined) {
    expectSame('database', database, body.slice(body.length - database.length));
  }
  // A rejected method and a JSON response are complete.
  if (response.status === 200 && body.length === 0) expectThat(response.body.length > 0, 'empty');
}

const request = (choice: number, url: string, headers: string, ...body: Uint8Array[]): Uint8Array =>
  concatBytes([Uint8Array.of(choice), partOf(url), partOf(headers), ...body.map(partOf)]);

function seeds(): Uint8Array[] {
  const base = { from: REMOTE, to: LOCAL, term: 2 };
  const heartbeat = encode(Message, Message.create({ ...base, type: MessageType.MsgHeartbeat }));
  const snapshot = Snapshot.create({ metadata: SnapshotMetadata.create({ index: 5, term: 2 }) });
  const sent = encodeMessageFrame(Message.create({ ...base, type: MessageType.MsgSnap, snapshot }));
  const ttl = LeaseTimeToLiveRequest.create({ id: 7n, keys: true });
  const versions = 'x-server-version:3.7.3\nx-min-cluster-version:3.0.0';
  return [
    request(3, '/raft', versions, heartbeat.subarray(0, 3), heartbeat.subarray(3)),
    request(3, '/raft/snapshot', versions, sent, Buffer.from('database'), Buffer.from('!')),
    request(1, '/raft/stream/msgapp/b2', `${versions}\nx-raft-to:a1\nx-peerurls:http://b:1,x`),
    request(3, '/binnacle/packets', versions, sent, sent),
    request(0, '/raft/probing?x', ''),
    request(0, '/members', ''),
    request(2, '/members/promote/177', ''),
    request(1, '/members/hashkv', '', Buffer.from('{"revision":3}')),
    request(2, '/leases', '', encode(LeaseKeepAliveRequest, { id: 7n })),
    request(
      2,
      '/leases/internal',
      '',
      encode(LeaseInternalRequest, { leaseTimeToLiveRequest: ttl }),
    ),
    request(2, PEER_ROUTES.renewLeases.path, '', bytesFromIds([7n, 8n])),
    request(0, '/binnacle/testimony/b2', ''),
    request(0, '/downgrade/enabled', ''),
    request(0, '/version', ''),
    request(3, PEER_ROUTES.stopped.path, '', Buffer.from('{"memberId":"b2"}')),
    ...Object.values(PEER_ROUTES).map(({ path, methods }) =>
      request(methods[0] === 'GET' ? 1 : 3, path, ''),
    ),
  ];
}

export const target: Target = { name: 'peer-http', run, seeds, maxBytes: 1500 };
