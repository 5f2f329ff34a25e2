// The task for rolling updates. The leader performs them. This task starts one when no member can,
// and keeps the rollout gate true.
import {
  STATEFUL_SETS,
  gateOf,
  isKubernetesError,
  isOutdated,
  isReady,
  isRolledOut,
  nextChange,
  podsOf,
  rollForward,
  runsMember,
  setGate,
  strategyOf,
  userPartition,
  withClaims,
  type KitFile,
  type Pod,
  type StatefulSet,
} from '../../kubernetes/index.ts';
import { podName } from '../names.ts';
import { wakeController } from '../pods.ts';
import {
  WaitTimer,
  deferred,
  progressing,
  upToDate,
  type Outcome,
  type StepInput,
  type Task,
  type TaskDeps,
} from '../task.ts';

/** The controller recreates a pod sooner than this, unless it is rejected. */
const MISSING_POD_MS = 5_000;

type Pods = readonly (Pod | undefined)[];

export class RolloutTask implements Task {
  private readonly deps: TaskDeps;
  private readonly missing: WaitTimer;
  private wokenMs = 0;

  constructor(deps: TaskDeps) {
    this.deps = deps;
    this.missing = new WaitTimer(deps.now);
  }

  async step({ kit }: StepInput): Promise<Outcome> {
    const { api } = this.deps;
    const set = await api.find(STATEFUL_SETS, kit);
    if (set === undefined) return deferred(`waiting until StatefulSet ${kit.name} exists`);
    const { observedGeneration, updateRevision, updatedReplicas = 0 } = set.status ?? {};
    if (observedGeneration !== set.metadata.generation)
      return progressing('waiting for the StatefulSet controller');
    const pods = await podsOf(api, kit, set.spec?.replicas ?? 0);
    const isOld = (pod: Pod | undefined) => pod !== undefined && isOutdated(pod, updateRevision);
    const isDue = updatedReplicas < pods.length - userPartition(set);
    await this.updateGate(kit, set, pods, isDue && pods.some(isOld));
    const updatedPods = pods.filter((pod) => pod && !isOld(pod));
    const updated = `${updatedPods.length} of ${pods.length} members updated`;
    if (pods.every((pod) => pod !== undefined && !isOld(pod))) return upToDate(updated);
    if (strategyOf(set) === 'manual')
      return deferred(`${updated}; the strategy is OnDelete, so delete the other pods`);
    if (!isDue && userPartition(set) > 0)
      return deferred(`${updated}; the partition holds back the others`);
    if (nextChange({ set, members: await withClaims(api, kit, pods) }) === 'relocate')
      return progressing(`${updated}; the others are updated when their volumes are replaced`);
    // A running member replaces outdated pods itself, once it is sure that there is no leader.
    if (pods.some((pod) => pod && isOld(pod) && !runsMember(pod))) await this.restart(kit, pods);
    const unready = pods.flatMap((pod, i) => (pod && isReady(pod) ? [] : podName(kit, i)));
    return progressing(`${updated}${unready.length ? `, waiting for ${unready.join(', ')}` : ''}`);
  }

  private async restart(kit: KitFile, pods: Pods): Promise<void> {
    const { api, print, emitEvent } = this.deps;
    if (pods.some((pod) => pod !== undefined && isReady(pod))) return;
    const replaced = await rollForward(api, kit);
    if (replaced.length === 0) return;
    const message = `recreating pods that were not running from the newest template: ${replaced.join(', ')}`;
    print(message);
    await emitEvent({ reason: 'OutdatedPodReplaced', message });
  }

  /**
   * A post-renderer or kubectl can change the template without a new gate, so the old one is
   * closed. While a member has no pod, tools wait anyway, and the gate gives up its share of a
   * ResourceQuota.
   */
  private async updateGate(kit: KitFile, set: StatefulSet, pods: Pods, isRolling: boolean) {
    const { api, now } = this.deps;
    const missing = pods.indexOf(undefined);
    const claim = missing < 0 ? undefined : (await withClaims(api, kit, pods))[missing]?.claim;
    // A pod whose claim is being deleted is not missing: it waits for its new volume.
    if (claim?.metadata.deletionTimestamp !== undefined) this.missing.reset();
    const missingMs = this.missing.elapsedMs(`${missing}`);
    const isStarved = missingMs > MISSING_POD_MS && missing >= 0;
    const isOpen = isStarved || (pods.length === 0 && isRolledOut(set));
    const name = gateOf(set);
    if (name === undefined || (!isOpen && (!isRolling || missing >= 0))) return;
    const gate = { namespace: kit.namespace, name };
    // The Role may still name the previous gate.
    await setGate(api, gate, isOpen ? 'open' : 'closed').catch((error: unknown) => {
      if (!isKubernetesError(error, 'Forbidden')) throw error;
    });
    // Each wake-up writes the StatefulSet, which can fail a conditional write of the volume task.
    // The wake-ups therefore back off.
    if (!isStarved || now().getTime() - this.wokenMs < missingMs / 2) return;
    this.wokenMs = now().getTime();
    await wakeController(api, kit, now());
  }
}
