// The next step in the replacement of volumes, as a pure function of the observed state.
//
// A temporary member on a new volume joins first. The member that it stands in for then leaves, gets a
// new volume and rejoins, and the temporary member is removed. See docs/design/volume-replacement.md.
import { sizeText } from '../../base/index.ts';
import {
  SPREAD_EXEMPT_LABEL,
  isOutdated as hasOldTemplate,
  isRetiring,
  parseQuantity,
} from '../../kubernetes/index.ts';
import {
  HANDOVER,
  STANDS_IN_FOR,
  isAsConfigured,
  isCreatedByJob,
  isOutdated,
  isUnused,
} from './claims.ts';
import { obstaclesAmong, obstaclesToStart, viewsOf, type Obstacle } from './health.ts';
import type { Slot, VolumeState } from './observe.ts';

/** The write-ahead log needs this much besides the database. */
const LOG_BYTES = 256 * 2 ** 20;

export interface Write {
  readonly kind:
    /** Creates the temporary member's claim, to stand in for `slot`. */
    | 'begin'
    | 'create-spare-pod'
    | 'mark-retiring'
    | 'unmark'
    | 'delete-pod'
    | 'delete-claim'
    /** Lets the deleted claim go, and creates its successor. */
    | 'hand-over'
    | 'create-claim'
    /** Annotates an empty claim that is as configured with the generation. */
    | 'adopt-claim';
  readonly slot: Slot;
}

export type VolumeStep =
  | Write
  /** `until` completes "waiting until …". */
  | { readonly kind: 'wait'; readonly until: string; readonly obstacles: readonly Obstacle[] }
  | { readonly kind: 'fail'; readonly message: string }
  | { readonly kind: 'done' };

/**
 * - `replace`: replace every outdated volume.
 * - `finish`: complete the member that is in progress, and begin no other.
 * - `undo`: like `finish`, but that member keeps its old volume if it still has it.
 */
export type Goal = 'replace' | 'finish' | 'undo';

const DONE = { kind: 'done' } as const;
const wait = (until: string, obstacles: readonly Obstacle[] = []): VolumeStep => ({
  kind: 'wait',
  until,
  obstacles,
});

export function planVolumes(state: VolumeState, goal: Goal): VolumeStep {
  const { members, spare } = state;
  const upkeep = planUpkeep(state);
  if (upkeep !== undefined) return upkeep;
  const target = members[standsInFor(spare)];
  const isWanted = target !== undefined && goal !== 'undo' && needsVolume(target, state);
  if (isWanted && !isSpareOutdated(target, state)) return replace(target, state);
  const marked = members.find((slot) => isMarked(slot) && !isEmpty(slot));
  if (marked !== undefined) return { kind: 'unmark', slot: marked };
  if ((spare.claim ?? spare.pod) !== undefined) return removeSpare(state);
  return goal === 'replace' ? begin(state) : DONE;
}

/** The steps that put no data at risk, and that a member may be waiting for. */
export function planUpkeep(state: VolumeState): VolumeStep | undefined {
  const { members, spare } = state;
  const steps = members.flatMap((slot) => handOver(slot) ?? replaceEmpty(slot, state) ?? []);
  // The others may need its vote.
  const isSpareNeeded =
    spare.pod === undefined &&
    spare.claim?.status?.phase === 'Bound' &&
    spare.claim.metadata.deletionTimestamp === undefined &&
    obstaclesAmong(members, state).length > 0;
  if (isSpareNeeded) return { kind: 'create-spare-pod', slot: spare };
  return steps.find(({ kind }) => kind !== 'wait') ?? steps[0];
}

export const standsInFor = ({ claim }: Slot): number =>
  Number(claim?.metadata.annotations?.[STANDS_IN_FOR] ?? NaN);

const isTerminating = (object: Slot['claim'] | Slot['pod']): boolean =>
  object?.metadata.deletionTimestamp !== undefined;

const isMarked = ({ claim }: Slot): boolean =>
  claim !== undefined && isRetiring(claim) && !isTerminating(claim);

function isEmpty({ claim, report }: Slot): boolean {
  if (claim === undefined) return false;
  const blank = typeof report === 'string' ? null : report.blankClaim;
  return isUnused(claim) || (blank !== null && blank.uid === claim.metadata.uid);
}

/** Takes a claim from its deletion to its successor. */
function handOver(slot: Slot): VolumeStep | undefined {
  const { claim, pod, name } = slot;
  if (claim === undefined) return { kind: 'create-claim', slot };
  const { finalizers = [] } = claim.metadata;
  if (!isTerminating(claim) || !finalizers.includes(HANDOVER)) return undefined;
  if (pod !== undefined && !isTerminating(pod)) return { kind: 'delete-pod', slot };
  if (pod === undefined && finalizers.length === 1) return { kind: 'hand-over', slot };
  const text = pod ? `${name} is terminating` : `it has the finalizers ${finalizers.join(', ')}`;
  return wait(`the old volume of ${name} is released`, [{ text }]);
}

/**
 * Claims that the StatefulSet creates have its original class and size, and a claim of the job's may
 * name a class that cannot provision. Without data, they need no temporary member.
 */
