// Chooses the leader's next step to reclaim space, as a pure function of the sizes that members
// report.
import type { MemberId } from '../../../foundation/base/index.ts';
import { canShrink, isTight } from '../../member-data/index.ts';
import type { SpaceResponse } from './messages.ts';

const MEGABYTE = 1024 * 1024;

export interface MemberSpace extends SpaceResponse {
  readonly id: MemberId;
  /** Defragmentation was attempted too recently to try again. */
  readonly isTried: boolean;
}

export interface SpaceView {
  /** Followers first, the leader last. Undefined for an unreachable member. */
  readonly members: readonly (MemberSpace | undefined)[];
  readonly quotaBytes: number;
  /** The largest write that a client may send. */
  readonly maxRequestBytes: number;
  /** The NOSPACE alarm is active. */
  readonly isFull: boolean;
  /** The revision to compact to, or undefined if nothing may be compacted. */
  readonly compactTo: number | undefined;
  /** A compaction is still freeing space. */
  readonly isSettling: boolean;
}

export type SpaceStep =
  | { readonly kind: 'nothing' }
  | { readonly kind: 'compact'; readonly revision: number }
  | { readonly kind: 'defragment'; readonly id: MemberId }
  | { readonly kind: 'disarm' }
  /** The database is full, and recovery has to wait for a member that is down. */
  | { readonly kind: 'blocked' }
  /** Every option is exhausted and the database is still too large. */
  | { readonly kind: 'give-up'; readonly id: MemberId };

const NOTHING: SpaceStep = { kind: 'nothing' };

const mayTry = (member: MemberSpace): boolean => !member.isTried && !member.cannotDefragment;

export function planSpace(view: SpaceView): SpaceStep {
  const members = view.members.filter((member) => member !== undefined);
  // Defragment one member at a time, and only while all members are available.
  if (members.length < view.members.length) return view.isFull ? { kind: 'blocked' } : NOTHING;
  if (members.some((one) => one.isDefragmenting)) return NOTHING;
  return view.isFull ? whileFull(view, members) : whileServing(view, members);
}

/**
 * The thresholds are high because free pages are reused: a half-empty database usually fills up
 * again.
 */
function whileServing({ quotaBytes }: SpaceView, members: readonly MemberSpace[]): SpaceStep {
  const pays = (member: MemberSpace): boolean => {
    const { sizeBytes, inUseBytes } = member;
    const freeBytes = sizeBytes - inUseBytes;
    const isWaste = freeBytes >= 128 * MEGABYTE && freeBytes >= sizeBytes / 2;
    const isNearQuota = sizeBytes >= 0.8 * quotaBytes && freeBytes >= 0.25 * sizeBytes;
    return mayTry(member) && (isWaste || isNearQuota);
  };
  const next = members.find(pays);
  return next === undefined ? NOTHING : { kind: 'defragment', id: next.id };
}

function whileFull(view: SpaceView, members: readonly MemberSpace[]): SpaceStep {
  const { quotaBytes, maxRequestBytes, compactTo, isSettling } = view;
  // A large write raises the alarm further below the quota, and its client will retry it.
  const crowded = members.filter(
    ({ sizeBytes }) => isTight(sizeBytes, quotaBytes) || sizeBytes + maxRequestBytes >= quotaBytes,
  );
  if (crowded.length === 0) return { kind: 'disarm' };
  if (compactTo !== undefined) return { kind: 'compact', revision: compactTo };
  if (isSettling) return NOTHING;
  const next = crowded.find((one) => mayTry(one) && canShrink(one.sizeBytes, one.inUseBytes));
  if (next !== undefined) return { kind: 'defragment', id: next.id };
  // If only the largest writes do not fit, allow the others.
  const tight = crowded.find(({ sizeBytes }) => isTight(sizeBytes, quotaBytes));
  return tight === undefined ? { kind: 'disarm' } : { kind: 'give-up', id: tight.id };
}
