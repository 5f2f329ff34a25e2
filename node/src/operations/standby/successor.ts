// Whether another cluster has taken over from the one whose data a member has. A promotion of that
// data would discard the other's writes, so the operator must name it first.
import { replacedBy, type PromotionMark, type StepDown } from '../../foundation/base/index.ts';
import { promotionIn } from '../../store/member-data/index.ts';
import type { Copy, Origin } from './copy.ts';

/** Describes a copy. */
export interface Held {
  readonly origin: Origin;
  readonly epoch: number;
  readonly revision: number;
  readonly stepDown: StepDown | undefined;
}

/** Undefined for a cluster's own data. */
export function heldIn({ origin, replay }: Copy): Held | undefined {
  if (origin === undefined) return undefined;
  const epoch = origin.installation?.epoch ?? promotionIn(replay.backend.bucket('meta'))?.epoch;
  return {
    origin,
    epoch: epoch ?? 0,
    revision: replay.revision,
    stepDown: replay.stepDown.current,
  };
}

export interface KnownSuccessor {
  readonly name: string;
  /** The value for standby.discardSuccessor. It names one promotion or step-down, so it expires. */
  readonly reference: string;
  readonly installation: string | undefined;
  readonly epoch: number;
  /** False if only the step-down for it is known. */
  readonly isPromoted: boolean;
}

export const successorAt = (
  { id, successor, successorId }: StepDown,
  epoch: number,
): KnownSuccessor => ({
  name: successor,
  reference: `${successor}@${id}`,
  installation: successorId,
  epoch: epoch + 1,
  isPromoted: false,
});

/** Whether a step-down is one at which this installation may be promoted. */
export function isStepDownFor(stepDown: StepDown, own: { name: string; id: string }): boolean {
  const { isSuperseded, successorId, successor } = stepDown;
  // Older records have only the name.
  return !isSuperseded && (successorId ? successorId === own.id : successor === own.name);
}

/** @param promotions those at the source's destination and at the standby's own */
export function successorOf(
  { origin, epoch, stepDown }: Held,
  promotions: readonly PromotionMark[],
  own: { name: string; id: string },
): KnownSuccessor | undefined {
  const source = origin.installation?.id;
  const concerns = (one: PromotionMark): boolean =>
    one.sourceId === origin.sourceId ||
    (source !== undefined && [...replacedBy(one), one.installation].includes(source));
  const last = promotions
    .filter((one) => one.epoch > epoch && concerns(one))
    .sort((a, b) => a.epoch - b.epoch)
    .at(-1);
  if (last !== undefined) {
    const reference = `${last.cluster}@${last.id}`;
    const { cluster: name, installation } = last;
    return { name, reference, installation, epoch: last.epoch, isPromoted: true };
  }
  return stepDown && !isStepDownFor(stepDown, own) ? successorAt(stepDown, epoch) : undefined;
}

export function refusalOf({ name, reference, isPromoted }: KnownSuccessor): string {
  const cause = isPromoted
    ? `${name} was promoted after this data, and may have later writes`
    : `this data ends with a step-down for ${name}, which may have been promoted since`;
  return `${cause}. To follow it, set standby.from to its archive. If it was lost, restore its backups: start a cluster with bootstrap.from, and without the standby section. To discard its writes, set standby.discardSuccessor: ${reference} and standby.promote: forced`;
}