function replaceEmpty(slot: Slot, { kit, set }: VolumeState): VolumeStep | undefined {
  const { claim, report } = slot;
  if (claim === undefined || isTerminating(claim) || !isEmpty(slot)) return undefined;
  const isRight = isAsConfigured(claim, kit, set);
  const isStuck = isCreatedByJob(claim) && isUnused(claim) && !isRight;
  if (!isOutdated(claim, kit) && !isStuck)
    return isRetiring(claim) ? { kind: 'unmark', slot } : undefined;
  if (isRight) return { kind: 'adopt-claim', slot };
  if (!isRetiring(claim)) return { kind: 'mark-retiring', slot };
  // Once the pod has seen the mark, the volume stays empty.
  const staysEmpty =
    isUnused(claim) || (typeof report !== 'string' && report.blankClaim?.isRetiring);
  return staysEmpty
    ? { kind: 'delete-claim', slot }
    : wait(`${slot.name} has given up its empty volume`);
}

function needsVolume({ claim, ordinal }: Slot, { kit, set, members, spare }: VolumeState): boolean {
  if (claim === undefined || isTerminating(claim)) return false;
  if (isOutdated(claim, kit)) return true;
  // The settings were corrected while the member was failing to join on its new volume.
  const views = viewsOf([...members, spare]);
  const isAbsent = views.length > 0 && !views.some(({ voters }) => voters.includes(ordinal));
  return isCreatedByJob(claim) && !isAsConfigured(claim, kit, set) && isAbsent;
}

/** Whether nothing depends on the temporary member yet, and it does not test the current settings. */
function isSpareOutdated(target: Slot, { kit, set, spare }: VolumeState): boolean {
  const { claim, pod } = spare;
  if (claim === undefined || isTerminating(claim)) return true;
  if (isMarked(target) || !isOutdated(target.claim!, kit)) return false;
  return (
    !isAsConfigured(claim, kit, set) || (!!pod && hasOldTemplate(pod, set.status?.updateRevision))
  );
}

function begin(state: VolumeState): VolumeStep {
  const { kit, members } = state;
  const slot = members.findLast(({ claim }) => claim !== undefined && isOutdated(claim, kit));
  if (slot === undefined) return DONE;
  const obstacles = obstaclesToStart(state);
  // The scheduler would ignore these pods when it places the new ones.
  for (const { name, pod } of members)
    if (pod?.metadata.labels?.[SPREAD_EXEMPT_LABEL] !== undefined)
      obstacles.push({ text: `${name} has the label ${SPREAD_EXEMPT_LABEL}` });
  if (obstacles.length > 0) return wait('the cluster is healthy', obstacles);
  const databaseBytes = Math.max(...viewsOf(members).map((view) => view.databaseBytes));
  const { size } = kit.storage;
  if ((parseQuantity(size) ?? 0) >= databaseBytes + LOG_BYTES) return { kind: 'begin', slot };
  return {
    kind: 'fail',
    message:
      `cannot replace the volume of ${slot.name}: storage.size is ${size}, which is too small for the database (${sizeText(databaseBytes)}) ` +
      `and its log (${sizeText(LOG_BYTES)}). Raise storage.size, or compact and defragment the database first`,
  };
}

function replace(target: Slot, state: VolumeState): VolumeStep {
  const { members, spare } = state;
  if (spare.pod === undefined) return { kind: 'create-spare-pod', slot: spare };
  // An evicted pod is not restarted.
  if (['Failed', 'Succeeded'].includes(spare.pod.status?.phase ?? '') && !isTerminating(spare.pod))
    return { kind: 'delete-pod', slot: spare };
  const others = [...members.filter((slot) => slot !== target), spare];
  const obstacles = obstaclesAmong(others, state);
  if (obstacles.length > 0) return wait(`${spare.name} can stand in for ${target.name}`, obstacles);
  const votes = viewsOf(others).some(({ voters }) => voters.includes(target.ordinal));
  if (!isMarked(target)) return { kind: 'mark-retiring', slot: target };
  if (!votes) return { kind: 'delete-claim', slot: target };
  const own = obstaclesAmong([target], state);
  if (own.length === 0) return { kind: 'delete-pod', slot: target };
  return wait(`${target.name} has left the cluster`, own);
}

function removeSpare(state: VolumeState): VolumeStep {
  const { members, spare } = state;
  const { claim, pod, name } = spare;
  const hasData = claim !== undefined && !isUnused(claim) && !isTerminating(claim);
  const obstacles = hasData ? obstaclesAmong(members, state) : [];
  if (obstacles.length > 0) return wait(`the members no longer need ${name}`, obstacles);
  if (pod !== undefined && !isTerminating(pod)) return { kind: 'delete-pod', slot: spare };
  if (pod !== undefined || isTerminating(claim))
    return wait(`${name} is gone`, [{ text: `its ${pod ? 'pod' : 'claim'} is terminating` }]);
  if (viewsOf(members).some(({ voters }) => voters.includes(spare.ordinal)))
    return wait(`${name} is gone`, [{ text: 'it is still a voting member' }]);
  return { kind: 'delete-claim', slot: spare };
}
