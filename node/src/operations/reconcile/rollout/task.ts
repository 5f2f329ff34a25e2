// The task for rolling updates. It tries the newest template, replaces the pods, returns them to the
// previous template if the new one fails, and keeps the rollout gate true.
import type { KitFile } from '../../cluster-config/index.ts';
import {
  PODS,
  gateOf,
  isGateClosed,
  isRolledOut,
  releaseFieldOwnership,
  removeGatePod,
  setGate,
  setStrategy,
  type ObjectName,
  type StatefulSet,
} from '../../kubernetes/index.ts';
import { assertUnchanged } from '../fence.ts';
import { endInstallerJobs } from '../jobs.ts';
import { wakeController } from '../pods.ts';
import {
  WaitTimer,
  acted,
  deferred,
  progressing,
  waitingText,
  type Outcome,
  type StepInput,
  type Task,
  type TaskDeps,
} from '../task.ts';
import { observeCluster, type ClusterState, type Observed } from '../observation/observe.ts';
import { isTerminating, type Wait } from '../volumes/steps.ts';
import { unhealthyAmong } from './evidence.ts';
import { keepBackupsRunning } from './fallback-backups.ts';
import {
  failureText,
  finalOutcome,
  progressOf,
  rollbackOutcome,
  trialOutcome,
} from './outcomes.ts';
import { outdatedSlots, planRollout, type Replace, type RollBack } from './plan.ts';
import type { Proof } from './proof.ts';
import { Prover, type ProverDeps } from './prover.ts';
import { writeRecords, type Failure, type Records } from './record.ts';
import { reportResult } from './result.ts';
import type { TrialResult } from './trial-pod.ts';
import { runTrial } from './trial.ts';

/** The controller recreates a pod sooner than this, unless it is rejected. */
const MISSING_POD_MS = 5_000;
/** A longer wait is not just that for the member that was replaced last. */
const HELD_AFTER_MS = 30_000;
/** A deployment writes its objects one at a time, so the trial may only have come too early. */
const TRIAL_SETTLES_MS = 10_000;

type Deps = ProverDeps & Pick<TaskDeps, 'queryPod' | 'emitEvent'>;

const isProven = (state: Observed, proof: Proof): boolean =>
  isRolledOut(state.set) && outdatedSlots(state).length === 0 && proof.kind === 'passed';

const hasSucceeded = (state: Observed, proof: Proof): boolean =>
  isProven(state, proof) && unhealthyAmong(state.members, state).length === 0;

export class RolloutTask implements Task {
  private readonly deps: Deps;
  private readonly prover: Prover;
  private readonly missing: WaitTimer;
  private readonly held: WaitTimer;
  private readonly trial: WaitTimer;
  private isHeld = false;
  private wokenMs = 0;

  constructor(deps: Deps) {
    this.deps = deps;
    this.prover = new Prover(deps);
    this.missing = new WaitTimer(deps.now);
    this.held = new WaitTimer(deps.now);
    this.trial = new WaitTimer(deps.now);
  }

  async step({ kit }: Pick<StepInput, 'kit'>): Promise<Outcome> {
    const { api, now } = this.deps;
    const state = await this.observe(kit);
    if (state === undefined) return deferred(`waiting until StatefulSet ${kit.name} exists`);
    const { set } = state;
    // The revisions in the status still describe the previous template.
    if (set.status?.observedGeneration !== set.metadata.generation)
      return progressing('waiting for the StatefulSet controller');
    const { proof, records } = await this.prover.judge(state);
    if (await this.record(state, records)) return acted(progressOf(state));

    const missingMs = this.missingMs(state);
    const isStarved = missingMs > MISSING_POD_MS;
    const isRollingBack = proof.kind === 'suspect' || proof.kind === 'failed';
    const trial = this.settled(await runTrial(this.deps, state, { isStarved, isRollingBack }), set);
    const step = planRollout({ ...state, ...trial, proof, missingMs, nowMs: now().getTime() });
    if (step.kind === 'set-strategy') {
      await setStrategy(api, kit, set, step.strategy);
      return acted(progressOf(state));
    }
    if (step.kind === 'replace') return this.replace(step, state);
    if (step.kind === 'roll-back' && isRollingBack) return this.rollBack(step, state, proof);

    await releaseFieldOwnership(api, kit, set);
    const unfinished = await this.updateGate(state, proof, isStarved);
    if (isStarved) await this.wake(kit, missingMs);
    const setback = isRollingBack
      ? rollbackOutcome(state, proof, step)
      : step.kind === 'await-trial' && trialOutcome(state, trial);
    if (setback && setback.reason === 'Failed') {
      await reportResult(this.deps, state, { failure: setback.message });
      await endInstallerJobs(this.deps, kit);
      const remarks = await keepBackupsRunning(this.deps, state);
      return { ...setback, message: [setback.message, ...remarks].join('; ') };
    }
    await reportResult(this.deps, state, hasSucceeded(state, proof) ? 'succeeded' : 'unfinished');
    if (setback) return setback;
    if (step.kind === 'wait') return this.wait(step, state);
    this.held.reset();
    return unfinished ?? finalOutcome(state);
  }

