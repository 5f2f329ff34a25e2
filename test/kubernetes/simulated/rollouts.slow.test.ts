// Templates change, some of them broken, while nodes fail, a GitOps tool resets the strategy, and
// reconcilers restart or stall between a read and a write.
//
// - A voting member is stopped only for a template that works, and only if all others have voted
//   since the reconciler began its step.
// - No two of those stops overlap.
// - Every deletion follows an Event that names the pod.
// - A template that works is reached, and only then does the gate open.
import { expect, test } from 'vitest';
import {
  KubernetesError,
  PODS,
  strategyOf,
} from '../../../node/src/operations/kubernetes/index.ts';
import { isAllowed } from '../../../node/src/operations/reconcile/testing/rbac.ts';
import { BROKEN_IMAGE } from '../../../node/src/operations/reconcile/testing/simulated-volumes.ts';
import { RUNS, Reconciler, World } from './rollout-world.ts';

test.each(Array.from({ length: RUNS }, (_, i) => i + 1))('seed %d', async (seed) => {
  const world = new World([3, 5, 3, 1, 2][seed % 5]!, seed);
  const { cluster, random } = world;
  const pick = <T>(...all: T[]) => all[Math.floor(random() * all.length)]!;
  cluster.hasFaults = seed % 2 === 0;
  world.stallChance = pick(0, 0.01, 0.03);
  for (let round = 0; round < 12; round++) {
    pick(
      () => world.deploy(pick('v1', 'v2', 'v3', 'v4', BROKEN_IMAGE)),
      () => world.deploy(pick('v2', 'v3')),
      () => world.annotate({}, { type: 'RollingUpdate', rollingUpdate: { partition: 1000 } }),
      () => (world.reconcilers = [new Reconciler(world)]),
      () => (world.reconcilers = [world.reconcilers.at(-1)!, new Reconciler(world)]),
    )();
    await world.run(random() * 30);
  }
  cluster.hasFaults = false;
  world.stallChance = 0;
  world.deploy('final');
  for (let waited = 0; waited < 600 && !world.isGateOpen; waited++) await world.run(1);
  await world.run(60);
  expect(world.images).toEqual(cluster.ordinals.map(() => 'final'));
  expect([world.isGateOpen, strategyOf(cluster.set)]).toEqual([true, 'hold']);
  expect(cluster.api.peek(PODS, 'binnacle-trial')).toBeUndefined();
  expect(cluster.api.asked.filter((request) => !isAllowed(cluster.kit, request))).toEqual([]);
});

test('a broken template stops no member and spreads to none, and its correction succeeds', async () => {
  const world = new World(3);
  await world.run(5);
  world.deploy(BROKEN_IMAGE);
  await world.run(30);
  expect(world.reconcilers[0]!.message).toMatch(/failed in pod binnacle-trial.*ErrImagePull/);
  world.cluster.deletePod(1);
  await world.run(60);
  expect([world.images, world.events, world.isGateOpen]).toEqual([['v1', 'v1', 'v1'], [], false]);
  world.deploy('v2');
  await world.run(120);
  expect(world.events.map(({ message }) => /binnacle-\d/.exec(message)?.[0])).toEqual([
    'binnacle-2',
    'binnacle-1',
    'binnacle-0',
  ]);
  expect(world.isGateOpen).toBe(true);
});

test('a trial pod that is rejected only at first fails no deployment', async () => {
  const world = new World(3);
  const { api } = world.cluster;
  await world.run(5);
  const apply = api.apply.bind(api);
  api.apply = () => Promise.reject(new KubernetesError(403, 'Forbidden', 'no such class', 'apply'));
  world.deploy('v2');
  await world.run(8);
  expect(world.reconcilers[0]!.message).toMatch(/waiting until pod binnacle-trial.*no such class/);
  await world.run(8);
  expect(world.reconcilers[0]!.message).toMatch(/failed in pod binnacle-trial.*no such class/);
  api.apply = apply;
  await world.run(120);
  expect(world.isGateOpen).toBe(true);
});

test('an update waits for a member whose node is down, and says so', async () => {
  const world = new World(3);
  await world.run(5);
  world.deploy('v2');
  while (!world.cluster.votes(2) || world.images[2] !== 'v2') await world.run(1);
  const { down } = world.cluster;
  down.add(2);
  // Otherwise the simulated node returns at once.
  down.delete = () => false;
  await world.run(90);
  expect(world.images).toEqual(['v1', 'v1', 'v2']);
  expect(world.events.at(-1)).toMatchObject({ message: expect.stringContaining('binnacle-2') });
  expect(world.reasons()).toContain('RolloutHeld');
  down.clear();
  await world.run(120);
  expect(world.reasons()).toContain('RolloutContinues');
  expect([world.images, world.isGateOpen]).toEqual([['v2', 'v2', 'v2'], true]);
});

test("an update stops at the user's partition, wherever it is set", async () => {
  const world = new World(3);
  await world.run(5);
  world.deploy('v2');
  world.annotate({ 'binnacle.dev/partition': '2' });
  await world.run(90);
  expect([world.images, world.isGateOpen]).toEqual([['v1', 'v1', 'v2'], true]);
  world.annotate({}, { type: 'RollingUpdate', rollingUpdate: { partition: 1 } });
  await world.run(90);
  expect(world.images).toEqual(['v1', 'v2', 'v2']);
  expect(world.cluster.set.metadata.annotations).toMatchObject({ 'binnacle.dev/partition': '1' });
  expect(strategyOf(world.cluster.set)).toBe('hold');
});

test.each([{}, { 'binnacle.dev/partition': '1' }])(
  "the user's OnDelete is left alone, with %j",
  async (annotations) => {
    const world = new World(3);
    await world.run(5);
    world.deploy('v2');
    world.annotate(annotations, { type: 'OnDelete' });
    await world.run(60);
    expect([world.images, world.isGateOpen]).toEqual([['v1', 'v1', 'v1'], false]);
    for (const ordinal of [0, 1, 2]) {
      world.cluster.deletePod(ordinal);
      await world.run(30);
    }
    expect([world.images, world.isGateOpen]).toEqual([['v2', 'v2', 'v2'], true]);
    expect([world.events, strategyOf(world.cluster.set)]).toEqual([[], 'manual']);
  },
);
