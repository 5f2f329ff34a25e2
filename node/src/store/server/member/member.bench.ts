// Measures a write and a read on a single member, from the handler to the response: proposal, log,
// raft and store.
import {
  SILENT_LOGGER,
  deliverResult,
  type ResponseSink,
  type CallContext,
  type UnaryHandler,
} from '../../../foundation/base/index.ts';
import type { Benchmarks, Operation } from '../../../foundation/base/testing/benchmark.ts';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import { BenchmarkDisk } from '../../../foundation/base/testing/benchmark-disk.ts';
import { kvService } from '../../api/index.ts';
import { PutRequest, RangeRequest } from '../../../foundation/wire/gen/rpc.ts';
import { collectFlags } from '../../server-flags/collect-flags.ts';
import type { Member } from './member.ts';
import type { MemberTransport } from './member-transport.ts';
import { openMember } from '../open-member.ts';
import { PeerCalls } from '../peer-api/peer-calls.ts';
import type { PeerRequester } from '../../peer/index.ts';
import { buildConfig } from '../../server-flags/build-config.ts';

const KEYS = 1000;
const VALUE = new Uint8Array(256).fill(7);
/** Number of concurrent calls. */
const CONCURRENCY = 32;
/** Large enough that the WAL never rotates. */
const WAL_SEGMENT_BYTES = 1024 * 1024 * 1024;
const KEPT_BYTES = 8 * 1024 * 1024;

const NO_TRANSPORT: MemberTransport = {
  send: () => {},
  sendSnapshot: () => Promise.resolve(false),
  addRemote: () => {},
  addPeer: () => {},
  updatePeer: () => {},
  removePeer: () => {},
  activeSince: () => 0,
  canSend: () => false,
  isPreferred: () => false,
};

const fail = (error: unknown): never => {
  throw error;
};

const NO_PEERS: PeerRequester = {
  request: () => fail(new Error('a single member has no peers')),
  dialUrls: (urls) => urls,
  close: () => {},
};

/** Starts a single member and waits until it is the leader. */
async function started(): Promise<Member> {
  const clock = new FakeClock();
  const random = { uint32: () => 7, bytes: (length: number) => new Uint8Array(length).fill(7) };
  const { member } = await openMember({
    config: buildConfig(collectFlags({ argv: ['--name', 'm1'], environment: {} })),
    world: { clock, random, disk: new BenchmarkDisk(KEPT_BYTES) },
    logger: SILENT_LOGGER,
    calls: new PeerCalls(NO_PEERS, 1000),
    end: { onFatal: fail, onRemoved: () => {} },
    onWalSync: () => {},
    walSegmentBytes: WAL_SEGMENT_BYTES,
  });
  member.start(NO_TRANSPORT);
  while (!member.isLeader) await clock.run(100);
  await clock.run(100);
  return member;
}

/** Returns an operation that makes `CONCURRENCY` calls and waits for all responses. */
function caller(member: Member, name: string, requestOf: (key: Uint8Array) => unknown): Operation {
  const path = `/etcdserverpb.KV/${name}`;
  const method = kvService(member).find((one) => one.path === path);
  if (method?.kind !== 'unary') throw new Error(`no method ${path}`);
  const handler: UnaryHandler<unknown, unknown> = method.handler;
  // The unary handlers do not read the context.
  const call = {} as CallContext;
  const requests = Array.from({ length: KEYS }, (_, i) =>
    requestOf(new TextEncoder().encode(`/registry/pods/default/web-${String(i).padStart(6, '0')}`)),
  );
  let next = 0;
  return () =>
    new Promise((resolve, reject) => {
      let missing = CONCURRENCY;
      const sink: ResponseSink = {
        respond: (response) => void (--missing === 0 && resolve(response)),
        failed: reject,
      };
      for (let i = 0; i < CONCURRENCY; i++)
        deliverResult(handler(requests[next++ % KEYS], call), sink);
    });
}

export const benchmarks: Benchmarks = {
  'server: a put of 256 B, 32 together': {
    operationsPerCall: CONCURRENCY,
    calls: 20,
    start: async () => {
      const member = await started();
      return caller(member, 'Put', (key) => PutRequest.create({ key, value: VALUE }));
    },
  },
  'server: a linearizable range of one key, 32 together': {
    operationsPerCall: CONCURRENCY,
    calls: 50,
    start: async () => {
      const member = await started();
      const put = caller(member, 'Put', (key) => PutRequest.create({ key, value: VALUE }));
      for (let i = 0; i < KEYS; i += CONCURRENCY) await put(0);
      return caller(member, 'Range', (key) => RangeRequest.create({ key }));
    },
  },
};
