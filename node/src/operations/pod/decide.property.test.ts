// Invariants of a pod's startup decision.
import * as fc from 'fast-check';
import { describe, test } from 'vitest';
import { decide } from './decide.ts';
import type { DiskState } from './disk.ts';
import type { RestoreRequest } from '../kubernetes/index.ts';
import type { Decision, PeerState, Situation } from './situation.ts';
import {
  CLUSTER,
  OTHER_CLUSTER,
  member,
  running,
  EMPTY,
  HOLDING,
  SILENT,
  peers,
  record,
  data,
  situation,
  MEMBERS,
} from './testing/situations.ts';

const anyResponse = fc.record({
  clusterId: fc.constantFrom(CLUSTER, OTHER_CLUSTER),
  generation: fc.integer({ min: 1, max: 3 }),
  members: fc.subarray([...MEMBERS, member(3, { isLearner: true }), member(0, { name: '' })]),
  isConfirmed: fc.boolean(),
  isRemoved: fc.boolean(),
});
const anyState: fc.Arbitrary<PeerState> = fc.oneof(
  anyResponse.map((more) => running(more)),
  fc.constantFrom(EMPTY, HOLDING, SILENT),
);
const anyDisk: fc.Arbitrary<DiskState> = fc.oneof(
  fc.constantFrom<DiskState>({ kind: 'empty' }, { kind: 'partial' }),
  fc
    .record({
      clusterId: fc.constantFrom(CLUSTER, OTHER_CLUSTER),
      generation: fc.integer({ min: 1, max: 3 }),
      hasLeft: fc.boolean(),
      staged: fc.constantFrom(undefined, { generation: 2, clusterId: OTHER_CLUSTER }),
    })
    .map((more) => data(more)),
);
const anyOrder: fc.Arbitrary<RestoreRequest | null> = fc.option(
  fc.record({
    kind: fc.constantFrom('recover', 'restore'),
    clusterId: fc.constantFrom(CLUSTER, OTHER_CLUSTER),
    generation: fc.integer({ min: 2, max: 4 }),
    survivor: fc.constantFrom('b-0', 'b-1'),
    from: fc.integer({ min: 1, max: 3 }),
  }),
  { nil: null },
);
const anySituation = fc
  .record({
    ordinal: fc.integer({ min: 0, max: 3 }),
    replicas: fc.option(fc.integer({ min: 0, max: 4 }), { nil: undefined }),
    record: fc.option(
      fc
        .record({
          state: fc.constantFrom('founding' as const, 'founded' as const),
          clusterId: fc.constantFrom(CLUSTER, OTHER_CLUSTER),
          generation: fc.integer({ min: 1, max: 3 }),
          order: anyOrder,
        })
        .map((more) => record(more)),
      { nil: undefined },
    ),
    disk: anyDisk,
    peers: fc.array(anyState, { maxLength: 3 }).map((states) => peers(...states)),
    waitedMs: fc.constantFrom(0, 60_000),
  })
  .map((more) => situation(more));

const always = async (holds: (given: Situation, decision: Decision) => boolean): Promise<void> => {
  await fc.assert(
    fc.property(anySituation, (given) => holds(given, decide(given))),
    { numRuns: 2_000 },
  );
};

describe('in every situation', () => {
  test('only the first pod bootstraps, without data, and never if a cluster is recorded', async () => {
    await always(
      (given, decision) =>
        decision.kind !== 'create' ||
        (given.ordinal === 0 &&
          given.disk.kind !== 'data' &&
          (given.record?.state ?? 'founding') === 'founding'),
    );
  });

  test('no pod bootstraps without cluster state while any pod is known to have data', async () => {
    await always(
      (given, decision) =>
        decision.kind !== 'create' ||
        given.record !== undefined ||
        !given.peers.some(({ state }) => ['running', 'holding'].includes(state.kind)),
    );
  });

  test('members are removed and data is renamed only when a quorum responds', async () => {
    await always(
      (given, decision) =>
        (decision.kind !== 'join' && decision.kind !== 'replace') ||
        given.peers.some(({ state }) => state.kind === 'running' && state.response.isConfirmed),
    );
  });

  test('data is renamed only when it is known to be obsolete', async () => {
    await always((given, decision) => {
      if ((decision.kind !== 'join' && decision.kind !== 'replace') || !decision.setAside)
        return true;
      const { disk, record: known } = given;
      if (disk.kind !== 'data') return false;
      const isStale = known !== undefined && disk.generation < known.generation;
      const isGone = given.peers.some(
        ({ state }) =>
          state.kind === 'running' &&
          state.response.clusterId === disk.clusterId &&
          (state.response.isRemoved || state.response.isConfirmed),
      );
      return isStale || isGone || disk.hasLeft;
    });
  });

  test('data that is older than the cluster state, or from another cluster, is never resumed', async () => {
    await always(({ disk, record: known }, decision) => {
      if (decision.kind !== 'resume' || known === undefined) return true;
      if (disk.kind !== 'data' || disk.generation < known.generation) return false;
      return disk.generation > known.generation || disk.clusterId === known.clusterId;
    });
  });

  test('a request has no effect while a quorum runs on the current data', async () => {
    await always(
      ({ record: known, peers: others }, decision) =>
        decision.kind !== 'recover' ||
        !others.some(
          ({ state }) =>
            state.kind === 'running' &&
            state.response.isConfirmed &&
            state.response.clusterId === known?.clusterId &&
            state.response.generation === known.generation,
        ),
    );
  });

  test('a waiting pod reports why', async () => {
    await always((_, decision) => !('code' in decision) || decision.reason.length > 20);
  });
});
