// The zones whose members are preferred as leaders (`placement.leaderZones`).
import type { PlacedMember, PlacementRisk } from './failure-domains.ts';
import type { StatefulSet } from './types.ts';

/** A StatefulSet annotation. It is outside the pod template, so a change restarts no member. */
export const LEADER_ZONES = 'binnacle.dev/leader-zones';

export function leaderZonesOf({ metadata }: StatefulSet): string[] {
  return (metadata.annotations?.[LEADER_ZONES] ?? '').split(',').filter((zone) => zone !== '');
}

/**
 * Reports a preference that has no effect.
 * @param namespace of the cluster, for the commands in the advice
 */
export function leaderZoneRisks(
  leaderZones: readonly string[],
  voters: readonly PlacedMember[],
  namespace: string,
): PlacementRisk[] {
  if (leaderZones.length === 0 || voters.length === 0) return [];
  if (voters.some(({ zone }) => leaderZones.includes(zone))) return [];
  const listed = leaderZones.join(' or ');
  const what = `no member is preferred as the leader: none is known to run in ${listed} (placement.leaderZones)`;
  const unknown = voters.filter(({ zone }) => zone === '');
  const unlabeled = unknown.filter(({ node, isStarting }) => node !== '' && !isStarting);
  if (unlabeled.length > 0)
    return [{ severity: 'warning', what, advice: labelAdvice(unlabeled, namespace) }];
  // A member without a pod may belong to a listed zone, for example while that zone is drained.
  if (unknown.length > 0) {
    const names = unknown.map(({ name }) => name).join(', ');
    const advice = `keep the setting, and check again once every member runs. The zone of ${names} is unknown until then`;
    return [{ severity: 'note', what, advice }];
  }
  const zones = [...new Set(voters.map(({ zone }) => zone))].sort().join(', ');
  const advice = `if ${listed} is drained or down, keep the setting, and raise storage.generation to move the members once it is back. Otherwise, list some of the members' zones: ${zones}`;
  return [{ severity: 'warning', what, advice }];
}

/** The EndpointSlice controller ignores a new node label until the Service or a pod changes. */
function labelAdvice(members: readonly PlacedMember[], namespace: string): string {
  const nodes = [...new Set(members.map(({ node }) => node))].sort().join(', ');
  const service = `${members[0]?.name.replace(/-\d+$/, '')}-headless`;
  return `label the nodes (${nodes}) with topology.kubernetes.io/zone. Then make Kubernetes copy the labels to the EndpointSlices: \`kubectl -n ${namespace} annotate service ${service} --overwrite binnacle.dev/resync="$(date +%s)"\``;
}
