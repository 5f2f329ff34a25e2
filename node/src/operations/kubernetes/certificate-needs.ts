// The names that members, jobs and clients verify in a cluster's certificates. The reconciler, a
// joining pod and the manual all take them from here.
import { LOCAL_HOST, podHost, serviceHost, shortServiceHost, type Release } from './addresses.ts';

export interface NeededName {
  /** A subject alternative name. */
  readonly name: string;
  /** Who verifies it, for the manual. */
  readonly verifiedBy: string;
  /** The cluster works without it, although some connections fail. */
  readonly isOptional?: boolean;
  /** The name belongs to a pod that is about to leave the cluster. */
  readonly isTemporary?: boolean;
}

export interface Topology extends Release {
  readonly members: number;
  /**
   * The ordinals of other pods: those of a scale-down, and the temporary member of a volume move.
   */
  readonly otherPods?: readonly number[];
}

function podNames(topology: Topology, verifiedBy: string): NeededName[] {
  const { members, otherPods = [] } = topology;
  const ordinals = [...Array.from({ length: members }, (_, ordinal) => ordinal), ...otherPods];
  return ordinals.map((ordinal) => ({
    name: podHost(topology, ordinal),
    verifiedBy,
    isTemporary: ordinal >= members,
  }));
}

export function neededServerNames(topology: Topology, extraSans: readonly string[]): NeededName[] {
  const pods = podNames(topology, 'Jobs, `doctor`, and clients that connect to each member');
  return [
    { name: LOCAL_HOST, verifiedBy: "The commands in a member's pod" },
    { name: shortServiceHost(topology), verifiedBy: 'Declared clients and the reconciler' },
    {
      name: serviceHost(topology),
      verifiedBy: 'Jobs, and clients that use the endpoint that Helm or Pulumi prints',
      // Jobs fall back to the pods' names.
      isOptional: true,
    },
    ...pods.map((pod) => ({ ...pod, isOptional: pod.isTemporary === true })),
    ...extraSans.map((name) => ({ name, verifiedBy: 'Your own clients' })),
  ];
}

/** A single member needs none: it dials nobody, and jobs verify only the common name. */
export function neededPeerNames(topology: Topology): NeededName[] {
  const pods = podNames(topology, 'The other members');
  return pods.length > 1 ? pods : [];
}
