// Measures applying a committed request to a database file, from request to response.
import { SILENT_LOGGER } from '../../foundation/base/index.ts';
import type { Benchmarks } from '../../foundation/base/testing/benchmark.ts';
import { FakeClock } from '../../foundation/base/testing/fake-clock.ts';
import { BenchmarkDisk } from '../../foundation/base/testing/benchmark-disk.ts';
import { AuthStore, SimpleTokens } from '../auth/index.ts';
import { LeaseTable, leaseStoreOf } from '../lease/index.ts';
import { Backend, MvccStore } from '../storage/index.ts';
import { InternalRaftRequest } from '../../foundation/wire/gen/raft-internal.ts';
import {
  Compare,
  CompareResult,
  CompareTarget,
  PutRequest,
  RangeRequest,
  RequestOp,
  TxnRequest,
} from '../../foundation/wire/gen/rpc.ts';
import { Alarms } from './alarms.ts';
import { Applier, type Applied } from './applier.ts';
import { Membership } from './membership.ts';
import { Quota } from './quota.ts';
import { StepDownState } from './step-down.ts';
import { executeRange } from './range.ts';

const KEYS = 10_000;
const STRIDE = 7919;
const RANGE = 1000;
const VALUE = new Uint8Array(256).fill(7);
const KEPT_BYTES = 24 * 1024 * 1024;
const END = new TextEncoder().encode('/registry/pods0');

interface Filled {
  readonly applier: Applier;
  readonly store: MvccStore;
  readonly keys: readonly Uint8Array[];
}

async function filled(): Promise<Filled> {
  const clock = new FakeClock();
  const world = { disk: new BenchmarkDisk(KEPT_BYTES), clock };
  const backend = await Backend.open(world, '/db', { logger: SILENT_LOGGER });
  const leaseTable = new LeaseTable(backend, { minTtlSeconds: 1 });
  const store = await MvccStore.open(backend, { clock, logger: SILENT_LOGGER, leaseTable });
  const logger = SILENT_LOGGER;
  const membership = new Membership({ clusterId: 0xc1n, localId: 1n, maxLearners: 1, logger });
  membership.recover(backend);
  const applier = new Applier({
    store,
    leases: leaseStoreOf(leaseTable, store),
    stepDown: new StepDownState(backend.bucket('meta')),
    alarms: new Alarms(backend),
    auth: new AuthStore(backend, new SimpleTokens(clock, 300), logger),
    membership,
    quota: new Quota(2 ** 31, () => backend.sizeBytes),
    onClusterVersion: () => {},
    indexBefore: () => 0,
  });
  const keys = Array.from({ length: KEYS }, (_, i) =>
    new TextEncoder().encode(`/registry/pods/default/web-${String(i).padStart(6, '0')}`),
  );
  for (const key of keys) put(applier, key);
  await backend.commitNow();
  return { applier, store, keys };
}

function put(applier: Applier, key: Uint8Array): Applied {
  const request = PutRequest.create({ key, value: VALUE });
  return applier.apply(InternalRaftRequest.create({ put: request }));
}

/**
 * kube-apiserver's update: put the object if it is unchanged, and otherwise return the current one.
 */
function update(key: Uint8Array, modRevision: number): TxnRequest {
  return TxnRequest.create({
    compare: [
      Compare.create({
        result: CompareResult.EQUAL,
        target: CompareTarget.MOD,
        key,
        modRevision,
      }),
    ],
    success: [RequestOp.create({ requestPut: PutRequest.create({ key, value: VALUE }) })],
    failure: [RequestOp.create({ requestRange: RangeRequest.create({ key }) })],
  });
}

const spread = (call: number): number => (call * STRIDE) % KEYS;

export const benchmarks: Benchmarks = {
  'apply: put of 256 B': {
    calls: 500,
    start: async () => {
      const { applier, keys } = await filled();
      const requests = keys.map((key) =>
        InternalRaftRequest.create({ put: PutRequest.create({ key, value: VALUE }) }),
      );
      return (call) => applier.apply(requests[spread(call)]!);
    },
  },
  'apply: transaction that updates an object of 256 B': {
    calls: 400,
    start: async () => {
      const { applier, store, keys } = await filled();
      const requests = keys.map((key, i) =>
        InternalRaftRequest.create({ txn: update(key, i + 2) }),
      );
      let next = 0;
      return () => {
        const request = requests[spread(next++)]!;
        const applied = applier.apply(request);
        request.txn!.compare[0]!.modRevision = store.revision;
        return applied;
      };
    },
  },
  'apply: range of one key': {
    start: async () => {
      const { store, keys } = await filled();
      const requests = keys.map((key) => RangeRequest.create({ key }));
      return (call) => executeRange(store, requests[spread(call)]!);
    },
  },
  'apply: a key of a range of 1,000': {
    operationsPerCall: RANGE,
    calls: 10,
    start: async () => {
      const { store, keys } = await filled();
      const requests = keys
        .slice(0, 100)
        .map((key) => RangeRequest.create({ key, rangeEnd: END, limit: RANGE }));
      return (call) => executeRange(store, requests[call]!);
    },
  },
};
