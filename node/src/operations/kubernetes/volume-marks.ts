// The names and annotations through which the reconciler and the members coordinate the
// replacement of volumes. See docs/design/volume-replacement.md.
import { MAX_MEMBERS } from './addresses.ts';
import type { KubernetesObject } from './types.ts';

/** The temporary member is outside the range of the StatefulSet, so scaling never reaches it. */
export const SPARE_ORDINAL = MAX_MEMBERS;

/**
 * On the StatefulSet: the configured storage.generation. On a claim: the one it was created for.
 */
export const STORAGE_GENERATION = 'binnacle.dev/storage-generation';

/** On a claim that is about to be deleted. Its member leaves when it stops, and does not rejoin. */
export const RETIRING = 'binnacle.dev/retiring';

/** On the claims during a move, which then also follows later changes of the placement. */
export const MOVING = 'binnacle.dev/moving';

export const claimOfPod = (pod: string): string => `data-${pod}`;

export const storageGenerationOf = ({ metadata }: KubernetesObject): number =>
  Number(metadata.annotations?.[STORAGE_GENERATION]) || 1;

export const isRetiring = ({ metadata }: KubernetesObject): boolean =>
  metadata.annotations?.[RETIRING] !== undefined;

/** Starts a `problem` that waiting does not resolve. */
export const SNAPSHOT_NOT_STORED = "the member cannot store the leader's snapshot";

/** The response of /probe/member. */
export interface PodReport {
  /** Why the member is not fully working, or null. */
  readonly problem: string | null;
  /** Set while the pod waits to start on a volume that holds no data at all. */
  readonly blankClaim: { readonly uid: string; readonly isRetiring: boolean } | null;
  /** Set if a quorum has just confirmed that this member has applied every committed entry. */
  readonly cluster: ClusterView | null;
  /** Whether the volume also holds data that was set aside. Absent if it was not checked. */
  readonly hasOldData?: boolean | undefined;
}

/** Members are identified by their ordinal, or by -1 if they are not pods of the StatefulSet. */
export interface ClusterView {
  readonly voters: readonly number[];
  readonly learners: readonly number[];
  /** Members that are unreachable or stalled, or have a broken peer link. */
  readonly impaired: readonly number[];
  readonly databaseBytes: number;
  /** A standby reports neither of these. */
  readonly leader?: number | undefined;
  /** From the leader: the members that have not stored most of the committed log. */
  readonly lagging?: readonly number[] | undefined;
}
