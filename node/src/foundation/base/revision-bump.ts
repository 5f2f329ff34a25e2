/**
 * How far the revision rises when data goes back in time, to pass the revisions that were lost. The
 * value is from etcd's disaster recovery guide: more than a week at 1,500 writes per second.
 */
export const REVISION_BUMP = 1_000_000_000;
