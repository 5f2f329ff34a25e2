// Templates that pass their trial and fail in a member, with restarts of the reconciler. On top of
// the rules for stopping a member (rollouts.slow.test.ts):
//
// - A template that fails stops no second member, and all members end up on the previous one.
// - Its gate stays closed, the status names the cause, and it is not tried again unasked.
// - A good template is never reported as failed, whatever else fails.
import { expect, test } from 'vitest';
import { STATEFUL_SETS, isReady } from '../../../node/src/operations/kubernetes/index.ts';
import { FAILED } from '../../../node/src/operations/reconcile/rollout/record.ts';
import { isAllowed } from '../../../node/src/operations/reconcile/testing/rbac.ts';
import {
  FAILING_IMAGES,
  SLOW_IMAGES,
} from '../../../node/src/operations/reconcile/testing/simulated-templates.ts';
import { RUNS, Reconciler, World } from './rollout-world.ts';

const FAILURES = Object.entries(FAILING_IMAGES);

async function started(members: number, seed = 1): Promise<World> {
  const world = new World(members, seed);
  await world.run(5);
  return world;
}

const count = (world: World, reason: string) =>
  world.reasons().filter((one) => one === reason).length;
const messageOf = (world: World) => world.reconcilers.at(-1)!.message;

function expectServing(world: World, image: string): void {
  const { cluster } = world;
  expect(world.images, messageOf(world)).toEqual(cluster.ordinals.map(() => image));
  expect(
    cluster.ordinals.filter((one) => !isReady(cluster.pod(one)!)),
    messageOf(world),
  ).toEqual([]);
}

async function expectRolledOut(world: World, image: string, limitSeconds = 900): Promise<void> {
  const hasSucceeded = () => world.result !== undefined && world.result.failure === undefined;
  for (let waited = 0; waited < limitSeconds && !hasSucceeded(); waited++) await world.run(1);
  expectServing(world, image);
  expect(world.isGateOpen).toBe(true);
}

test.each(FAILURES.flatMap((failure) => [3, 1].map((members) => [...failure, members] as const)))(
  '%s is rolled back within three minutes, as %s, with %i members',
  async (image, cause, members) => {
    const world = await started(members);
    world.deploy(image);
    for (let second = 0; second < 180; second++) {
      await world.run(1);
      expect(world.isGateOpen, messageOf(world)).toBe(false);
    }
    expectServing(world, 'v1');
    expect(messageOf(world)).toMatch(cause);
    expect(world.result?.failure).toMatch(cause);
    expect(world.events.at(-1)).toEqual({ reason: 'RolloutFailed', message: messageOf(world) });
    expect([count(world, 'MemberUpdated'), world.isGateOpen]).toEqual([1, false]);

    world.reconcilers = [new Reconciler(world)];
    await world.run(120);
    expect([count(world, 'MemberUpdated'), count(world, 'RolloutFailed')]).toEqual([1, 1]);
    world.deploy('v2');
    await expectRolledOut(world, 'v2');
    expect(Object.keys(world.cluster.set.metadata.annotations!).join()).not.toContain(FAILED);
  },
);

test('a node selector that excludes the volumes is rolled back', async () => {
  const world = await started(3);
  world.deploy('v2', 'b');
  await world.run(180);
  expectServing(world, 'v1');
  expect(messageOf(world)).toMatch(/failed in binnacle-2.*storage\.generation/);
});

test('removing the annotation tries the same template again', async () => {
  const world = await started(3);
  world.deploy('overloaded');
  await world.run(120);
  expect(messageOf(world)).toContain(`annotate statefulset binnacle ${FAILED}-`);
  world.cluster.hasLoad = false;
  const metadata = { annotations: { [FAILED]: null } };
  await world.cluster.api.patch(STATEFUL_SETS, world.cluster.kit, 'merge', { metadata });
  await expectRolledOut(world, 'overloaded');
});

