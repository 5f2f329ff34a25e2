// The evidence that a rolling update needs before it deletes a pod: that the member is down, or that
// the others do not need it.
import {
  REPLACE_FIRST,
  isReady,
  runsEtcd,
  runsMember,
  type Pod,
  type StatefulSet,
} from '../../kubernetes/index.ts';
import { obstaclesAmong, viewsOf, type Obstacle } from '../observation/health.ts';
import type { Observed, Slot } from '../observation/observe.ts';
import { isTerminating } from '../volumes/steps.ts';

/** A plain restart takes less, and keeps the member's template. */
export const DOWN_AFTER_MS = 10_000;
/** How long the deletion of a pod may take beyond its grace period. */
const TERMINATION_SLACK_MS = 15_000;

/** Whether a pod that is recreated under `hold` would be outdated. */
export const hasNewTemplate = ({ status }: StatefulSet): boolean =>
  status?.currentRevision !== status?.updateRevision;

/** Terminating for longer than its grace period: its node is unreachable. */
export const isStuck = ({ metadata }: Pod, nowMs: number): boolean =>
  nowMs > Date.parse(metadata.deletionTimestamp ?? '') + TERMINATION_SLACK_MS;

/** @param isProven whether the newest template has passed its trial */
export function isDown(
  { pod, ordinal }: Slot,
  state: Observed & { readonly nowMs: number },
  isProven: boolean,
): boolean {
  if (pod === undefined || isReady(pod) || unreadyMs(pod, state.nowMs) < DOWN_AFTER_MS)
    return false;
  if (!runsMember(pod)) return true;
  const views = viewsOf(state.members);
  if (views.length > 0)
    return views.every(
      ({ voters, impaired }) => !voters.includes(ordinal) || impaired.includes(ordinal),
    );
  // Without a quorum, this process may have data that no other has, and be about to form one.
  const keepsData = Boolean(state.set.spec?.volumeClaimTemplates?.length);
  return isProven && keepsData && !runsEtcd(pod) && hasLostQuorum(state);
}

/** The kubelet's clock can be ahead, so a time in the future counts too. */
function unreadyMs({ metadata, status }: Pod, nowMs: number): number {
  const ready = status?.conditions?.find(({ type }) => type === 'Ready');
  const sinceMs = Date.parse(ready?.lastTransitionTime ?? metadata.creationTimestamp ?? '');
  return Number.isNaN(sinceMs) ? Infinity : Math.abs(nowMs - sinceMs);
}

/** A query that failed is no evidence, so each ready member must have responded. */
function hasLostQuorum({ members }: Observed): boolean {
  const ready = members.filter(({ pod }) => pod && isReady(pod));
  return ready.length <= members.length / 2 && ready.every(({ report }) => isResponse(report));
}

const isResponse = (report: Slot['report']): boolean => typeof report !== 'string';

/**
 * Empty if every other member is ready, has caught up, and sees the others as working voters. The
 * cluster must have no members outside the StatefulSet.
 */
export function obstaclesToStopping(target: Slot, state: Observed): Obstacle[] {
  const others = state.members.filter((slot) => slot !== target);
  const obstacles = unhealthyAmong(others, state);
  if (obstacles.length > 0) return obstacles;
  const views = viewsOf(others);
  const hasEtcd = state.members.some(({ pod }) => pod && runsEtcd(pod));
  if (views.length === 0) {
    const isChecked = target.pod?.metadata.annotations?.[REPLACE_FIRST] !== undefined;
    if (isChecked || !hasEtcd) return [];
    return [{ text: '`kubectl binnacle takeover` has not checked the members of etcd' }];
  }
  // Only a Binnacle leader reports whether the members of etcd have caught up.
  const leader = state.members.find(({ ordinal }) => views.some((one) => one.leader === ordinal));
  if (leader?.pod && runsEtcd(leader.pod))
    return [{ text: `${leader.name} leads with etcd, until \`kubectl binnacle takeover\` runs` }];
  return [];
}

/** Unlike a volume replacement, a rollout accepts members of etcd, and needs ready pods. */
export function unhealthyAmong(slots: readonly Slot[], state: Observed): Obstacle[] {
  const lagging = viewsOf(state.members).flatMap((view) => view.lagging ?? []);
  return slots.flatMap((slot): Obstacle[] => {
    const { pod, name, ordinal } = slot;
    const [obstacle] = obstaclesAmong([slot], state, viewsOf(slots));
    const isEtcd = pod !== undefined && runsEtcd(pod);
    if (obstacle !== undefined && !(isEtcd && obstacle.isServing)) return [obstacle];
    if (!pod || !isReady(pod) || isTerminating(pod)) return [{ text: `${name} is not ready` }];
    return isEtcd && lagging.includes(ordinal) ? [{ text: `${name} has not caught up` }] : [];
  });
}
