// Finds the changes that a restore has undone. The cluster does not report the revision to which it
// returned, but each restored key still has the revision of its last write.
import type { KeyText, Version } from '../messages.ts';

export interface Change extends Pick<Version, 'type' | 'key' | 'modRevision'> {
  /** The number of restores that were seen before it. */
  readonly epoch: number;
}

/** By epoch, the first revision that is known to be undone. */
export type UndoneFrom = ReadonlyMap<number, number>;

/**
 * @param changes newest first
 * @param restored each key's modRevision after the restore, or 0 if it does not exist
 */
export function undoneFrom(
  changes: readonly Change[],
  restored: ReadonlyMap<KeyText, number>,
): UndoneFrom {
  const first = new Map<number, number>();
  // By epoch, the keys with a later deletion that may have been kept.
  const deleted: Set<KeyText>[] = [];
  const settled = new Set<number>();
  for (const { type, key, modRevision, epoch } of changes) {
    const stored = restored.get(key) ?? 0;
    // What precedes a change that was kept was also kept.
    if (stored === modRevision) settled.add(epoch);
    if (type === 'delete') (deleted[epoch] ??= new Set()).add(key);
    const isMissing = stored === 0 ? !deleted.some((keys) => keys.has(key)) : stored < modRevision;
    if (!isMissing || settled.has(epoch)) continue;
    first.set(epoch, modRevision);
    deleted[epoch]?.clear();
  }
  return first;
}

export const isUndone = ({ epoch, modRevision }: Change, from: UndoneFrom): boolean =>
  modRevision >= (from.get(epoch) ?? Infinity);
