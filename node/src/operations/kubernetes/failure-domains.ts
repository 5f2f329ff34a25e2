// Whether the loss of one node or zone would cost the quorum. Used by status and doctor.
import type { EndpointSlice } from './types.ts';

/** `node` is '' for a pod that is not scheduled, and `zone` if it is unknown. */
export interface PlacedMember {
  readonly name: string;
  readonly node: string;
  readonly zone: string;
  /** The pod has no address yet, so no EndpointSlice shows its zone. */
  readonly isStarting?: boolean;
}

export interface PlacementRisk {
  readonly severity: 'warning' | 'note';
  readonly what: string;
  readonly advice: string;
}

type Domain = 'node' | 'zone';

const MOVE = 'then raise storage.generation to move the members and their volumes';
const ADVICE: Readonly<Record<Domain, string>> = {
  node: `add nodes and set placement.whenUnsatisfiable to DoNotSchedule, ${MOVE}`,
  zone: `make sure that nodes in three zones have free capacity, ${MOVE}`,
};

/**
 * Selects the EndpointSlices that list every member pod with its zone. Reading nodes would need a
 * ClusterRole.
 */
export const memberSlices = (cluster: string): string =>
  `kubernetes.io/service-name=${cluster}-headless`;

/** The zone of each pod that has one, by pod name. */
export function zonesOf(slices: readonly EndpointSlice[]): Map<string, string> {
  return new Map(
    slices
      .flatMap(({ endpoints }) => endpoints ?? [])
      .flatMap(({ targetRef, zone }) =>
        targetRef && zone ? [[targetRef.name, zone] as const] : [],
      ),
  );
}

/** @param voters the voting members */
export function placementRisks(voters: readonly PlacedMember[]): PlacementRisk[] {
  return (['node', 'zone'] as const).flatMap((domain) => {
    const [place, sharing] = criticalPlace(voters, domain) ?? [];
    if (sharing === undefined) return [];
    const names = sharing.map(({ name }) => name).sort();
    // The Kubernetes cluster may have only one zone, and then nothing is misplaced.
    const isOnlyZone = domain === 'zone' && sharing.length === voters.length;
    return {
      severity: isOnlyZone ? 'note' : 'warning',
      what: `${domain} ${place} runs ${sharing.length} of ${voters.length} members (${names.join(', ')}): if it fails, the cluster loses quorum`,
      advice: ADVICE[domain],
    };
  });
}

/** The failures that the placement is known to tolerate, or undefined if there are none. */
export function toleratedFailures(voters: readonly PlacedMember[]): string | undefined {
  const domains = (['node', 'zone'] as const).filter(
    (domain) => voters.every((one) => one[domain] !== '') && !criticalPlace(voters, domain),
  );
  if (voters.length < 3 || domains.length === 0) return undefined;
  return `no single ${domains.join(' or ')} runs enough members to cost the quorum`;
}

/** A place that several members share, without which the others are not a majority. */
function criticalPlace(voters: readonly PlacedMember[], domain: Domain) {
  return [...Map.groupBy(voters, (member) => member[domain])].find(
    ([place, { length }]) => place !== '' && length > 1 && length >= voters.length / 2,
  );
}
