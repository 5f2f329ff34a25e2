// Serializes a modified tree: merges undersized nodes, splits oversized ones and writes them to new
// pages.
import { EMPTY_BYTES, assert, present, type Slab } from '../../../foundation/base/index.ts';
import { NO_PAGE, checksumOf, trailerBytes, writeTrailer } from './checksum.ts';
import type { FreePages } from './free-pages.ts';
import { Node, type Pieces } from './node.ts';
import { Page } from './page.ts';
import type { PageStore } from './page-store.ts';
import type { Tree } from './tree.ts';

/** Pages per allocation. Kept small because one cached page retains the whole allocation. */
const SHARED_PAGES = 4;

const noPieces = (): Pieces => ({ keys: [], ids: [], checksums: [] });

export class Spill {
  private readonly store: PageStore;
  private readonly pages: FreePages;
  private readonly memory: Slab;
  private spare = EMPTY_BYTES;

  /** @param memory backs overflow pages, and is reused once they are written */
  constructor(store: PageStore, pages: FreePages, memory: Slab) {
    this.store = store;
    this.pages = pages;
    this.memory = memory;
  }

  /** Writes the changed tree to new pages and frees the old ones. */
  tree(tree: Tree): void {
    this.toPages(tree, this.rebalance(tree));
  }

  /** Like `tree`, but inlines a small bucket into its parent's leaf (bbolt: Bucket.inlineable). */
  bucket(tree: Tree): void {
    const root = this.rebalance(tree);
    const size = root.isLeaf ? root.sizeOf() : Infinity;
    if (size > this.store.pageBytes / 4) {
      this.toPages(tree, root);
      return;
    }
    const bytes = new Uint8Array(size);
    root.write(bytes, 0, 0, root.count, 0, tree.leafFlags);
    this.free(root);
    tree.committed(NO_PAGE, new Page(0, bytes));
  }

  /** Serializes the full pages at the end of an append-only tree early, to shorten its commit. */
  tail(tree: Tree): void {
    const branch = tree.lastBranch;
    const leaf = branch?.children.at(-1);
    if (branch === undefined || leaf === undefined) return;
    const pieces = noPieces();
    let from = 0;
    for (;;) {
      const to = leaf.pieceEnd(from, this.store.pageBytes, tree.isAppended);
      if (to === leaf.count) break;
      this.piece(tree, leaf, from, to, pieces);
      from = to;
    }
    if (from > 0) branch.splitLast(from, pieces);
  }

  private toPages(tree: Tree, root: Node): void {
    let pieces = this.node(tree, root);
    while (pieces.ids.length > 1) {
      const above = new Node(false);
      above.pointTo(pieces);
      pieces = this.node(tree, above);
    }
    const id = present(pieces.ids[0], 'a written tree has a root page');
    const checksum = present(pieces.checksums[0], 'a written page has a checksum');
    tree.committed({ id, checksum }, undefined);
  }

  /** A zeroed page. Pages share allocations, because allocating costs more than filling one. */
  private onePage(): Uint8Array {
    const length = this.store.pageBytes;
    if (this.spare.length < length) this.spare = new Uint8Array(SHARED_PAGES * length);
    const bytes = this.spare.subarray(0, length);
    this.spare = this.spare.subarray(length);
    return bytes;
  }

  private free(node: { readonly id: number; readonly pages: number }): void {
    if (node.id === 0) return;
    this.pages.release(node.id, node.pages);
    this.store.forget(node.id);
  }

  private node(tree: Tree, node: Node, pieces = noPieces()): Pieces {
    if (!node.isLeaf) this.children(tree, node);
    this.free(node);
    let from = 0;
    do {
      const to = node.pieceEnd(from, this.store.pageBytes, tree.isAppended);
      this.piece(tree, node, from, to, pieces);
      from = to;
    } while (from < node.count);
    return pieces;
  }

