// Inputs and outputs of the startup decision.
import type { ClusterId, MemberId } from '../../foundation/base/index.ts';
import type { ClusterMember } from '../../store/apply/index.ts';
import type { DiskState } from './disk.ts';
import type { KnownProgress } from '../../store/server/index.ts';
import {
  isSameData,
  type ClusterRecord,
  type DataMark,
  type EventReason,
} from '../kubernetes/index.ts';

/** A running member's view of its cluster. */
export interface MembershipResponse {
  readonly clusterId: ClusterId;
  readonly generation: number;
  readonly members: readonly ClusterMember[];
  /** A quorum has confirmed that the member list is current. */
  readonly isConfirmed: boolean;
  /** The queried member was removed from the cluster. Removal is permanent. */
  readonly isRemoved: boolean;
  /** 0n if there is no known leader. */
  readonly leader: MemberId;
  readonly commitIndex: number;
  readonly appliedIndex: number;
}

/** How far the cluster has come, as its leader has recorded. */
export interface Progress extends DataMark, KnownProgress {
  readonly voters: number;
}

/** The last entry of a member's log. */
export interface LogEnd {
  readonly term: number;
  readonly index: number;
  readonly isLearner: boolean;
}

/** The result of querying another pod. */
export type PeerState =
  | { readonly kind: 'running'; readonly response: MembershipResponse }
  /** Still deciding how to start; its volume has data. With `older`, it waits for newer data. */
  | { readonly kind: 'holding'; readonly older?: LogEnd }
  /** Still deciding how to start; its volume is empty. */
  | { readonly kind: 'empty' }
  /** No Binnacle responds. With `runsEtcd`, another Raft member does. */
  | { readonly kind: 'unreachable'; readonly reason: string; readonly runsEtcd?: true };

export interface PeerReport {
  readonly name: string;
  readonly state: PeerState;
  /** Kubernetes shows that it has no data. Checked only before a first bootstrap. */
  readonly isUnused?: boolean;
}

export interface Situation {
  readonly name: string;
  readonly ordinal: number;
  /** The host in this pod's peer URL. */
  readonly host: string;
  /** The StatefulSet's spec.replicas, or undefined if it could not be read. */
  readonly replicas: number | undefined;
  /** Undefined if the cluster state ConfigMap is missing or unreachable. */
  readonly record: ClusterRecord | undefined;
  readonly disk: DiskState;
  /** Read only for a volume with data, while no peer runs on that data. */
  readonly progress?: Progress | undefined;
  /** One report for each of the StatefulSet's other pods, and for the temporary member. */
  readonly peers: readonly PeerReport[];
  /** Time since discovery started or a new restore or recovery request was seen. */
  readonly waitedMs: number;
  /** While bootstrap.from is set: the configured number of members. */
  readonly bootstrapMembers?: number | undefined;
  /** Backups are enabled, and backup.startEmpty is not set. */
  readonly checksBackups?: boolean | undefined;
  /** Undefined if the pod has no PersistentVolumeClaim, or it could not be read. */
  readonly claim?: ClaimState | undefined;
}

export interface ClaimState {
  readonly uid: string;
  /** Nothing has ever been written to the volume. */
  readonly isBlank: boolean;
  readonly isRetiring: boolean;
  /** The claim was not created for the configured storage.generation. */
  readonly isOutdated: boolean;
}

/** Why a pod is waiting to start. */
export interface WaitReason {
  /** A CamelCase word for the log. */
  readonly code: string;
  readonly reason: string;
}

/** Why a pod cannot start until an operator intervenes. */
export interface BlockReason extends WaitReason {
  readonly code: EventReason;
}

export type Decision =
  /** Become the first member, reusing the token from the ConfigMap if it exists. */
  | { readonly kind: 'create' }
  /** No volume has data: request the restore of bootstrap.from. */
  | { readonly kind: 'bootstrap' }
  /** No volume has data: request a check for backups of the cluster's name. */
  | { readonly kind: 'check-backups' }
  /** No volume has data: record that the cluster is a standby. */
  | { readonly kind: 'create-standby' }
  /** All volumes went back: request a recovery from this one. */
  | { readonly kind: 'request-recovery' }
  /** Follow the source, or deal with the copy that a promotion has left. */
  | { readonly kind: 'follow' }
  /** Start from the existing data. */
  | { readonly kind: 'resume' }
  /** Switch to the staged restore, which the others committed while this member was down. */
  | { readonly kind: 'restore'; readonly restored: DataMark }
  /** Start from the existing data as the only member, as requested by `binnacle recover`. */
  | { readonly kind: 'recover'; readonly generation: number }
  /**
   * Join as a new learner. First removes this pod's former members (left by a lost volume or an
   * interrupted join) and renames obsolete data.
   */
  | {
      readonly kind: 'join' | 'replace';
      readonly former: readonly MemberId[];
      readonly setAside: boolean;
      readonly generation: number;
      readonly clusterId: ClusterId;
      readonly reason: string;
    }
  /** The situation will resolve automatically; try again. */
  | ({ readonly kind: 'wait' } & WaitReason)
  /** An operator must intervene. Keep trying, but report a warning. */
  | ({ readonly kind: 'refuse' } & BlockReason);

export const runsOn = (state: PeerState, data: DataMark): boolean =>
  state.kind === 'running' && isSameData(state.response, data);

export const wait = (code: string, reason: string): Decision => ({ kind: 'wait', code, reason });

export function refuse(code: EventReason, reason: string): Decision {
  return { kind: 'refuse', code, reason };
}
