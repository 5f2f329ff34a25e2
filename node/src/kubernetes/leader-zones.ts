// The zones whose members are preferred as leaders (`placement.leaderZones`).
import type { PlacedMember, PlacementRisk } from './failure-domains.ts';
import type { StatefulSet } from './types.ts';

/** A StatefulSet annotation. It is outside the pod template, so a change restarts no member. */
export const LEADER_ZONES = 'binnacle.dev/leader-zones';

export function leaderZonesOf({ metadata }: StatefulSet): string[] {
  return (metadata.annotations?.[LEADER_ZONES] ?? '').split(',').filter((zone) => zone !== '');
}

/** Warns if the preference has no effect. */
export function leaderZoneRisks(
  leaderZones: readonly string[],
  voters: readonly PlacedMember[],
): PlacementRisk[] {
  if (leaderZones.length === 0 || voters.length === 0) return [];
  if (voters.some(({ zone }) => leaderZones.includes(zone))) return [];
  const zones = [...new Set(voters.map(({ zone }) => zone))].filter((zone) => zone !== '').sort();
  return [
    {
      severity: 'warning',
      what: `no member is preferred as the leader: none is known to run in ${leaderZones.join(' or ')} (placement.leaderZones)`,
      advice:
        zones.length === 0
          ? 'label the nodes with topology.kubernetes.io/zone, or remove placement.leaderZones'
          : `set placement.leaderZones to some of the members' zones: ${zones.join(', ')}`,
    },
  ];
}
