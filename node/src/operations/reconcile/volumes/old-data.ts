// A restore or recovery sets data aside that may hold the only copy of some writes. A claim that
// has lived through one is therefore deleted only if its member reports no such data, or a person
// agrees.
import { DATA_EPOCH } from './claims.ts';
import type { ClusterState, Slot } from '../observation/observe.ts';
import type { Marks, VolumeStep } from './steps.ts';

/** The operator sets this annotation on a claim, and the reconciler removes it. */
export const DISCARD_OLD_DATA = 'binnacle.dev/discard-old-data';

export function mayHoldOldData({ claim }: Slot, { epoch }: ClusterState): boolean {
  if (claim?.status?.phase !== 'Bound' || epoch === undefined) return false;
  const known = claim.metadata.annotations?.[DATA_EPOCH];
  return known === undefined ? !epoch.endsWith('/1') : known !== epoch;
}

export function oldDataMarks(slot: Slot, state: ClusterState): Marks {
  const { claim, report } = slot;
  if (state.epoch === undefined) return {};
  const isAgreed = claim?.metadata.annotations?.[DISCARD_OLD_DATA] === 'true';
  const hasNone =
    typeof report !== 'string' &&
    (report.blankClaim !== null || (report.cluster !== null && report.hasOldData === false));
  if (!isAgreed && !(hasNone && mayHoldOldData(slot, state))) return {};
  return { [DATA_EPOCH]: state.epoch, [DISCARD_OLD_DATA]: null };
}

/** Returns undefined if the claim may be deleted once the other members have every entry. */
export function protectOldData(slot: Slot, state: ClusterState): VolumeStep | undefined {
  const { name, namespace } = state.kit;
  if (slot.claim?.status?.phase === 'Bound' && state.epoch === undefined)
    return { kind: 'wait', until: `ConfigMap ${name}-cluster identifies the data`, obstacles: [] };
  if (!mayHoldOldData(slot, state)) return undefined;
  const claim = slot.claim?.metadata.name;
  return {
    kind: 'fail',
    message:
      `volume ${claim} may hold data from before a restore or recovery, so it is not deleted automatically. ` +
      `If you no longer need that data, run "kubectl -n ${namespace} annotate pvc ${claim} ${DISCARD_OLD_DATA}=true"`,
  };
}