  private async observe(kit: KitFile): Promise<ClusterState | undefined> {
    const { api, queryPod } = this.deps;
    const state = await observeCluster(api, kit, queryPod);
    const isOld = state !== undefined && (await this.prover.checkClients(state));
    return isOld ? observeCluster(api, kit, queryPod) : state;
  }

  /** @returns whether the records have changed */
  private async record(state: Observed, records: Records): Promise<boolean> {
    const { api, emitEvent } = this.deps;
    const hasChanged = await writeRecords(api, state.kit, state.set, records);
    if (hasChanged && records.failed)
      await emitEvent({ reason: 'RolloutFailed', message: failureText(state, records.failed) });
    return hasChanged;
  }

  private settled(trial: TrialResult, { status }: StatefulSet): TrialResult {
    const forMs = this.trial.elapsedMs(`${status?.updateRevision} ${trial.verdict}`);
    return forMs < TRIAL_SETTLES_MS ? { ...trial, mayResolve: true } : trial;
  }

  /** A pod whose claim is being deleted is not missing: it waits for its new volume. */
  private missingMs({ members }: Observed): number {
    const slot = members.find(({ pod, claim }) => pod === undefined && !isTerminating(claim));
    if (slot === undefined) this.missing.reset();
    return slot === undefined ? 0 : this.missing.elapsedMs(slot.name);
  }

  private async replace(step: Replace, state: ClusterState): Promise<Outcome> {
    const { emitEvent } = this.deps;
    const { slot, reason } = step;
    const { set } = state;
    if (await this.record(state, await this.prover.recordsBefore(step, state)))
      return acted(progressOf(state));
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
    return this.stop({ slot, isServing }, state, message);
  }

  private async rollBack(step: RollBack, state: Observed, failure: Failure): Promise<Outcome> {
    const { name } = step.slot;
    const where = name === failure.member ? '' : ` in ${failure.member}`;
    const message = `returning ${name} to the previous pod template, because the new one failed${where}: ${failure.cause}`;
    await this.deps.emitEvent({ reason: 'MemberRolledBack', message });
    return this.stop(step, state, message);
  }

  private async stop(
    { slot, isServing }: Omit<RollBack, 'kind'>,
    state: Observed,
    message: string,
  ): Promise<Outcome> {
    const { api, now } = this.deps;
    const { kit } = state;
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
   * closed. While a member has no pod, the gate gives up its share of a ResourceQuota.
   * @returns an outcome if only the members' health keeps the gate closed
   */
  private async updateGate(
    state: Observed,
    proof: Proof,
    isStarved: boolean,
  ): Promise<Outcome | undefined> {
    const { api } = this.deps;
    const { kit, set, members } = state;
    const name = gateOf(set);
    if (name === undefined) return undefined;
    const gate = { namespace: kit.namespace, name };
    const isDue = outdatedSlots(state).length > 0;
    const isFinished = isProven(state, proof);
    const causes = unhealthyAmong(members, state).map(({ text }) => text);
    if (hasSucceeded(state, proof)) await setGate(api, gate, 'open');
    else if (isStarved) await removeGatePod(api, gate);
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
