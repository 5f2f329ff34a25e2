// What the members of a standby record and report, on Kubernetes and in a local cluster alike. See
// docs/design/standby.md. Clusters are named NAMESPACE/NAME, or NAME outside Kubernetes.

export const CLUSTER_REFERENCE = /^([a-z0-9][a-z0-9-]{0,62}\/)?[A-Za-z0-9][\w.-]{0,252}$/;

/** A member that has not reached the destination for this long reports it as silent. */
export const DESTINATION_SILENCE_MS = 30_000;

/** The fact that a cluster has stopped serving. */
export interface StepDown {
  /** Random. */
  readonly id: string;
  readonly successor: string;
  /** The successor was already promoted, so this entry promotes nobody. */
  readonly isSuperseded: boolean;
}

/** What a member's copy of the source holds. */
export interface CopyPosition {
  readonly source: string;
  readonly sourceId: string;
  /** The IDs of the members that have had this data, newest first. */
  readonly formerMembers: readonly string[];
  /** The highest epoch that the data or the source's destination shows. */
  readonly epoch: number;
  /** Empty for the data of a cluster that promotes itself. */
  readonly timeline: string;
  readonly index: number;
  /** Copies with the same ID have the same content. */
  readonly contentId: string;
  /** The copy has every write that was acknowledged before this time. */
  readonly completeUntilMs: number;
  readonly revision: number;
  /** The highest revision that the source is known to have reached. */
  readonly highestRevision: number;
  /** The member has read the archive to its end, so no other member can have more. */
  readonly isAtEnd: boolean;
}

/** What a promoted cluster keeps in its database, and writes to destinations. */
export interface PromotionMark {
  /** Random. */
  readonly id: string;
  /** Increases with each promotion of the same data. */
  readonly epoch: number;
  readonly kind: 'planned' | 'forced';
  readonly cluster: string;
  readonly clusterId: string;
  /** The cluster that it replaces. */
  readonly source: string;
  readonly sourceId: string;
  readonly formerMembers: readonly string[];
}

export interface Promotion extends PromotionMark {
  readonly position: CopyPosition;
  /** Added to the revision. */
  readonly revisionBump: number;
  /** The members that start on their copy, and their peer URLs. The others join afterwards. */
  readonly voters: Readonly<Record<string, string>>;
  /** The members that reported no copy. */
  readonly absent: readonly string[];
  /** On Kubernetes, the generation of the promoted data. */
  readonly generation?: number;
}

/** The role of a cluster. Its members change it with conditional writes. */
export interface StandbyState {
  readonly role: 'standby' | 'primary';
  /** The highest epoch that this cluster has acted on. */
  readonly epoch: number;
  /** The requests for a forced promotion that must not cause another one. */
  readonly usedRequests: readonly string[];
  /** The members that are ready for a promotion. Their copies do not change while they are listed. */
  readonly candidates: Readonly<Record<string, CopyPosition>>;
  /** The cluster is undoing its own step-down, and follows no source. */
  readonly isPromotingItself?: boolean;
  /** The last one. */
  readonly promotion?: Promotion;
}

export const NEW_STANDBY: StandbyState = {
  role: 'standby',
  epoch: 0,
  usedRequests: [],
  candidates: {},
};
export const NEW_PRIMARY: StandbyState = { ...NEW_STANDBY, role: 'primary' };

/** What a following member reports. */
export interface StandbyProgress {
  /** Empty, like `revision` and `completeUntilMs` are 0, until the member has a copy. */
  readonly source: string;
  readonly revision: number;
  readonly completeUntilMs: number;
  /** The age of the oldest archived write that the copy lacks; 0 if there is none. */
  readonly lagMs: number;
  /** The archive lacks even the timestamps that an idle source writes. */
  readonly isSourceSilent: boolean;
  /** The destination has not responded, so the lag is unknown. */
  readonly isDestinationSilent: boolean;
  /** The successor, if the copy ends with the source's step-down. */
  readonly steppedDownFor: string;
  /** Why the member does not follow or is not promoted; empty if nothing prevents it. */
  readonly problem: string;
}

export const NO_PROGRESS: StandbyProgress = {
  source: '',
  revision: 0,
  completeUntilMs: 0,
  lagMs: 0,
  isSourceSilent: false,
  isDestinationSilent: false,
  steppedDownFor: '',
  problem: '',
};

const timeText = (timeMs: number): string => new Date(timeMs).toISOString();

export function standbySummary(progress: StandbyProgress): string {
  const { source, revision, completeUntilMs, lagMs, steppedDownFor, problem } = progress;
  const lag = progress.isDestinationSilent ? 'unknown' : `${(lagMs / 1000).toFixed(1)} s`;
  return [
    source === ''
      ? 'no complete copy yet'
      : `following ${source}, revision ${revision}, lag ${lag}, complete up to ${timeText(completeUntilMs)}`,
    steppedDownFor !== '' && `the source has stepped down for ${steppedDownFor}`,
    progress.isDestinationSilent && 'the destination does not respond',
    progress.isSourceSilent && 'the source has stopped archiving',
    problem,
  ]
    .filter(Boolean)
    .join('; ');
}

/** The plan of a promotion. */
export function promotionSummary(promotion: Promotion): string {
  const { kind, source, position, revisionBump, absent } = promotion;
  const { revision, completeUntilMs, timeline, isAtEnd } = position;
  if (kind === 'planned')
    return `planned promotion at the step-down of ${source}: no acknowledged write is lost, and revisions continue from ${revision}`;
  const data =
    timeline === ''
      ? `the data is complete up to this cluster's step-down for ${source} (revision ${revision})`
      : `the data of ${source} is complete up to ${timeText(completeUntilMs)} (revision ${revision} of timeline ${timeline})`;
  return [
    `forced promotion: ${data}`,
    !isAtEnd && 'the archive could not be read to its end, and may have later writes',
    !isAtEnd && absent.length > 0 && `${absent.join(', ')} reported no copy`,
    `revisions continue from ${revision + revisionBump}, and watches end as compacted`,
  ]
    .filter(Boolean)
    .join('; ');
}
