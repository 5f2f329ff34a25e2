// What a restore is given, and how it reaches the person who runs it.
import type { ArchiveCatalog, ArchiveSource, BackupSettings, Owner } from '../backup/index.ts';
import type { Login } from '../../foundation/client/index.ts';
import type { ClusterAccess } from '../cluster-access/index.ts';
import type { SelectedKit } from '../cluster-config/index.ts';
import type { LostCluster } from './in-place/lost-cluster.ts';
import type { RestorePlan } from './in-place/plan.ts';
import type { InPlaceReport } from './in-place/stage-and-commit.ts';
import type { NewCluster } from './new-cluster/data-dirs.ts';
import type { PointChoice, RestorePoint } from './point-in-time/restore-point.ts';
import type { AuthSummary, RestoredState } from './point-in-time/restored-state.ts';
import type { Difference } from './prefix/difference.ts';
import type { KeySelection } from './prefix/selection.ts';
import type { WritePolicy, WriteReport } from './prefix/write-back.ts';

export interface RestoreRequest {
  readonly source: ArchiveSource;
  /** Its `owner` is set only if the operator named a source cluster. */
  readonly choice: PointChoice;
  /** Replaces `choice`. */
  readonly point?: RestorePoint;
  /** The cluster that is restored, if it is known. Its own backups are the default. */
  readonly owner: Owner | undefined;
  readonly target: InPlaceTarget | NewClusterTarget | PrefixTarget;
  /** Shows the plan and changes nothing. */
  readonly isPlanOnly: boolean;
}

interface AuthChoice {
  /** Restores the users and roles of the point, instead of keeping the newest. */
  readonly restoresAuth: boolean;
  /** Lets the restore disable authentication, if it was disabled at the point. */
  readonly disablesAuth: boolean;
  /** From the command line. It enables authentication in a cluster that is restored after a loss. */
  readonly rootPassword: string | undefined;
}

export interface InPlaceTarget extends AuthChoice {
  readonly kind: 'in-place';
  readonly access: ClusterAccess;
  /** Set in the kit's jobs. */
  readonly kit: SelectedKit | undefined;
  /** Restores the safety backup of the last restore instead of `choice`. */
  readonly isUndo: boolean;
  readonly revisionBump: number;
  readonly takesSafetyBackup: boolean;
  /** For the safety backup. */
  readonly settings: BackupSettings;
  readonly allowsAbsent: boolean;
  /** Fails unless all volumes are empty. */
  readonly requiresEmpty: boolean;
}

export interface NewClusterTarget extends NewCluster, AuthChoice {
  readonly kind: 'new-cluster';
  /** The operator chose `revisionBump`, so it is not raised to pass the archived revisions. */
  readonly isBumpExact: boolean;
  /** Becomes a login of the new cluster if the restore keeps authentication enabled. */
  readonly login: Login | undefined;
}

export interface PrefixTarget extends Pick<
  InPlaceTarget,
  'access' | 'kit' | 'settings' | 'takesSafetyBackup'
> {
  readonly kind: 'prefix';
  readonly selection: KeySelection;
  /** In an undo, the only keys of the selection that are restored (latin1). */
  readonly undoneKeys?: ReadonlySet<string>;
  readonly policy: WritePolicy;
  /** Otherwise a conflict fails the restore. */
  readonly isConflictPolicyChosen: boolean;
  /** Otherwise a key whose lease has expired fails the restore, unless it is a Kubernetes Event. */
  readonly isLeasePolicyChosen: boolean;
  /** Restores Kubernetes objects even if they would be deleted again, or would disturb others. */
  readonly isForced: boolean;
}

/** A restore whose point has been selected. */
export interface Restore {
  readonly source: ArchiveSource;
  readonly catalog: ArchiveCatalog;
  readonly point: RestorePoint;
  readonly isPlanOnly: boolean;
  readonly operator: Operator;
}

export interface Operator {
  showPlan(plan: Plan): void;
  /** Returns whether to proceed. */
  confirm(cluster: string): Promise<boolean>;
  note(line: string): void;
  /** Runs work that must clean up when it is interrupted. */
  interruptible<T>(work: (signal: AbortSignal) => Promise<T>): Promise<T>;
  onKeysWritten(done: number, total: number): void;
}

export interface PointAndState {
  readonly point: RestorePoint;
  /** Known once the archive has been replayed. */
  readonly state?: RestoredState | undefined;
  /** Of the restored cluster. Known for every restore over a cluster. */
  readonly auth?: AuthSummary | undefined;
}

export type Plan = PointAndState &
  (
    | {
        readonly kind: 'in-place';
        readonly plan: RestorePlan;
        readonly currentAuth: AuthSummary | undefined;
        /** The destination of the safety backup, if one is taken. */
        readonly safety: string | undefined;
      }
    | {
        readonly kind: 'lost-cluster';
        readonly cluster: string;
        readonly lost: LostCluster;
        readonly bump: number;
      }
    | { readonly kind: 'new-cluster'; readonly bump: number; readonly hasArchive: boolean }
    | {
        readonly kind: 'prefix';
        readonly target: PrefixTarget;
        readonly difference: Difference;
        /** There are conflicts, and no policy for them. */
        readonly needsChoice: boolean;
        /** Keys with an expired lease would be written, and there is no policy for them. */
        readonly needsLeaseChoice: boolean;
        /** The destination of the safety backup, if one is taken. */
        readonly safety: string | undefined;
      }
  );

/** Nothing was changed. */
export type Stopped = { readonly kind: 'planned' | 'declined' | 'nothing-to-restore' };

export type Restored = PointAndState &
  (
    | {
        readonly kind: 'in-place';
        readonly report: InPlaceReport;
        readonly generation: number;
        /** What the operator must still do. */
        readonly advice: string | undefined;
      }
    | {
        readonly kind: 'new-cluster';
        readonly dataDirs: ReadonlyMap<string, string>;
        readonly revision: number;
      }
    | { readonly kind: 'prefix'; readonly report: WriteReport; readonly policy: WritePolicy }
  );

export type Outcome = Stopped | Restored;
