// The evidence that a step of a rollout or a volume replacement needs: these members vote and have every entry.
import {
  SNAPSHOT_NOT_STORED,
  SPARE_ORDINAL,
  isReady,
  memberContainerOf,
  podProblems,
  runsEtcd,
  type ClusterView,
} from '../../kubernetes/index.ts';
import { isUnused } from '../volumes/claims.ts';
import type { Observed, Slot } from './observe.ts';

export interface Obstacle {
  readonly text: string;
  /** The UID of a claim without a volume. Its Events give the reason. */
  readonly unboundClaim?: string;
  /** The member is receiving the database, which takes as long as the data requires. */
  readonly isCopying?: boolean;
  /** The member serves clients. A broken link impairs both ends, so another may be the cause. */
  readonly isServing?: boolean;
}

/** The views that a quorum has confirmed. */
export const viewsOf = (slots: readonly Slot[]): ClusterView[] =>
  slots.flatMap(({ report }) => (typeof report === 'string' ? [] : (report.cluster ?? [])));

/** Empty if each of `slots` has caught up, and sees all of them as working voters. */
export function obstaclesAmong(
  slots: readonly Slot[],
  state: Observed,
  views = viewsOf(slots),
): Obstacle[] {
  return slots.flatMap((slot): Obstacle | [] => {
    const { name, ordinal, claim, pod, report } = slot;
    const isEphemeral = !state.set.spec?.volumeClaimTemplates?.length;
    if (!isEphemeral && (claim === undefined || claim.metadata.deletionTimestamp !== undefined))
      return { text: `${name} has no volume` };
    const problem = podProblemOf(slot, state);
    if (claim !== undefined && isUnused(claim))
      return {
        text: `${name} has no volume yet${problem}`,
        unboundClaim: claim.metadata.uid ?? '',
      };
    if (pod !== undefined && runsEtcd(pod)) {
      const isSound = ({ voters, impaired }: ClusterView): boolean =>
        voters.includes(ordinal) && !impaired.includes(ordinal);
      const isServing = isReady(pod) && views.every(isSound);
      return { text: `${name} still runs etcd${isServing ? '' : ', and is unhealthy'}`, isServing };
    }
    if (typeof report === 'string')
      return { text: `${name} ${problem === '' ? report : `is not running${problem}`}` };
    if (report.problem !== null || report.cluster === null) {
      const isLearner = views.some(({ learners }) => learners.includes(ordinal));
      return {
        text: `${name}: ${report.problem}${problem}`,
        isCopying: isLearner && problem === '' && !report.problem?.startsWith(SNAPSHOT_NOT_STORED),
      };
    }
    if (!views.every(({ voters }) => voters.includes(ordinal)))
      return { text: `${name} is not a voting member yet` };
    const doubting = views.filter(({ impaired }) => impaired.includes(ordinal));
    if (doubting.length === 0) return [];
    return {
      text: `${name} is stalled, or cannot reach every member`,
      // If only this member is impaired, the cause is not a link.
      isServing: doubting.every(({ impaired }) => impaired.length > 1),
    };
  });
}

/** Why the pod is not scheduled or keeps crashing, in parentheses, or ''. */
function podProblemOf({ pod }: Slot, { kit }: Observed): string {
  // The result only describes a wait, so a new pod needs no grace period.
  const [found] = podProblems(pod ? [pod] : [], [], `kubectl -n ${kit.namespace}`, Infinity);
  if (found === undefined) return '';
  const log = (pod && memberContainerOf(pod))?.lastState?.terminated?.message ?? '';
  const last = log.trim().split('\n').at(-1) ?? '';
  return ` (${found.reason}: ${found.detail}${last === '' ? '' : `; last log line: ${last}`}${found.reason === 'Unschedulable' ? ` ${found.fix}` : ''})`;
}

/** How many members are neither replicas nor the temporary member. */
export function surplusMembers(members: readonly Slot[]): number {
  const all = viewsOf(members).flatMap(({ voters, learners }) => [...voters, ...learners]);
  return new Set(all.filter((one) => one !== SPARE_ORDINAL && members[one] === undefined)).size;
}
