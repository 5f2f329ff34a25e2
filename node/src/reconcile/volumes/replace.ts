// Runs the replacement of volumes: observe, plan, then write or wait, until nothing is left to do.
import { messageOf, printable } from '../../base/index.ts';
import { EVENTS, isKubernetesError, type KitFile } from '../../kubernetes/index.ts';
import { newestKit } from '../objects.ts';
import { ReconcileError, type JobOptions, type JobWorld } from '../run.ts';
import type { Obstacle } from './health.ts';
import { observeVolumes, type QueryPod, type VolumeState } from './observe.ts';
import { planUpkeep, planVolumes, type Goal, type Write } from './plan.ts';
import { textOf, write, type VolumeApi } from './write.ts';

export interface VolumeWorld extends Pick<JobWorld, 'now' | 'sleep' | 'print' | 'emitEvent'> {
  readonly api: VolumeApi;
  readonly queryPod: QueryPod;
}

const POLL_MS = 1000;
const WARN_AFTER_MS = 60_000;
/** How long a member may take to receive the database. */
const COPY_TIMEOUT_MS = 6 * 3_600_000;
/** Nine members take about a hundred. */
const MAX_WRITES = 300;
const EVENT_STEPS: readonly Write['kind'][] = [
  'begin',
  'delete-claim',
  'hand-over',
  'create-claim',
];

export class VolumeJob {
  private readonly world: VolumeWorld;
  private kit: KitFile;
  private readonly timeoutMs: number;
  private waiting:
    { until: string; sinceMs: number; isReported: boolean; shown: string } | undefined;

  constructor(world: VolumeWorld, mounted: KitFile, options: Pick<JobOptions, 'gateTimeoutMs'>) {
    this.world = world;
    this.kit = mounted;
    this.timeoutMs = options.gateTimeoutMs;
  }

  /** @returns why the goal was not reached, or undefined. The next run starts from the state that is left. */
  async run(goal: Exclude<Goal, 'undo'>): Promise<string | undefined> {
    try {
      await this.pursue(goal, this.timeoutMs);
      return undefined;
    } catch (error) {
      if (!(error instanceof ReconcileError) && !isKubernetesError(error)) throw error;
      // A temporary member blocks node drains, and a member that has left is better off rejoining.
      await this.pursue('undo', WARN_AFTER_MS).catch((failure: unknown) =>
        this.world.print(`failed to undo the unfinished replacement: ${messageOf(failure)}`),
      );
      return error instanceof ReconcileError
        ? error.message
        : `failed to replace volumes: ${error.message}`;
    }
  }

  /** Performs the steps that members may be waiting for. @throws KubernetesError */
  async keepUp(): Promise<void> {
    for (let writes = 0; writes < MAX_WRITES; writes++) {
      const state = await this.observe();
      const step = state && planUpkeep(state);
      if (state === undefined || step === undefined || !('slot' in step)) return;
      await this.perform(state, step);
    }
  }

  private async pursue(goal: Goal, timeoutMs: number): Promise<void> {
    this.waiting = undefined;
    for (let writes = 0; writes < MAX_WRITES;) {
      const state = await this.observe();
      const step = state && planVolumes(state, goal);
      if (state === undefined || step === undefined || step.kind === 'done') return;
      if (step.kind === 'fail') throw new ReconcileError(step.message);
      if (step.kind === 'wait')
        await this.wait(step.until, step.obstacles, timeoutMs, goal !== 'undo');
      else {
        writes++;
        await this.perform(state, step);
      }
    }
    throw new ReconcileError(
      `the volumes did not converge after ${MAX_WRITES} writes; check whether another tool is modifying the members' claims or pods`,
    );
  }

  private async observe(): Promise<VolumeState | undefined> {
    const { api, queryPod } = this.world;
    this.kit = (await newestKit(api, this.kit)) ?? this.kit;
    return observeVolumes(api, this.kit, queryPod);
  }

  private async perform(state: VolumeState, step: Write): Promise<void> {
    const { api, now, print, emitEvent, sleep } = this.world;
    const message = textOf(state, step);
    try {
      await write(api, state, step, now());
    } catch (error) {
      if (!isKubernetesError(error) || ![404, 409].includes(error.status)) throw error;
      print(`conflict with another writer, retrying: ${message}`);
      return sleep(POLL_MS);
    }
    this.waiting = undefined;
    print(message);
    if (EVENT_STEPS.includes(step.kind)) await emitEvent({ reason: 'VolumeReplacement', message });
  }

  private async wait(
    until: string,
    obstacles: readonly Obstacle[],
    timeoutMs: number,
    mayCopy: boolean,
  ): Promise<void> {
    const { now, print, emitEvent, sleep } = this.world;
    const nowMs = now().getTime();
    const isCopying = mayCopy && obstacles.length > 0 && obstacles.every((one) => one.isCopying);
    if (isCopying) until = 'the new member has received the database';
    if (this.waiting?.until !== until) {
      this.waiting = { until, sinceMs: nowMs, isReported: false, shown: '' };
      print(`waiting until ${until}`);
    }
    const text = printable(
      (await Promise.all(obstacles.map((one) => this.explain(one)))).join('; '),
    );
    if (text !== this.waiting.shown && text !== '') print(`  ${text}`);
    this.waiting.shown = text;
    const waitedMs = nowMs - this.waiting.sinceMs;
    const message = `the replacement of volumes has waited ${Math.round(waitedMs / 1000)} s until ${until}: ${text}`;
    if (waitedMs > (isCopying ? COPY_TIMEOUT_MS : timeoutMs))
      throw new ReconcileError(`${message}. Fix the cause, or revert the storage settings`);
    if (waitedMs > WARN_AFTER_MS && !isCopying && !this.waiting.isReported) {
      this.waiting.isReported = true;
      await emitEvent({ reason: 'VolumeReplacementWaiting', message });
    }
    await sleep(POLL_MS);
  }

  /** Only the Events of a claim say why it has no volume. */
  private async explain({ text, unboundClaim }: Obstacle): Promise<string> {
    if (unboundClaim === undefined) return text;
    const fieldSelector = `involvedObject.uid=${unboundClaim}`;
    const events = await this.world.api.list(EVENTS, {
      namespace: this.kit.namespace,
      fieldSelector,
    });
    const newestFirst = events.toSorted((a, b) => (a.lastTimestamp < b.lastTimestamp ? 1 : -1));
    const cause = newestFirst.find(({ type }) => type === 'Warning') ?? newestFirst[0];
    return cause === undefined ? text : `${text}: ${cause.message}`;
  }
}
