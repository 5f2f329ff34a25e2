// The evidence that a step of a volume replacement needs: these members vote and have every entry.
import { isOutdated, podProblems, type ClusterView } from '../../kubernetes/index.ts';
import { isUnused } from './claims.ts';
import type { Slot, VolumeState } from './observe.ts';

export interface Obstacle {
  readonly text: string;
  /** The UID of a claim without a volume. Its Events give the reason. */
  readonly unboundClaim?: string;
  /** The member is receiving the database, which takes as long as the data requires. */
  readonly isCopying?: boolean;
}

/** The views that a quorum has confirmed. */
export const viewsOf = (slots: readonly Slot[]): ClusterView[] =>
  slots.flatMap(({ report }) => (typeof report === 'string' ? [] : (report.cluster ?? [])));

/** Empty if each of `slots` has caught up, and sees all of them as working voters. */
export function obstaclesAmong(slots: readonly Slot[], state: VolumeState): Obstacle[] {
  const views = viewsOf(slots);
  return slots.flatMap((slot): Obstacle | [] => {
    const { name, ordinal, claim, report } = slot;
    if (claim === undefined || claim.metadata.deletionTimestamp !== undefined)
      return { text: `${name} has no volume` };
    const problem = podProblemOf(slot, state);
    if (isUnused(claim))
      return {
        text: `${name} has no volume yet${problem}`,
        unboundClaim: claim.metadata.uid ?? '',
      };
    if (typeof report === 'string') return { text: `${name} ${report}${problem}` };
    if (report.problem !== null || report.cluster === null) {
      const isLearner = views.some(({ learners }) => learners.includes(ordinal));
      return {
        text: `${name}: ${report.problem}${problem}`,
        isCopying: isLearner && problem === '',
      };
    }
    if (!views.every(({ voters }) => voters.includes(ordinal)))
      return { text: `${name} is not a voting member yet` };
    if (views.some(({ impaired }) => impaired.includes(ordinal)))
      return { text: `${name} is stalled, or cannot reach every member` };
    return [];
  });
}

/** Why the pod is not scheduled or keeps crashing, in parentheses, or ''. */
function podProblemOf({ pod }: Slot, { kit }: VolumeState): string {
  const [found] = pod === undefined ? [] : podProblems([pod], [], `kubectl -n ${kit.namespace}`);
  if (found === undefined) return '';
  const log = pod?.status?.containerStatuses?.[0]?.lastState?.terminated?.message ?? '';
  const last = log.trim().split('\n').at(-1) ?? '';
  return ` (${found.reason}: ${found.detail}${last === '' ? '' : `; last log line: ${last}`})`;
}

/** Empty if the cluster consists of exactly the configured members, all working and up to date. */
export function obstaclesToStart(state: VolumeState): Obstacle[] {
  const { set, members } = state;
  const { observedGeneration, currentRevision, updateRevision } = set.status ?? {};
  const isRolledOut =
    observedGeneration === set.metadata.generation &&
    currentRevision === updateRevision &&
    members.every(({ pod }) => pod === undefined || !isOutdated(pod, updateRevision));
  const obstacles = obstaclesAmong(members, state);
  if (!isRolledOut) return [{ text: 'a rolling update is in progress' }, ...obstacles];
  if (obstacles.length > 0) return obstacles;
  const hasOthers = viewsOf(members).some(
    ({ voters, learners }) => voters.length + learners.length > members.length,
  );
  return hasOthers ? [{ text: `the cluster has more than ${members.length} members` }] : [];
}
