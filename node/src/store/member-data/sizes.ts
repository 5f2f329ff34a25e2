// The sizes at which a database gets a checkpoint or is defragmented, in a member and in a replay.
import { threshold } from '../../foundation/platform/thresholds.ts';

/** A smaller database is read in about a second, even from a slow volume. */
export const CHECKPOINT_FROM_BYTES = threshold(128 * 1024 * 1024);

/** Leaves too little headroom for writes: the NOSPACE alarm is near, or would return immediately. */
export const isTight = (sizeBytes: number, quotaBytes: number): boolean =>
  sizeBytes > 0.9 * quotaBytes;

export const canShrink = (sizeBytes: number, inUseBytes: number): boolean =>
  inUseBytes <= 0.9 * sizeBytes;
