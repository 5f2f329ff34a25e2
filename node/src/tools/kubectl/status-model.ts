// The data shown by `status` for a cluster on Kubernetes.
import type { StandbyProgress } from '../../foundation/wire/standby-progress.ts';
import type { StandbyState } from '../../operations/standby-state/index.ts';
import type { Paint } from '../terminal/paint.ts';
import type { BackupStatus } from '../../foundation/wire/backup-status.ts';
import type { ArchiveState, ClientStatus, ClusterState } from '../status/index.ts';
import type { ReconcilerState } from './reconciler-state.ts';

export interface MemberRow {
  readonly name: string;
  readonly node: string;
  /** '' if it is unknown. */
  readonly zone: string;
  /**
   * `ready`, `starting`, `terminating`, `unreachable` (the pod is Ready but the member does not
   * respond), or the container's waiting reason, such as ErrImagePull.
   */
  readonly state: string;
  /** Undefined if the member does not respond. */
  readonly role: 'leader' | 'follower' | 'learner' | 'no leader' | 'standby' | undefined;
  readonly standby?: StandbyProgress | undefined;
  readonly version: string | undefined;
  readonly revision: number | undefined;
  readonly dbSize: number | undefined;
  readonly restarts: number;
}

/** A record that exists, but is invalid. */
export const DAMAGED = 'damaged';

export type BackupRecord = Partial<BackupStatus> | typeof DAMAGED | undefined;

/** A critical finding, or a problem of pods. */
export interface Alarm {
  readonly what: string;
  /** '' if `doctor` must be asked for it. */
  readonly advice: string;
}

export interface StatusModel {
  readonly name: string;
  readonly state: ClusterState;
  readonly image: string;
  readonly desired: number;
  readonly members: readonly MemberRow[];
  /** Undefined unless the cluster has used the `standby` settings. */
  readonly role?: StandbyState | undefined;
  /** If the cluster has stepped down, a member's finding without the member's name. */
  readonly steppedDown?: string | undefined;
  readonly alarms: readonly Alarm[];
  readonly clients?: readonly ClientStatus[];
  readonly policy:
    { readonly accept: string; readonly advertise: string } | typeof DAMAGED | undefined;
  readonly certificateNotAfter: Date | undefined;
  /** Undefined if the configuration cannot be read. */
  readonly configured?: { readonly issuer: string; readonly hasBackups: boolean } | undefined;
  readonly reconciler: ReconcilerState | undefined;
  /** The claims that scaling down has left, and the command that deletes them. */
  readonly leftovers?: { readonly claims: readonly string[]; readonly command: string } | undefined;
  readonly backup: BackupRecord;
  /** Only with backup.secondary. */
  readonly secondary?: { readonly status: BackupRecord } | undefined;
  /** Only with backup.continuous. */
  readonly archive?: ArchiveState | undefined;
}

/** A footer line and its style. */
export type Line = readonly [text: string, style?: Paint | undefined];
