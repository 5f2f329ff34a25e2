// The state that `binnacle doctor` collects. It is plain data, so diagnosis needs no cluster.
import type { Promotion } from '../../operations/standby-state/index.ts';
import type { PlacedMember, PodProblem } from '../../operations/kubernetes/index.ts';
import type {
  Alarm,
  ArchiveStatus,
  HashResult,
  Member,
  StatusResult,
} from '../../foundation/client/index.ts';
import type { Finding } from './finding.ts';
import type { StateReport } from '../../foundation/wire/member-states.ts';
import type {
  Rejections,
  AuditFailure,
  DataCheckState,
  DiskProblem,
} from '../../foundation/client/metrics-text.ts';

/** The result of querying one client URL. */
export interface EndpointObservation {
  readonly endpoint: string;
  /** Undefined if the request failed; `error` has the reason. */
  readonly status: StatusResult | undefined;
  readonly error: string | undefined;
  /**
   * From the metrics. A login is a Raft entry, so a member that cannot apply one returns no
   * `status`.
   */
  readonly progress?: Pick<StatusResult, 'leader' | 'raftIndex' | 'raftAppliedIndex'> | undefined;
  /** A linearizable read through this endpoint succeeded, so a quorum follows its leader. */
  readonly isConfirmed?: boolean;
  /** Why a TLS handshake with the endpoint failed. */
  readonly handshakeError?: string | undefined;
  /** The member list that this endpoint returned. */
  readonly members?: readonly Member[] | undefined;
  /** The request was rejected because credentials were missing or invalid. */
  readonly needsLogin?: boolean;
  readonly binnacleVersion?: string | undefined;
  readonly leaderChanges?: number | undefined;
  /** Set while the member cannot write its audit log. */
  readonly audit?: AuditFailure | undefined;
  readonly brokenLinks?: readonly BrokenLink[];
  readonly disk?: DiskProblem | undefined;
  readonly dataCheck?: DataCheckState;
  readonly rejections?: Rejections | undefined;
  /** Also available from a member that is starting. Undefined for etcd. */
  readonly report?: StateReport | undefined;
  /** Bounds on how far its clock is ahead of this machine's. */
  readonly clockOffset?: { readonly minMs: number; readonly maxMs: number };
  /** Latency of the status request. */
  readonly tookMs: number;
  /** The hash at a revision common to all members. */
  readonly hash: HashResult | undefined;
  readonly hashError?: string;
  /** No key exists after a compaction, so healthy members can have different hashes. */
  readonly isHashAmbiguous?: boolean;
  readonly certificate: CertificateObservation | undefined;
  readonly certificates?: ReportedCertificates;
}

export interface BrokenLink {
  readonly from: string;
  readonly to: string;
  readonly dropsLargePackets: boolean;
}

/** From the metrics. */
export interface ReportedCertificates {
  readonly chains: readonly { readonly name: string; readonly notAfterMs: number }[];
  readonly outdatedClients: readonly string[];
}

export interface CertificateObservation {
  readonly subject: string;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
}

/** The newest verified backup, as recorded by the backup job. */
export interface BackupObservation {
  readonly file: string;
  /** Undefined if no backup has ever been verified. */
  readonly lastVerifiedMs: number | undefined;
  readonly lastError: string | undefined;
  /** Why the file is invalid, if it is. */
  readonly damage?: string;
  readonly lastVerified?: { readonly name: string; readonly revision: number } | undefined;
  readonly replaces?: string | undefined;
  readonly lastEvictionMs?: number | undefined;
  readonly notPrunedBecause?: string | undefined;
  /** The age at which the newest backup is overdue, if the status has it. */
  readonly maxAgeHours?: number | undefined;
}

/** The backup pod of a control plane node. */
export interface NodeObservation {
  readonly destination: string;
  readonly isContinuous: boolean;
  /** The backup pod has recorded the member's cluster. */
  readonly isRecorded: boolean;
  readonly isOnNodeDisk: boolean;
  readonly mountError: string | undefined;
}

/** What the kubectl plugin has found out with the user's permissions. */
export interface Additions {
  readonly podProblems: readonly PodProblem[];
  readonly findings: readonly Finding[];
}

export interface Observation {
  /** Where the voting members run. Only known inside a member's pod. */
  readonly nodes?: readonly PlacedMember[];
  /** Why the pods of voting members are not running. Only known inside a member's pod. */
  readonly podProblems?: readonly PodProblem[];
  /** From the kubectl plugin. They concern any workload of the cluster. */
  readonly reportedProblems?: readonly PodProblem[];
  /** The client certificate is the cluster's own, and not one that the user has chosen. */
  readonly hasOwnCertificate?: boolean;
  /** The configured `placement.leaderZones`. */
  readonly leaderZones?: readonly string[];
  /** Known whenever `leaderZones` is. */
  readonly namespace?: string;
  /** The last one. Only known inside a member's pod. */
  readonly promotion?: Promotion | undefined;
  readonly node?: NodeObservation | undefined;
  readonly nowMs: number;
  readonly endpoints: readonly EndpointObservation[];
  /** Empty if no member responded. */
  readonly members: readonly Member[];
  /** A linearizable read succeeded through some member. That does not prove that writes do. */
  readonly hasQuorum: boolean;
  readonly alarms: readonly Alarm[];
  readonly alarmsError?: string;
  /** Undefined if no backup job writes a status file. */
  readonly backup: BackupObservation | undefined;
  /** Undefined unless a job has reported on backup.secondary. */
  readonly secondaryBackup?: BackupObservation | undefined;
  /** Undefined while continuous archiving is off. */
  readonly archive?: Omit<ArchiveStatus, 'header'> | undefined;
}