test('a template that fails only once two members have it is taken from both', async () => {
  const world = await started(5);
  world.cluster.hasLoad = false;
  world.deploy('overloaded');
  world.annotate({ 'binnacle.dev/partition': '3' });
  await world.run(120);
  expect(world.isGateOpen).toBe(true);
  world.cluster.hasLoad = true;
  await world.run(120);
  expectServing(world, 'v1');
  expect([count(world, 'RolloutFailed'), world.isGateOpen]).toEqual([1, false]);
});

test.each(SLOW_IMAGES)('a member that is only %s gets the time', async (image) => {
  const world = await started(3);
  world.deploy(image);
  await expectRolledOut(world, image);
  expect(count(world, 'MemberRolledBack')).toBe(0);
});

test.each(['before', 'during'])(
  'a disk that fails %s the update condemns nothing',
  async (when) => {
    const world = await started(3);
    const { cluster } = world;
    if (when === 'before') cluster.damaged.add(2);
    await world.run(20);
    world.deploy('v2');
    while (world.images[2] !== 'v2') await world.run(1);
    cluster.damaged.add(2);
    await world.run(300);
    expect([world.images, count(world, 'MemberRolledBack')]).toEqual([['v1', 'v1', 'v2'], 1]);
    cluster.damaged.clear();
    await expectRolledOut(world, 'v2');
    expect(count(world, 'RolloutFailed')).toBe(0);
  },
);

test.each(
  [3, 1].flatMap((members) => ['before', 'during'].map((when) => [when, members] as const)),
)(
  'a client that is locked out %s the update does not stop it, with %i members',
  async (when, members) => {
    const world = await started(members);
    if (when === 'before') world.cluster.lockedOut.add('client shop');
    world.deploy('v2');
    while (count(world, 'MemberUpdated') === 0) await world.run(1);
    world.cluster.lockedOut.add('client shop');
    await expectRolledOut(world, 'v2', 150);
    expect(count(world, 'RolloutFailed')).toBe(0);
  },
);

test('the fix for members that all crash waits for no proof', async () => {
  const world = await started(3);
  const { cluster } = world;
  for (const ordinal of cluster.ordinals) cluster.damaged.add(ordinal);
  await world.run(20);
  world.deploy('v2');
  await world.run(9);
  expect(world.images).toEqual(['v2', 'v2', 'v2']);
  cluster.damaged.clear();
  await expectRolledOut(world, 'v2', 60);
});

test.each(Array.from({ length: RUNS / 5 }, (_, i) => i + 1))('seed %d', async (seed) => {
  const world = await started(seed % 3 === 0 ? 5 : 3, seed);
  const { cluster, random } = world;
  const pick = <T>(...all: T[]) => all[Math.floor(random() * all.length)]!;
  let proven = 'v1';
  for (let round = 0; round < 4; round++) {
    const [kind, cause] = pick(...FAILURES, ['good'], ['good'], ['good']);
    const image = `${kind}-${round}`;
    const failures = count(world, 'RolloutFailed');
    world.deploy(image);
    cluster.hasFaults = seed % 2 === 0;
    world.stallChance = pick(0, 0.01);
    for (let phase = 0; phase < 4; phase++) {
      await world.run(random() * 60);
      pick(
        () => world.annotate({}, { type: 'RollingUpdate', rollingUpdate: { partition: 1000 } }),
        () => (world.reconcilers = [new Reconciler(world)]),
        () => (world.reconcilers = [world.reconcilers.at(-1)!, new Reconciler(world)]),
      )();
    }
    cluster.hasFaults = false;
    world.stallChance = 0;
    await world.run(600);
    if (cause === undefined) proven = image;
    expectServing(world, proven);
    expect(count(world, 'RolloutFailed') - failures).toBe(Number(cause !== undefined));
    expect(world.isGateOpen).toBe(cause === undefined);
    expect(messageOf(world)).toMatch(cause ?? /members updated$/);
  }
  expect(cluster.api.asked.filter((request) => !isAllowed(cluster.kit, request))).toEqual([]);
});
