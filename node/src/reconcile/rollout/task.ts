// The task for rolling updates. It tries the newest template, replaces the pods, and keeps the
// rollout gate true.
import {
  PODS,
  gateOf,
  isGateClosed,
  isOutdated,
  isReady,
  isRolledOut,
  releaseFieldOwnership,
  setGate,
  setStrategy,
  strategyOf,
  trialPodName,
  userPartition,
  type ObjectName,
} from '../../kubernetes/index.ts';
import { assertUnchanged } from '../fence.ts';
import { wakeController } from '../pods.ts';
import {
  WaitTimer,
  acted,
  deferred,
  failed,
  progressing,
  upToDate,
  waitingText,
  type Outcome,
  type Task,
  type TaskDeps,
} from '../task.ts';
import { observeCluster, type Observed } from '../volumes/observe.ts';
import { isTerminating, type Wait } from '../volumes/steps.ts';
import { unhealthyAmong } from './evidence.ts';
import { outdatedSlots, planRollout, type Replace } from './plan.ts';
import { type TrialResult } from './trial-pod.ts';
import { runTrial } from './trial.ts';

/** The controller recreates a pod sooner than this, unless it is rejected. */
const MISSING_POD_MS = 5_000;
/** A longer wait is not just that for the member that was replaced last. */
const HELD_AFTER_MS = 30_000;

type Deps = Pick<TaskDeps, 'api' | 'queryPod' | 'now' | 'emitEvent'>;

export class RolloutTask implements Task {
  private readonly deps: Deps;
  private readonly missing: WaitTimer;
  private readonly held: WaitTimer;
  private isHeld = false;
  private wokenMs = 0;

  constructor(deps: Deps) {
    this.deps = deps;
    this.missing = new WaitTimer(deps.now);
    this.held = new WaitTimer(deps.now);
  }

  async step({ kit }: { readonly kit: ObjectName }): Promise<Outcome> {
    const { api, queryPod, now } = this.deps;
    const state = await observeCluster(api, kit, queryPod);
    if (state === undefined) return deferred(`waiting until StatefulSet ${kit.name} exists`);
    const { set } = state;
    // The revisions in the status still describe the previous template.
    if (set.status?.observedGeneration !== set.metadata.generation)
      return progressing('waiting for the StatefulSet controller');
    const missingMs = this.missingMs(state);
    const isStarved = missingMs > MISSING_POD_MS;
    const trial = await runTrial(this.deps, state, isStarved);
    const step = planRollout({ ...state, ...trial, missingMs, nowMs: now().getTime() });
    if (step.kind === 'set-strategy') {
      await setStrategy(api, kit, set, step.strategy);
      return acted(progressOf(state));
    }
    if (step.kind === 'replace') return this.replace(step, state);
    await releaseFieldOwnership(api, kit, set);
    const unfinished = await this.updateGate(state, isStarved);
    if (isStarved) await this.wake(kit, missingMs);
    if (step.kind === 'await-trial') return trialOutcome(state, trial);
    if (step.kind === 'wait') return this.wait(step, state);
    this.held.reset();
    return unfinished ?? finalOutcome(state);
  }

  /** A pod whose claim is being deleted is not missing: it waits for its new volume. */
  private missingMs({ members }: Observed): number {
    const slot = members.find(({ pod, claim }) => pod === undefined && !isTerminating(claim));
    if (slot === undefined) this.missing.reset();
    return slot === undefined ? 0 : this.missing.elapsedMs(slot.name);
  }

