// The task for the members' volumes: it expands them, and replaces them.
import type { KitFile } from '../../cluster-config/index.ts';
import { EVENTS, storageGenerationOf } from '../../kubernetes/index.ts';
import { recordGenerations } from '../generations.ts';
import {
  STOPPED,
  WaitTimer,
  acted,
  deferred,
  failed,
  progressing,
  upToDate,
  waitingText,
  type Outcome,
  type StepInput,
  type Task,
  type TaskDeps,
  type TaskOptions,
} from '../task.ts';
import { growVolumes, reportGrowth } from './grow.ts';
import type { Obstacle } from '../observation/health.ts';
import { observeCluster, type ClusterState } from '../observation/observe.ts';
import { planVolumes } from './plan.ts';
import type { Wait, Write } from './steps.ts';
import { textOf, write } from './write.ts';

const WARN_AFTER_MS = 60_000;
/** How long a member may take to receive the database. */
const COPY_TIMEOUT_MS = 6 * 3_600_000;
const EVENT_STEPS: readonly Write['kind'][] = [
  'begin',
  'delete-pod',
  'create-pod',
  'delete-claim',
  'hand-over',
  'create-claim',
];

type Deps = Omit<TaskDeps, 'query'>;

export class VolumeTask implements Task {
  private readonly deps: Deps;
  private readonly timeoutMs: number;
  private readonly timer: WaitTimer;
  private revision: string | undefined;
  private warned = '';
  /**
   * A temporary member blocks node drains, so a move that is stuck is undone, and tried again
   * later.
   */
  private setback: { readonly message: string; readonly retryMs: number } | undefined;

  constructor(deps: Deps, { gateTimeoutMs }: Pick<TaskOptions, 'gateTimeoutMs'>) {
    this.deps = deps;
    this.timeoutMs = gateTimeoutMs;
    this.timer = new WaitTimer(deps.now);
  }

  async step({ kit, isNew }: StepInput): Promise<Outcome> {
    const { api, queryPod, now } = this.deps;
    const growth = await growVolumes(api, kit);
    await reportGrowth(this.deps, growth, isNew);
    const state = await observeCluster(api, kit, queryPod);
    const revision = state?.set.status?.updateRevision;
    const isRetryDue = now().getTime() > (this.setback?.retryMs ?? Infinity);
    if (isNew || isRetryDue || revision !== this.revision) {
      this.revision = revision;
      this.setback = undefined;
      this.timer.reset();
    }
    const moving = state && (await this.move(state));
    if (moving !== undefined) return moving;
    if (growth.problems.length > 0) return failed(growth.problems.join('; '));
    if (growth.unbound.length > 0) {
      const text = waitingText('the new claims can be expanded', growth.unbound);
      return (this.timer.elapsedMs('unbound') > this.timeoutMs ? failed : progressing)(text);
    }
    this.timer.reset();
    if (state === undefined) return deferred(`waiting until StatefulSet ${kit.name} exists`);
    if (state.members.length === 0) return STOPPED;
    if (growth.expanding.length > 0)
      return deferred(waitingText('the storage driver has expanded them', growth.expanding));
    const warnings = [...growth.warnings, growth.classWarning ?? []].flat();
    const used = Math.min(
      ...state.members.flatMap(({ claim }) => (claim ? storageGenerationOf(claim) : [])),
    );
    const generation = {
      setting: 'storage.generation',
      configured: kit.storage.generation,
      used,
    } as const;
    const notices = used < Infinity ? await recordGenerations(api, kit, [generation]) : [];
    return {
      ...upToDate(warnings.join('; ') || 'as configured'),
      ...(notices.length > 0 && { notices }),
    };
  }

  /** Returns undefined if no volume is being replaced. */
  private async move(state: ClusterState): Promise<Outcome | undefined> {
    const { api, now, emitEvent } = this.deps;
    const step = planVolumes(state, this.setback ? 'undo' : 'replace');
    if ('slot' in step) {
      await write(api, state, step, now());
      const message = textOf(state, step);
      if (EVENT_STEPS.includes(step.kind))
        await emitEvent({ reason: 'VolumeReplacement', message });
      this.timer.reset();
      return acted(message);
    }
    if (step.kind === 'fail') return failed(step.message);
    if (this.setback !== undefined) return failed(this.setback.message);
    return step.kind === 'wait' ? this.wait(state, step) : undefined;
  }

  private async wait({ kit, spare }: ClusterState, step: Wait): Promise<Outcome> {
    const { obstacles } = step;
    const isCopying = obstacles.length > 0 && obstacles.every((one) => one.isCopying);
    const until = isCopying ? 'the new member has received the database' : step.until;
    const causes = await Promise.all(obstacles.map((one) => this.explain(kit, one)));
    const text = waitingText(until, causes);
    const waitedMs = this.timer.elapsedMs(until);
    if (waitedMs > (isCopying ? COPY_TIMEOUT_MS : this.timeoutMs)) {
      const message = `timed out ${text}. Fix the cause, or revert the storage settings`;
      if (spare.claim !== undefined)
        this.setback = { message, retryMs: this.deps.now().getTime() + this.timeoutMs };
      return failed(message);
    }
    const warning = waitedMs > WARN_AFTER_MS && !isCopying ? until : '';
    if (warning !== '' && warning !== this.warned)
      await this.deps.emitEvent({ reason: 'VolumeReplacementWaiting', message: text });
    this.warned = warning;
    return progressing(text);
  }

  /** Only the Events of a claim say why it has no volume. */
  private async explain({ namespace }: KitFile, { text, unboundClaim }: Obstacle): Promise<string> {
    if (unboundClaim === undefined) return text;
    const fieldSelector = `involvedObject.uid=${unboundClaim}`;
    const events = await this.deps.api.list(EVENTS, { namespace, fieldSelector });
    const newestFirst = events.toSorted((a, b) => (a.lastTimestamp < b.lastTimestamp ? 1 : -1));
    const cause = newestFirst.find(({ type }) => type === 'Warning') ?? newestFirst[0];
    return cause === undefined ? text : `${text}: ${cause.message}`;
  }
}
