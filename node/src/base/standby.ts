// What the members of a standby record and report, on Kubernetes and in a local cluster alike. See
// docs/design/standby.md. Clusters are named NAMESPACE/NAME, or NAME outside Kubernetes.
import type { Installation } from './installation.ts';

export const CLUSTER_REFERENCE = /^([a-z0-9][a-z0-9-]{0,62}\/)?[A-Za-z0-9][\w.-]{0,252}$/;

/** A member that has not reached the destination for this long reports it as silent. */
export const DESTINATION_SILENCE_MS = 30_000;

/** The fact that a cluster has stopped serving. */
export interface StepDown {
  /** Random. */
  readonly id: string;
  readonly successor: string;
  /** The ID of its installation. Absent in older records. */
  readonly successorId?: string | undefined;
  /** The successor was already promoted, so this entry promotes nobody. */
  readonly isSuperseded: boolean;
}

/** What a member's copy of the source holds. */
export interface CopyPosition {
  readonly source: string;
  readonly sourceId: string;
  readonly sourceInstallation?: string | undefined;
  /** The IDs of the members that have had this data, newest first. */
  readonly formerMembers: readonly string[];
  /** That of the source. */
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
  readonly epoch: number;
  /** `detached` starts a drill, which replaces no cluster and is never announced. */
  readonly kind: 'planned' | 'forced' | 'detached';
  readonly cluster: string;
  readonly clusterId: string;
  /** Older records have no installations. */
  readonly installation?: string | undefined;
  /** The cluster that it replaces. */
  readonly source: string;
  readonly sourceId: string;
  readonly sourceInstallation?: string | undefined;
  /** The installation of the source's successor, which it replaces too. */
  readonly discarded?: string | undefined;
  readonly formerMembers: readonly string[];
}

/** The installations that a promotion replaces. */
export const replacedBy = ({ sourceInstallation, discarded }: PromotionMark): string[] =>
  [sourceInstallation, discarded].filter((id) => id !== undefined);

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

/** The source that a standby keeps to, whoever else archives under its name. */
export interface Followed {
  readonly installation: Installation;
  readonly clusterId: string;
  /** Undefined until a member has a copy. */
  readonly timeline?: string | undefined;
}

/** On Kubernetes, only the archiver can read the cluster's own destination. Members ask it. */
export interface Inquiry {
  /** The number of the last request, and of the last one that has been answered. */
  readonly asked: number;
  readonly answered: number;
  readonly promotions: readonly PromotionMark[];
  /** Why the destination could not be read, or ''. */
  readonly error: string;
}

/** The role of a cluster. Its members change it with conditional writes. */
export interface StandbyState {
  readonly role: 'standby' | 'primary';
  /** The installation's epoch. A standby has that of the cluster that replaced it, if one did. */
  readonly epoch: number;
  /** The requests for a forced promotion that must not cause another one. */
  readonly usedRequests: readonly string[];
  /** The members that are ready for a promotion. Their copies do not change while they are listed. */
  readonly candidates: Readonly<Record<string, CopyPosition>>;
  /** The cluster is undoing its own step-down, and follows no source. */
  readonly isPromotingItself?: boolean;
  /** The last one. */
  readonly promotion?: Promotion | undefined;
  readonly followed?: Followed | undefined;
  readonly inquiry?: Inquiry | undefined;
  /** Members start without reading standby.from. This ends when one of them has read it. */
  readonly isStartCheckWaived?: boolean | undefined;
}

export const isDrill = (state: StandbyState | undefined): boolean =>
  state?.role === 'primary' && state.promotion?.kind === 'detached';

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
  /** The value for the primary's standby.stepDownFor; empty unless the copy is current. */
  readonly token: string;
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
  token: '',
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

/** The token, if a majority of the members can take over with it; otherwise ''. */
export function agreedToken(tokens: readonly (string | undefined)[], members: number): string {
  const isAgreed = (token: string | undefined) =>
    tokens.filter((one) => one === token).length > members / 2;
  return tokens.find(isAgreed) ?? '';
}

/** The plan of a promotion. */
export function promotionSummary(promotion: Promotion): string {
  const { kind, source, position, revisionBump, absent } = promotion;
  const { revision, completeUntilMs, timeline, isAtEnd } = position;
  if (kind === 'planned')
    return `planned promotion at the step-down of ${source}: no acknowledged write is lost, and revisions continue from ${revision}`;
  if (kind === 'detached')
    return `drill with the data of ${source} up to ${timeText(completeUntilMs)} (revision ${revision}); its writes are neither archived nor backed up, and are set aside when it ends`;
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
