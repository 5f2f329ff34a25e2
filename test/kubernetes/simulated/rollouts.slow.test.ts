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
  DEPLOYMENTS,
  PODS,
  ROLLOUT_GATE,
  STATEFUL_SETS,
  revisionOf,
  strategyOf,
} from '../../../node/src/kubernetes/index.ts';
import { RolloutTask } from '../../../node/src/reconcile/rollout/task.ts';
import { randomFrom } from '../../../node/src/reconcile/testing/random.ts';
import { isAllowed } from '../../../node/src/reconcile/testing/rbac.ts';
import { retryConflict } from '../../../node/src/reconcile/testing/run-task.ts';
import {
  BROKEN_IMAGE,
  SimulatedVolumes,
} from '../../../node/src/reconcile/testing/simulated-volumes.ts';

/** Set BINNACLE_SIMULATION_RUNS=1000 for more. */
const RUNS = Number(process.env['BINNACLE_SIMULATION_RUNS'] ?? 60);
const SETTINGS = { stopped: false, pool: 'a', class: 'first', size: '8Gi', generation: 1 };
const GATE = 'binnacle-rollout';

class World {
  readonly cluster: SimulatedVolumes;
  readonly events: { reason: string; message: string }[] = [];
  /** The members that were stopped while they voted, and do not vote yet. */
  readonly stopped = new Map<number, string | undefined>();
  readonly problems: string[] = [];
  reconcilers = [new Reconciler(this)];
  stallChance = 0;
  readonly random: () => number;
  private readonly members: number;

  constructor(members: number, seed = 1) {
    this.members = members;
    this.random = randomFrom(seed + 1e6);
    this.cluster = new SimulatedVolumes({ ...SETTINGS, members, image: 'v1' }, randomFrom(seed));
  }

  deploy(image: string) {
    const { cluster } = this;
    cluster.deploy({ ...SETTINGS, members: this.members, image });
    this.annotate({ [ROLLOUT_GATE]: GATE });
    cluster.api.put(DEPLOYMENTS, { metadata: { name: GATE }, spec: { replicas: 1 } });
  }

  annotate(annotations: Record<string, string>, updateStrategy?: object) {
    const { metadata, spec, ...set } = this.cluster.set;
    this.cluster.api.put(STATEFUL_SETS, {
      ...set,
      metadata: { ...metadata, annotations: { ...metadata.annotations, ...annotations } },
      spec: { ...spec, ...(updateStrategy && { updateStrategy }) },
    });
  }

  async run(seconds: number) {
    const { cluster } = this;
    for (let second = 0; second < seconds; second++) {
      for (const reconciler of this.reconcilers) await reconciler.tick();
      cluster.nowMs += 1000;
      cluster.advance(30);
      for (const [ordinal, uid] of this.stopped) {
        const isBack = cluster.votes(ordinal) && cluster.pod(ordinal)!.metadata.uid !== uid;
        if (isBack) this.stopped.delete(ordinal);
      }
    }
    expect(this.problems).toEqual([]);
  }

  get images() {
    const { cluster } = this;
    return cluster.ordinals.map(
      (one) => revisionOf(cluster.pod(one) ?? { metadata: {} })?.split(' ')[0],
    );
  }

  get isGateOpen() {
    return this.cluster.api.peek(DEPLOYMENTS, GATE)?.spec?.replicas === 0;
  }

  reasons = () => this.events.map(({ reason }) => reason);
}

/** A process whose every request may be delayed by many seconds. */
class Reconciler {
  message = '';
  private readonly world: World;
  private task: RolloutTask | undefined;
  private isBusy = false;
  private resume: (() => void)[] = [];
  /** Since the current step began. */
  private readonly voted = new Set<number>();
  private revision: string | undefined;

  constructor(world: World) {
    this.world = world;
  }

  async tick() {
    const { cluster, random } = this.world;
    if (random() < 0.1) for (const resume of this.resume.splice(0)) resume();
    if (!this.isBusy) {
      this.isBusy = true;
      this.voted.clear();
      void (this.task ??= this.newTask())
        .step({ kit: cluster.kit })
        .catch(retryConflict)
        .then(({ message }) => ((this.message = message), (this.isBusy = false)));
    }
    await new Promise(setImmediate);
  }

  private async maybeStall() {
    const { random, stallChance } = this.world;
    if (random() < stallChance) await new Promise<void>((resolve) => this.resume.push(resolve));
  }

  private newTask() {
    const { cluster, events } = this.world;
    const api = new Proxy(cluster.api, {
      get:
        (target, verb: 'find') =>
        async (...args: Parameters<typeof target.find>) => {
          // A stall before a write is the one that matters most.
          for (let i = verb === 'find' ? 9 : 0; i < 10; i++) await this.maybeStall();
          const judge = this.judge(verb, args[1].name);
          const result = await target[verb](...args);
          judge?.();
          return result;
        },
    });
    return new RolloutTask({
      api,
      queryPod: async (address) => {
        const report = await cluster.query(address);
        if (report.cluster !== null) this.voted.add(Number(address));
        return report;
      },
      now: () => new Date(cluster.nowMs),
      emitEvent: async (event) => {
        events.push(event);
        this.revision = /revision (\S+)/.exec(event.message)?.[1];
      },
    });
  }

  /** Returns the checks for a deletion that succeeds. */
  private judge(verb: string, name = '') {
    const { cluster, events, stopped, problems } = this.world;
    const ordinal = Number(/\d+$/.exec(name)?.[0]);
    if (verb !== 'delete' || Number.isNaN(ordinal)) return undefined;
    const others = cluster.ordinals.filter((one) => one !== ordinal);
    const wasServing = cluster.votes(ordinal) && cluster.hasQuorum;
    const uid = cluster.pod(ordinal)?.metadata.uid;
    const reason = events.findLast(({ message }) => message.includes(name))?.reason;
    return () => {
      if (reason === undefined) problems.push(`${name} was deleted without an Event`);
      // A member that was down can return between the check and the deletion.
      if (!wasServing || (reason === 'OutdatedPodReplaced' && !this.voted.has(ordinal))) return;
      if (this.revision === BROKEN_IMAGE) problems.push(`${name} was stopped for a broken image`);
      if (!others.every((one) => this.voted.has(one))) problems.push(`${name} was needed`);
      if (others.some((one) => stopped.has(one) && !cluster.votes(one)))
        problems.push(`${name} was stopped with another member`);
      stopped.set(ordinal, uid);
    };
  }
}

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
