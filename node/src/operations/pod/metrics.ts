// The metrics that a member exports only when it runs as a pod.
import type { Registry } from 'prom-client';
import { registerGaugeVec } from '../../store/telemetry/index.ts';
import type { Member } from '../../store/server/index.ts';

/** Both are undefined until the StatefulSet has been read. */
export interface ReplicaCounts {
  readonly replicas: number | undefined;
  readonly readyReplicas: number | undefined;
}

export function registerReplicaMetrics(
  registry: Registry,
  statefulSet: string,
  counts: ReplicaCounts,
): void {
  const gauge = (name: string, help: string, field: keyof ReplicaCounts): void =>
    registerGaugeVec(registry, name, help, ['statefulset'], () => {
      const count = counts[field];
      return count === undefined ? [] : [[{ statefulset: statefulSet }, count]];
    });
  gauge(
    'binnacle_wanted_members',
    'Desired number of members (the replicas of the StatefulSet).',
    'replicas',
  );
  gauge(
    'binnacle_ready_members',
    'Number of member pods whose containers are all ready (the ready replicas of the StatefulSet).',
    'readyReplicas',
  );
}

export function registerMembershipMetrics(
  registry: Registry,
  { membership }: Pick<Member, 'membership'>,
): void {
  registerGaugeVec(
    registry,
    'binnacle_cluster_members',
    'Number of cluster members known to this member, by role.',
    ['role'],
    () => [
      [{ role: 'voter' }, membership.voters().length],
      [{ role: 'learner' }, membership.list().filter(({ isLearner }) => isLearner).length],
    ],
  );
}
