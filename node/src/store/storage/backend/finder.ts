// Lookups that exploit locality: tries the element after the previous match, then the same leaf. If
// recent keys were far apart, it searches from the root directly.
import { EMPTY_BYTES } from '../../../foundation/base/index.ts';
import type { Finder } from './bucket.ts';
import { Node } from './node.ts';
import type { Page } from './page.ts';
import type { PageUse } from './page-store.ts';
import type { LeafParent, Tree } from './tree.ts';

export class PageFinder implements Finder {
  bytes: Uint8Array = EMPTY_BYTES;
  start = 0;
  length = 0;
  private readonly tree: Tree | undefined;
  private readonly use: PageUse;
  private leaf: Page | undefined = undefined;
  private readonly above: LeafParent = { branch: undefined, index: 0, depth: 0 };
  /** The last two keys were far apart, so the next one probably is too. */
  private isFar = false;
  /** Index of the last match in the leaf. */
  private index = 0;

  constructor(tree: Tree | undefined, use: PageUse = 'keep') {
    this.tree = tree;
    this.use = use;
  }

  find(key: Uint8Array): boolean {
    const { leaf } = this;
    if (leaf !== undefined && !this.isFar) {
      const next = this.index + 1;
      const order = leaf.compareKey(next < leaf.count ? next : this.index, key);
      if (order === 0 && next < leaf.count) {
        this.found(leaf, next);
        return true;
      }
      const isBehind = order < 0 && next >= leaf.count;
      if (!isBehind && this.findIn(leaf, key)) return true;
    }
    return this.findFromRoot(key);
  }

  private findFromRoot(key: Uint8Array): boolean {
    // Reading another page may invalidate this one.
    this.leaf = undefined;
    const { above } = this;
    const { branch } = above;
    if (this.isFar) above.branch = undefined;
    const leaf = this.tree?.leafNear(key, this.use, above);
    this.isFar = branch !== undefined && above.branch !== branch;
    if (leaf instanceof Node) {
      const value = leaf.values[leaf.find(key)];
      if (value === undefined) return false;
      this.bytes = value;
      this.start = 0;
      this.length = value.length;
      return true;
    }
    this.leaf = leaf;
    return leaf !== undefined && this.findIn(leaf, key);
  }

  private findIn(leaf: Page, key: Uint8Array): boolean {
    const index = leaf.search(key);
    if (index < 0) return false;
    this.found(leaf, index);
    return true;
  }

  private found(leaf: Page, index: number): void {
    this.index = index;
    this.bytes = leaf.bytes;
    this.start = leaf.keyStart(index) + leaf.keyBytes(index);
    this.length = leaf.valueBytes(index);
  }
}
