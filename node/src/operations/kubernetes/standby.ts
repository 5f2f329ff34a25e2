// How the installers pass the `standby` settings to members. Only the source is part of their pod
// template, so a promotion restarts no pod.
import type { KitDestination } from './kit-destination.ts';

/** Variable of the member container: `KitStandbySource` as JSON. */
export const STANDBY_FROM = 'BINNACLE_STANDBY_FROM';
/** Annotation of the StatefulSet: `planned`, `forced` or `detached`. */
export const PROMOTE = 'binnacle.dev/promote';
/** The Helm revision that requests a forced promotion. A rollback repeats an earlier one. */
export const PROMOTE_REVISION = 'binnacle.dev/promote-revision';
/** Annotation of the StatefulSet: standby.discardSuccessor. */
export const DISCARD_SUCCESSOR = 'binnacle.dev/discard-successor';
/** Annotation of the StatefulSet: the standby has an archiver, which reads its own destination. */
export const ARCHIVES = 'binnacle.dev/archives';

export interface KitStandbySource {
  readonly destination: KitDestination;
  /** '' for the only cluster at the destination. */
  readonly cluster: string;
  readonly timeline: string;
  /** '' without encryption. */
  readonly encryptionKeyFile: string;
}
