// A simulated cluster with reconcilers that run only the rollout task. It checks every deletion of a
// member's pod.
import { expect } from 'vitest';
import {
  DEPLOYMENTS,
  ROLLOUT_GATE,
  STATEFUL_SETS,
  revisionOf,
  rolloutResultOf,
} from '../../../node/src/operations/kubernetes/index.ts';
import { RolloutTask } from '../../../node/src/operations/reconcile/rollout/task.ts';
import { randomFrom } from '../../../node/src/operations/reconcile/testing/random.ts';
import { retryConflict } from '../../../node/src/operations/reconcile/testing/run-task.ts';
import { SimulatedTemplates } from '../../../node/src/operations/reconcile/testing/simulated-templates.ts';
import { BROKEN_IMAGE } from '../../../node/src/operations/reconcile/testing/simulated-volumes.ts';

/** Set BINNACLE_SIMULATION_RUNS=1000 for more. */
export const RUNS = Number(process.env['BINNACLE_SIMULATION_RUNS'] ?? 60);
const SETTINGS = { stopped: false, pool: 'a', class: 'first', size: '8Gi', generation: 1 };
const GATE = 'binnacle-rollout';

export class World {
  readonly cluster: SimulatedTemplates;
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
    this.cluster = new SimulatedTemplates({ ...SETTINGS, members, image: 'v1' }, randomFrom(seed));
  }

  deploy(image: string, pool = SETTINGS.pool) {
    const { cluster } = this;
    cluster.deploy({ ...SETTINGS, members: this.members, image, pool });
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

  /** What the deployment tools are told. */
  get result() {
    return rolloutResultOf(this.cluster.api.peek(DEPLOYMENTS, GATE)?.metadata ?? {});
  }

  reasons = () => this.events.map(({ reason }) => reason);
}

/** A process whose every request may be delayed by many seconds. */
export class Reconciler {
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
    const { random } = this.world;
    if (random() < 0.1) for (const resume of this.resume.splice(0)) resume();
    if (!this.isBusy) void this.work();
    await new Promise(setImmediate);
  }

  /** As in the control loop, the next step follows a change at once. */
  private async work() {
    const task = (this.task ??= this.newTask());
    this.isBusy = true;
    for (let changes = 0, hasActed = true; hasActed; changes++) {
      if (changes > 100) return void this.world.problems.push(`it loops: ${this.message}`);
      this.voted.clear();
      const outcome = await task.step({ kit: this.world.cluster.kit }).catch(retryConflict);
      this.message = outcome.message;
      hasActed = outcome.hasActed === true;
    }
    this.isBusy = false;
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
      checkClients: (_, address) => Promise.resolve(cluster.rejections(Number(address))),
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
      const isRepair = reason === 'OutdatedPodReplaced' || reason === 'MemberRolledBack';
      if (!wasServing || (isRepair && !this.voted.has(ordinal))) return;
      if (this.revision === BROKEN_IMAGE) problems.push(`${name} was stopped for a broken image`);
      if (!others.every((one) => this.voted.has(one))) problems.push(`${name} was needed`);
      if (others.some((one) => stopped.has(one) && !cluster.votes(one)))
        problems.push(`${name} was stopped with another member`);
      stopped.set(ordinal, uid);
    };
  }
}