  private async replace({ slot, reason }: Replace, state: Observed): Promise<Outcome> {
    const { api, now, emitEvent } = this.deps;
    const { kit, set } = state;
    const isServing = reason === 'update';
    if (isServing && this.isHeld) {
      const message = 'the other members are healthy again; the rollout is resuming';
      await emitEvent({ reason: 'RolloutContinues', message });
      this.isHeld = false;
    }
    const message = {
      update: `stopping ${slot.name} to update it to revision ${set.status?.updateRevision}; the other members are healthy`,
      down: `${slot.name} is down, so it is being recreated from the newest template`,
      outage: `stopping ${slot.name}, because the takeover replaces all members of etcd at once`,
    }[reason];
    await emitEvent({
      reason: reason === 'down' ? 'OutdatedPodReplaced' : 'MemberUpdated',
      message,
    });
    if (isServing) await assertUnchanged(api, state, slot, now());
    const { resourceVersion = '' } = slot.pod?.metadata ?? {};
    await api.delete(PODS, { namespace: kit.namespace, name: slot.name }, { resourceVersion });
    this.held.reset();
    return acted(`${progressOf(state)}; ${message}`);
  }

  private async wait({ until, obstacles }: Wait, state: Observed): Promise<Outcome> {
    const causes = obstacles.map(({ text }) => text);
    const text = waitingText(until, causes);
    if (causes.length > 0 && !this.isHeld && this.held.elapsedMs('') > HELD_AFTER_MS) {
      await this.deps.emitEvent({ reason: 'RolloutHeld', message: `the rollout is ${text}` });
      this.isHeld = true;
    }
    return progressing(`${progressOf(state)}; ${text}`);
  }

  /**
   * A post-renderer or kubectl can change the template without a new gate, so the old one is
   * closed. While a member has no pod, tools wait anyway, and the gate gives up its share of a
   * ResourceQuota.
   * @returns an outcome if only the members' health keeps the gate closed
   */
  private async updateGate(state: Observed, isStarved: boolean): Promise<Outcome | undefined> {
    const { api } = this.deps;
    const { kit, set, members } = state;
    const name = gateOf(set);
    if (name === undefined) return undefined;
    const gate = { namespace: kit.namespace, name };
    const isDue = outdatedSlots(state).length > 0;
    const isFinished = isRolledOut(set) && !isDue;
    const causes = unhealthyAmong(members, state).map(({ text }) => text);
    if (isStarved || (isFinished && causes.length === 0)) await setGate(api, gate, 'open');
    else if (isDue && members.every(({ pod }) => pod)) await setGate(api, gate, 'closed');
    else if (isFinished && (await isGateClosed(api, gate)))
      return progressing(`${progressOf(state)}; ${waitingText('all are healthy', causes)}`);
    return undefined;
  }

  /** Each wake-up writes the StatefulSet, which can fail a conditional write, so they back off. */
  private async wake(place: ObjectName, missingMs: number): Promise<void> {
    const { api, now } = this.deps;
    if (now().getTime() - this.wokenMs < missingMs / 2) return;
    this.wokenMs = now().getTime();
    await wakeController(api, place, now());
  }
}

const updatedCount = ({ set, members }: Observed): number =>
  members.filter(({ pod }) => pod && !isOutdated(pod, set.status?.updateRevision)).length;

const progressOf = (state: Observed): string =>
  `${updatedCount(state)} of ${state.members.length} members updated`;

function trialOutcome(state: Observed, { verdict, cause }: TrialResult): Outcome {
  const pod = `pod ${trialPodName(state.kit.name)}`;
  if (verdict === 'failed')
    return failed(`the new pod template failed in ${pod}, so no member is stopped: ${cause}`);
  const text = waitingText(`${pod} has checked the new template`, cause === '' ? [] : [cause]);
  return progressing(`${progressOf(state)}; ${text}`);
}

/** For a rollout that has no pod to delete. */
function finalOutcome(state: Observed): Outcome {
  const { set, members } = state;
  const progress = progressOf(state);
  if (updatedCount(state) === members.length) return upToDate(progress);
  if (strategyOf(set) === 'manual')
    return deferred(`${progress}; the strategy is OnDelete, so delete the other pods`);
  const isDue = outdatedSlots(state).length > 0 || members.some(({ pod }) => !pod);
  if (!isDue && userPartition(set) > 0)
    return deferred(`${progress}; the partition holds back the others`);
  const unready = members.filter(({ pod }) => !pod || !isReady(pod)).map(({ name }) => name);
  return progressing(`${progress}${unready.length ? `, waiting for ${unready.join(', ')}` : ''}`);
}
