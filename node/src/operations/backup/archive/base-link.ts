// What the manifest of a base backup stores about its timeline.
import type { Installation } from '../../../foundation/base/index.ts';
import type { Owner } from '../owner.ts';
import type { Point } from './names.ts';

/**
 * - `first`: the destination had no timeline of this cluster
 * - `gap`: the same cluster continues, but its log does not continue the previous timeline
 * - `diverged`: the cluster was restored or recovered
 * - `unrelated`: a new cluster with the same name, which does not hold the previous timeline's data
 */
export type TimelineReason = 'first' | 'gap' | 'diverged' | 'unrelated';

export interface TimelineRecord {
  readonly format: 1;
  /**
   * `0003-7f3a01c2`: a sequence number at the destination, which does not depend on any clock, and
   * a random part.
   */
  readonly id: string;
  readonly cluster: Owner & { readonly id: string };
  /** That of the cluster when the timeline began. Absent in older records. */
  readonly installation?: Installation | undefined;
  readonly reason: TimelineReason;
  /** The cluster's newest timeline before this one. */
  readonly previous: string | null;
  /** Where `previous` ended when this one began. Absent in older records. */
  readonly previousEndIndex?: number | undefined;
  /** Where the timeline's first segment starts. */
  readonly start: Point;
}

/** In the manifest of a base backup. The database's own index is between `start` and `end`. */
export interface BaseLink {
  readonly timeline: string;
  readonly start: Point;
  /** The earliest point that this backup is known to precede. */
  readonly end: Point;
  /** A copy of the timeline's record. Absent in older manifests. */
  readonly record?: TimelineRecord | undefined;
}
