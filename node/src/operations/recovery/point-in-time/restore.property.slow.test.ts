// Invariant: restoring a time or a revision gives the state that the cluster had there.
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Replay } from '../../../store/member-data/index.ts';
import { PermissionType } from '../../../foundation/wire/gen/auth.ts';
import type { InternalRaftRequest } from '../../../foundation/wire/gen/raft-internal.ts';
import {
  AlarmAction,
  AlarmType,
  CompactionRequest,
  Compare,
  CompareTarget,
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  RequestOp,
  TxnRequest,
} from '../../../foundation/wire/gen/rpc.ts';
import { loadArchive } from '../../backup/archive/catalog.ts';
import { ArchivedCluster, at, pointIn } from '../testing/archived-cluster.ts';
import type { PointChoice } from './restore-point.ts';
import { withStateAt } from './restored-state.ts';
import { verifyTimeline } from './verify-archive.ts';

type Request = Partial<InternalRaftRequest>;
type State = Pick<Replay, 'store' | 'leaseTable' | 'auth' | 'alarms'>;

const ALL_KEYS = Uint8Array.of(0);
const key = fc.constantFrom('a', 'b', 'c', 'd').map((text) => Buffer.from(text));
const lease = fc.constantFrom(1n, 2n);
const revision = fc.integer({ min: 1, max: 25 });
const put = fc
  .record({ key, value: fc.uint8Array({ maxLength: 3 }), lease: fc.oneof(fc.constant(0n), lease) })
  .map((fields) => PutRequest.create(fields));
const remove = fc.record({ key, rangeEnd: key }).map((fields) => DeleteRangeRequest.create(fields));

/**
 * Its read fails the transaction if the revision is compacted, so compactions affect later writes.
 */
const txn = fc
  .tuple(key, revision, put, remove)
  .map(([key, revision, requestPut, requestDeleteRange]) =>
    TxnRequest.create({
      compare: [{ ...Compare.create({ key, target: CompareTarget.VERSION }), version: 1 }],
      success: [RequestOp.create({ requestDeleteRange })],
      failure: [
        RequestOp.create({ requestRange: RangeRequest.create({ key, revision }) }),
        RequestOp.create({ requestPut }),
      ],
    }),
  );

const user = (name: string): Request => ({
  authUserAdd: { name, password: '', hashedPassword: '', options: { noPassword: true } },
});
const AUTH_REQUESTS: Request[] = [
  user('bob'),
  { authUserDelete: { name: 'bob' } },
  { authUserGrantRole: { user: 'bob', role: 'writer' } },
  { authEnable: {} },
  { authDisable: {} },
];
const perm = {
  permType: PermissionType.READWRITE,
  key: Buffer.from('a'),
  rangeEnd: Buffer.from('c'),
};
const SETUP: Request[] = [
  user('root'),
  { authUserGrantRole: { user: 'root', role: 'root' } },
  { authRoleAdd: { name: 'writer' } },
  { authRoleGrantPermission: { name: 'writer', perm } },
];
const alarm = (action: number): Request => ({
  alarm: { action, memberId: 1n, alarm: AlarmType.NOSPACE },
});

const request = fc.oneof<fc.WeightedArbitrary<Request>[]>(
  { weight: 12, arbitrary: fc.record({ put }) },
  { weight: 6, arbitrary: fc.record({ txn }) },
  { weight: 2, arbitrary: fc.record({ deleteRange: remove }) },
  { weight: 4, arbitrary: lease.map((id) => ({ leaseGrant: { id, ttl: 5 } })) },
  { weight: 2, arbitrary: lease.map((id) => ({ leaseRevoke: { id } })) },
  {
    weight: 3,
    arbitrary: revision.map((revision) => ({ compaction: CompactionRequest.create({ revision }) })),
  },
  { weight: 4, arbitrary: fc.constantFrom(...AUTH_REQUESTS) },
  {
    weight: 1,
    arbitrary: fc.constantFrom(
      alarm(AlarmAction.ACTIVATE),
      alarm(AlarmAction.DEACTIVATE),
      alarm(AlarmAction.DEACTIVATE),
    ),
  },
);
const step = fc.record({
  requests: fc.array(fc.tuple(request, fc.constantFrom('root', 'root', 'bob')), {
    maxLength: 12,
    size: 'max',
  }),
  end: fc.constantFrom('timestamp', 'timestamp', 'upload', 'upload', 'base'),
});

const keysOf = ({ store }: State) => ({
  revision: store.revision,
  kvs: store
    .range(ALL_KEYS, ALL_KEYS)
    .kvs.map((kv) => ({ ...kv, key: [...kv.key], value: [...kv.value] })),
});

async function stateOf(state: State) {
  const { store, leaseTable, auth, alarms } = state;
  return {
    ...keysOf(state),
    compactRevision: store.compactRevision,
    hash: (await store.hashKv(0)).hash,
    leases: [...leaseTable.values()]
      .map((one) => `${one.id} ${one.ttlSeconds} ${one.sortedKeys().join()}`)
      .sort(),
    auth: [
      auth.isEnabled,
      auth.revision,
      auth.usernames().map((name) => [name, auth.records.users.existing(name).roles]),
    ],
    alarms: alarms.list().length,
  };
}

test('every restored point equals the state that the cluster had', async () => {
  const steps = fc.array(step, { minLength: 6, maxLength: 6 });
  const property = fc.property(steps, fc.nat(), async (history, pick) => {
    const cluster = await ArchivedCluster.start();
    const { destination, state } = cluster;
    const source = { destination, key: undefined };
    const restored = async <T>(choice: PointChoice, read: (state: State) => T) =>
      withStateAt(source, await pointIn(destination, choice), async (replay) => await read(replay));
    for (const one of SETUP) cluster.apply(one);
    await cluster.archive(0);
    const byRevision = new Map([[1, keysOf(state)]]);
    const byTime = new Map<number, unknown>();
    for (const [i, { requests, end }] of history.entries()) {
      const run = (): void => {
        for (const [one, username] of requests) {
          cluster.apply(one, username);
          byRevision.set(state.store.revision, keysOf(state));
        }
      };
      if (end !== 'base') run();
      await (end === 'base' ? cluster.base(i + 1, run) : cluster[end](i + 1));
      byTime.set(i + 1.5, await stateOf(state));
    }
    await cluster.upload(100);
    for (const [seconds, expected] of byTime)
      expect(await restored({ time: at(seconds) }, stateOf)).toEqual(expected);
    const wanted = 1 + (pick % byRevision.size);
    expect(await restored({ revision: wanted }, keysOf)).toEqual(byRevision.get(wanted));
    const { timelines, backups } = await loadArchive(destination);
    const verified = await verifyTimeline(source, timelines[0]!, backups, 'all');
    expect(verified?.matched).toHaveLength(backups.length - 1);
    await cluster.stop();
  });
  await fc.assert(property, { seed: 32, numRuns: Number(process.env['RESTORE_RUNS'] ?? 12) });
});
