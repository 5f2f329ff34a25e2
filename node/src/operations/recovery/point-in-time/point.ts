// What a restore is asked for, and the backup and log that this selects.
import type { Identity, Point } from '../../backup/index.ts';
import type { Timeline } from '../../backup/archive/timeline.ts';
import type { Choice } from '../../backup/catalog.ts';
import type { Manifest } from '../../backup/manifest.ts';

export interface PointChoice extends Choice {
  readonly timeline?: string | undefined;
  /** The cluster that is restored, unless it is new or empty. Only its lineage is selected. */
  readonly running?: Identity | undefined;
}

export interface LogTarget {
  readonly timeline: Timeline;
  /** Replay ends at this timestamp entry, or before the revision after `revision`. */
  readonly end: Point;
  readonly revision: number | undefined;
  /** The time of `end` does not select it, because a clock showed that time more than once. */
  readonly isTimeAmbiguous?: boolean;
}

export interface RestorePoint {
  readonly backup: Manifest;
  /** Set for a snapshot file or a data directory, which `backup` stands for. */
  readonly title?: string;
  /** Undefined when the backup is restored as it is. */
  readonly log: LogTarget | undefined;
  /** The restored data has at least this revision. */
  readonly revision: number;
  /** Only the keys that an earlier restore wrote are restored from its safety backup. */
  readonly isUndoOfKeys?: boolean;
  /** For the plan. */
  readonly warnings: readonly string[];
}