  /** Writes elements [from, to) of a node as a page. */
  private piece(tree: Tree, node: Node, from: number, to: number, pieces: Pieces): void {
    const { pageBytes } = this.store;
    const size = node.sizeOf(from, to);
    const contentBytes = node.isLeaf ? size : size - trailerBytes(to - from);
    // Released versions reject a page that holds only the trailer. Only keys of a kilobyte or more
    // can leave no space for it.
    const count = Math.min(Math.ceil(size / pageBytes), Math.floor(contentBytes / pageBytes) + 1);
    assert(contentBytes <= count * pageBytes, 'the elements fit in their pages');
    const id = this.pages.allocate(count);
    // Overflow pages and filled leaves are cached only when they are read. Most never are, and they
    // would fill the cache of every member that receives writes.
    const isCached = count === 1 && !(node.isLeaf && to < node.count);
    const bytes = isCached
      ? this.onePage()
      : this.memory.take(count * pageBytes).fill(0, contentBytes);
    node.write(bytes, id, from, to, count - 1, tree.leafFlags);
    if (!node.isLeaf && size <= bytes.length)
      writeTrailer(bytes, node.childChecksums.slice(from, to));
    if (isCached) this.store.putDirty(new Page(id, bytes));
    else this.store.putDirtyUncached(new Page(id, bytes));
    tree.wrotePage(id, count, node.isLeaf ? node.keys[to - 1] : undefined);
    pieces.keys.push(node.keys[from] ?? EMPTY_BYTES);
    pieces.ids.push(id);
    pieces.checksums.push(checksumOf(bytes));
  }

  /** Writes the modified children and updates the branch's pointers. */
  private children(tree: Tree, node: Node): void {
    const pieces = noPieces();
    for (let i = 0; i < node.count; i++) {
      const child = node.children[i];
      if (child === undefined) {
        pieces.keys.push(node.key(i));
        pieces.ids.push(node.childId(i));
        pieces.checksums.push(node.childChecksum(i));
        continue;
      }
      assert(child.count > 0, 'an empty node is removed before it is written');
      this.node(tree, child, pieces);
    }
    node.pointTo(pieces);
  }

  /** Returns the new root. A branch with a single child is replaced by that child. */
  private rebalance(tree: Tree): Node {
    for (const cut of tree.unlinked) this.free(cut);
    let root = tree.rootNode();
    if (!root.isLeaf) this.rebalanceBelow(tree, root, 1);
    for (let depth = 1; !root.isLeaf && root.count === 1; depth++) {
      const child = tree.childNode(root, 0, depth);
      this.free(root);
      root = tree.root = child;
    }
    if (root.count === 0) root.isLeaf = true;
    return root;
  }

  private rebalanceBelow(tree: Tree, node: Node, depth: number): void {
    for (const child of node.children) {
      if (child !== undefined && !child.isLeaf) this.rebalanceBelow(tree, child, depth + 1);
    }
    for (let i = 0; i < node.count;) {
      const child = node.children[i];
      if (child === undefined || !child.shrunk || !this.isSmall(tree, child)) {
        i++;
      } else if (child.count === 0) {
        this.free(child);
        node.removeAt(i);
      } else if (node.count === 1) {
        // There is no sibling, so the parent must merge first.
        node.shrunk = true;
        i++;
      } else {
        i = this.mergeAt(tree, node, i, depth);
      }
    }
  }

  /**
   * Merges child `i` with its left sibling, or the first child with its right sibling. Returns the
   * index to continue from.
   */
  private mergeAt(tree: Tree, node: Node, i: number, depth: number): number {
    const leftIndex = i === 0 ? 0 : i - 1;
    const left = tree.childNode(node, leftIndex, depth);
    const right = tree.childNode(node, leftIndex + 1, depth);
    if (left.isLeaf !== right.isLeaf)
      throw this.store.corrupt(node.id, 0, 'the children of the page are at different depths');
    const hadOnlyChild = !left.isLeaf && (left.count === 1 || right.count === 1);
    left.merge(right);
    left.shrunk = true;
    this.free(right);
    node.removeAt(leftIndex + 1);
    // A former only child now has siblings to merge with. bbolt panics on an undersized only child.
    if (hadOnlyChild) this.rebalanceBelow(tree, left, depth + 1);
    return leftIndex;
  }

  /**
   * As in bbolt's node.rebalance: less than a quarter full (more while appending), or a branch with
   * too few keys. Unlike there, a leaf with one large value is not small: merging would rewrite its
   * sibling and save nothing.
   */
  private isSmall(tree: Tree, node: Node): boolean {
    const threshold = this.store.pageBytes * (tree.isAppended ? 0.45 : 0.25);
    return node.count <= (node.isLeaf ? 0 : 2) || node.sizeOf() <= threshold;
  }
}
