// Finds the pages that a background scan needs next, and reads them without blocking.
import { compareBytes, copyBytes } from '../../../foundation/base/index.ts';
import { Node } from './node.ts';
import type { Page } from './page.ts';
import type { Tree } from './tree.ts';

/** Returns the first key from `key` on that the scan needs, if any. */
export type NextKey = (key: Uint8Array) => Uint8Array | undefined;

/**
 * Returns the key at which the scan should call it again, or undefined if that is never. It is
 * `from` itself if only a branch was read.
 */
export async function prefetch(
  tree: Tree | undefined,
  from: Uint8Array,
  nextKey: NextKey = (key) => key,
): Promise<Uint8Array | undefined> {
  const first = nextKey(from);
  if (tree === undefined || first === undefined) return undefined;
  let at: Node | Page | undefined = tree.root ?? tree.rootPage();
  let upper: Uint8Array | undefined;
  for (let depth = 1; at !== undefined && !at.isLeaf; depth++) {
    const index: number = at.childIndex(first);
    if (depth !== tree.likelyLeafDepth && isOnDisk(tree, at, index)) {
      await tree.store.prefetched.add(at.childId(index));
      return from;
    }
    const child: Node | Page | undefined =
      depth === tree.likelyLeafDepth
        ? undefined
        : (modified(at, index) ?? tree.child(at, index, depth, 'once'));
    if (child === undefined || child.isLeaf)
      return prefetchLeaves(tree, at, { first, upper }, nextKey);
    if (index + 1 < at.count) upper = copyBytes(at.key(index + 1));
    at = child;
  }
  return undefined;
}

async function prefetchLeaves(
  { store }: Tree,
  branch: Node | Page,
  { first, upper }: { first: Uint8Array; upper: Uint8Array | undefined },
  nextKey: NextKey,
): Promise<Uint8Array | undefined> {
  const ids: number[] = [];
  // Copied, because the branch can change during the read.
  const keys: Uint8Array[] = [];
  for (let key: Uint8Array | undefined = first; key !== undefined && isBelow(key, upper);) {
    const index: number = branch.childIndex(key);
    if (modified(branch, index) === undefined && !store.isCached(branch.childId(index))) {
      ids.push(branch.childId(index));
      keys.push(copyBytes(branch.key(index)));
    }
    key = index + 1 < branch.count ? nextKey(branch.key(index + 1)) : undefined;
  }
  return keys[await store.prefetched.replace(ids)] ?? upper;
}

/** An undefined bound is above every key. */
export const isBelow = (key: Uint8Array, bound: Uint8Array | undefined): boolean =>
  bound === undefined || compareBytes(key, bound) < 0;

const modified = (branch: Node | Page, index: number): Node | undefined =>
  branch instanceof Node ? branch.children[index] : undefined;

function isOnDisk({ store }: Tree, branch: Node | Page, index: number): boolean {
  const id = branch.childId(index);
  return modified(branch, index) === undefined && !store.isCached(id) && !store.prefetched.has(id);
}
