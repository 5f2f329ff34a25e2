// Bulk deletion in one pass over a key range. A leaf with no remaining pairs is unlinked without
// being decoded; only partially deleted leaves become nodes.
import { compareBytes, concatBytes, type Slab } from '../../../foundation/base/index.ts';
import { Node } from './node.ts';
import type { Page } from './page.ts';

/**
 * Decides, in key order, which pairs to keep. The key is [start, valueStart) and the value
 * [valueStart, end) of `bytes`, valid only during the call. It must not modify the tree.
 */
export interface PruneFilter {
  keeps(bytes: Uint8Array, start: number, valueStart: number, end: number): boolean;
  /** Called before each pair. Returning true stops the scan. */
  isDone(): boolean;
  /**
   * Called before each leaf. Returns the first key from `key` on that may be deleted, if any.
   * Leaves in between are not read.
   */
  skip?(key: Uint8Array): Uint8Array | undefined;
}

export interface Pruned {
  /** The first key not yet visited; undefined if the scan is complete. */
  readonly next: Uint8Array | undefined;
  /** The size of the partially deleted leaves, which the commit must rewrite. */
  readonly changedBytes: number;
}

/** A leaf and the child indexes that lead to it from the root. */
export interface LeafLocation {
  readonly leaf: Page | Node;
  readonly path: readonly number[];
  /** The leaf's exclusive upper bound; undefined for the last leaf. */
  readonly upper: Uint8Array | undefined;
}

/** The part of Tree that pruning needs. */
interface PrunedTree {
  readonly store: { readonly pageBytes: number };
  locate(key: Uint8Array): LeafLocation | undefined;
  leafNodeAt(path: readonly number[], copy?: Page): Node;
  unlinkLeaf(path: readonly number[], leaf: Page): void;
}

/**
 * Deletes the pairs in [from, to) that the filter does not keep, calling `removed` before each
 * deletion.
 * @param memory holds large modified leaves until the next commit
 */
export function pruneTree(
  tree: PrunedTree,
  from: Uint8Array,
  to: Uint8Array,
  filter: PruneFilter,
  memory: Slab,
  removed: (leaf: Page | Node, index: number) => void,
): Pruned {
  let changedBytes = 0;
  for (let at: Uint8Array | undefined = from; at !== undefined;) {
    if (filter.skip !== undefined) at = filter.skip(at);
    if (at === undefined || compareBytes(at, to) >= 0) break;
    const place = tree.locate(at);
    if (place === undefined) break;
    const { leaf, path } = place;
    const end = leaf.lowerBound(to);
    const gone: number[] = [];
    let index = leaf.lowerBound(at);
    for (; index < end && !filter.isDone(); index++) {
      if (keepsPair(filter, leaf, index)) continue;
      removed(leaf, index);
      gone.push(index);
    }
    const next = index < end ? Uint8Array.from(leaf.key(index)) : undefined;
    const isLast = end < leaf.count;
    if (gone.length === leaf.count && !(leaf instanceof Node)) tree.unlinkLeaf(path, leaf);
    else if (gone.length > 0) {
      const page = leaf instanceof Node ? undefined : leaf;
      changedBytes += page?.bytes.length ?? 0;
      const isLarge = page !== undefined && page.bytes.length > tree.store.pageBytes;
      const copy = isLarge ? page.copy(memory.copy(page.bytes)) : undefined;
      tree.leafNodeAt(path, copy).removeAll(gone);
    }
    if (next !== undefined) return { next, changedBytes };
    at = isLast ? undefined : place.upper;
  }
  return { next: undefined, changedBytes };
}

/** Avoids creating views in the common case, where the leaf is a Page. */
function keepsPair(filter: PruneFilter, leaf: Page | Node, index: number): boolean {
  if (leaf instanceof Node) {
    const key = leaf.key(index);
    const pair = concatBytes([key, leaf.value(index)]);
    return filter.keeps(pair, 0, key.length, pair.length);
  }
  const start = leaf.keyStart(index);
  const valueStart = start + leaf.keyBytes(index);
  return filter.keeps(leaf.bytes, start, valueStart, valueStart + leaf.valueBytes(index));
}
