// The role of a cluster and its promotions, as its members record them on Kubernetes and in a local
// cluster alike. The `standby` module changes this state. See docs/design/standby.md.
import type { Installation, PromotionMark } from '../../foundation/base/index.ts';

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

const timeText = (timeMs: number): string => new Date(timeMs).toISOString();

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
