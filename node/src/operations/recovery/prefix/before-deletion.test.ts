import { afterEach, beforeEach, expect, test } from 'vitest';
import { withStateAt } from '../point-in-time/restored-state.ts';
import { ArchivedCluster, pointIn, valuesOf } from '../testing/archived-cluster.ts';
import { pointBeforeDeletion } from './before-deletion.ts';

const NAMESPACE = '/registry/namespaces/shop';
const POD = '/registry/pods/shop/web';
const ACTIVE = '{"metadata":{"uid":"n"}}';
const TERMINATING = '{"metadata":{"uid":"n","deletionTimestamp":"2026-01-01T00:00:00Z"}}';

let cluster: ArchivedCluster;
beforeEach(async () => void (cluster = await ArchivedCluster.start()));
afterEach(() => cluster.stop());

const STEPS = [
  () => cluster.put(NAMESPACE, ACTIVE),
  () => cluster.put(POD, 'first'),
  () => cluster.put(POD, 'last'),
  () => cluster.put(NAMESPACE, TERMINATING),
  () => cluster.delete(POD),
  () => cluster.delete(NAMESPACE),
];

async function restored(): Promise<Record<string, string>> {
  const source = { destination: cluster.destination, key: undefined };
  const point = await pointBeforeDeletion(source, {}, await pointIn(source.destination, {}), [
    NAMESPACE,
  ]);
  return withStateAt(source, point, async (replay) => valuesOf(replay));
}

test.each([[[]], [[2]], [[3]], [[1, 4, 5]]])(
  'with base backups after steps %j',
  async (bases: number[]) => {
    await cluster.archive(10);
    for (const [i, step] of STEPS.entries()) {
      step();
      if (bases.includes(i)) await cluster.base(20 + i);
    }
    await cluster.upload(30);
    expect(await restored()).toEqual({ [NAMESPACE]: ACTIVE, [POD]: 'last' });
  },
);

test.each([false, true])(
  'from a plain backup (an archive starts later: %s)',
  async (isArchived) => {
    for (const [i, step] of STEPS.entries()) {
      step();
      if (i !== 2) await cluster.backup(20 + i);
    }
    if (isArchived) await cluster.archive(30);
    expect(await restored()).toEqual({ [NAMESPACE]: ACTIVE, [POD]: 'first' });
  },
);

test('a namespace that never existed leaves the latest point', async () => {
  await cluster.archive(10);
  await cluster.base(20, () => cluster.put('other', 'v'));
  expect(await restored()).toEqual({ other: 'v' });
});

test('an encrypted namespace needs a time', async () => {
  await cluster.archive(10);
  cluster.put(NAMESPACE, 'k8s:enc:aesgcm:v1:key:');
  cluster.delete(NAMESPACE);
  await cluster.upload(20);
  await expect(restored()).rejects.toThrow('set --time');
});
