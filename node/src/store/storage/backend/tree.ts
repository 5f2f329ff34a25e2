// A B+tree: a bucket, or the root tree that holds the buckets. Reads access pages in place. A write
// decodes the pages on its path into nodes, which the commit serializes again.
import { assert, concatBytes, copyBytes, present } from '../../../foundation/base/index.ts';
import type { PageRef } from './checksum.ts';
import { BUCKET_ELEMENT, MAX_KEY_BYTES, compareAt } from './format.ts';
import { Node } from './node.ts';
import type { Page } from './page.ts';
import type { Branch, PageStore, PageUse } from './page-store.ts';
import type { LeafLocation } from './prune.ts';

export type Visit = (key: Uint8Array, value: Uint8Array) => boolean | void;

/**
 * The key is [start, valueStart) and the value [valueStart, end) of `bytes`. Return false to stop.
 * `crc` is the CRC-32C of all `bytes`, if it is known. `isLast` is false if the next pair follows
 * directly in the same bytes.
 */
export type VisitInPlace = (
  bytes: Uint8Array,
  start: number,
  valueStart: number,
  end: number,
  crc?: number,
  isLast?: boolean,
) => boolean;

/** Visits a leaf's pairs from index `first` on. Returning false stops the walk. */
type VisitLeaf = (leaf: Page | Node, first: number) => boolean;

/** A leaf's parent page, if any, with the leaf's index in it and its depth. */
export interface LeafParent {
  branch: Page | undefined;
  index: number;
  depth: number;
}

/**
 * An append after a leaf of this many pages starts a new leaf. Otherwise each commit would read and
 * rewrite the large values of the previous one, to save at most one page.
 */
const LARGE_LEAF_PAGES = 16;

export class Tree {
  readonly store: PageStore;
  /** True for the root tree. */
  readonly holdsBuckets: boolean;
  /** NO_PAGE for a new or inline tree. */
  rootRef: PageRef;
  /** The only page of an inline bucket. */
  inline: Page | undefined;
  /** Set once the open batch has modified the tree. */
  root: Node | undefined;
  /** The open batch adds keys in ascending order, so its pages need no space for insertions. */
  isAppended = false;
  /** Pages unlinked by the open batch, which its commit frees. */
  readonly unlinked: { readonly id: number; readonly pages: number }[] = [];
  /** The total size of the pages that have been opened for changes. */
  openedBytes = 0;
  private tail: Node | undefined;
  /** The large leaf that was written last. */
  private largeLeaf: { readonly id: number; readonly lastKey: Uint8Array } | undefined;
  private visits = 0;
  /** The depth of every leaf; 0 until known. */
  private leafDepth = 0;
  /** Outlasts a commit, which rarely changes the depth. */
  likelyLeafDepth = 0;

  /** bbolt's bucket sequence number. Preserved, but unused. */
  readonly sequence: number;

  constructor(
    store: PageStore,
    rootRef: PageRef,
    inline: Page | undefined,
    holdsBuckets: boolean,
    sequence = 0,
  ) {
    this.store = store;
    this.rootRef = rootRef;
    this.inline = inline;
    this.holdsBuckets = holdsBuckets;
    this.sequence = sequence;
  }

  get leafFlags(): number {
    return this.holdsBuckets ? BUCKET_ELEMENT : 0;
  }

  /** Returns a view into a page or into the open batch. */
  get(key: Uint8Array): Uint8Array | undefined {
    const leaf = this.leafWith(key);
    if (leaf === undefined) return undefined;
    if (leaf instanceof Node) return leaf.values[leaf.find(key)];
    const index = leaf.search(key);
    return index >= 0 ? leaf.value(index) : undefined;
  }

  /**
   * The leaf that may contain the key; undefined for an empty tree. An uncached page is valid only
   * until the next read.
   * @param above receives the leaf's parent
   */
  leafWith(key: Uint8Array, use: PageUse = 'keep', above?: LeafParent): Page | Node | undefined {
    let depth = 0;
    let page: Page | undefined;
    for (let node = this.root; node !== undefined; depth++) {
      if (node.isLeaf) return node;
      const index = node.childIndex(key);
      const child: Node | undefined = node.children[index];
      if (child === undefined) page = this.child(node, index, depth + 1, use);
      node = child;
    }
    page ??= this.rootPage();
    if (page === undefined) return undefined;
    while (!page.isLeaf) {
      const index = page.childIndex(key);
      depth++;
      if (above !== undefined) {
        above.branch = page;
        above.index = index;
        above.depth = depth;
      }
      page = this.child(page, index, depth, use);
    }
    return page;
  }

  /**
   * Like leafWith, but starts from the parent recorded in `above`. There must be no write in
   * between.
   */
  leafNear(key: Uint8Array, use: PageUse, above: LeafParent): Page | Node | undefined {
    const { branch } = above;
    if (branch === undefined) return this.leafWith(key, use, above);
    const next = above.index + 1;
    const isNext =
      next + 1 < branch.count &&
      branch.compareKey(next, key) <= 0 &&
      branch.compareKey(next + 1, key) > 0;
    if (!isNext && !branch.covers(key)) {
      above.branch = undefined;
      return this.leafWith(key, use, above);
    }
    above.index = isNext ? next : branch.childIndex(key);
    return this.child(branch, above.index, above.depth, use);
  }

  /** Retains both arrays, which must not be modified before the next commit. */
  put(key: Uint8Array, value: Uint8Array): void {
    assert(key.length > 0 && key.length <= MAX_KEY_BYTES, 'a key has 1 to 32768 bytes');
    this.leafFor(key).put(key, value);
  }

  /** Like put, but skips the search if `key` is greater than all others. */
  append(key: Uint8Array, value: Uint8Array): void {
    this.isAppended = true;
    assert(this.visits === 0, 'a visitor must not change the tree');
    assert(key.length > 0 && key.length <= MAX_KEY_BYTES, 'a key has 1 to 32768 bytes');
    const tail = (this.tail ??= this.lastLeaf(key));
    const last = tail.keys[tail.count - 1];
    const isLast =
      last === undefined ? tail === this.root : compareAt(last, 0, last.length, key) < 0;
    if (!isLast) {
      this.put(key, value);
      return;
    }
    tail.keys.push(key);
    tail.values.push(value);
  }

  /** Call for each page of the tree that is serialized, because page IDs are reused. */
  wrotePage(id: number, pages: number, lastLeafKey: Uint8Array | undefined): void {
    if (lastLeafKey !== undefined && pages >= LARGE_LEAF_PAGES)
      this.largeLeaf = { id, lastKey: copyBytes(lastLeafKey) };
    else if (id === this.largeLeaf?.id) this.largeLeaf = undefined;
  }

  delete(key: Uint8Array): void {
    if (this.get(key) === undefined) return;
    const leaf = this.leafFor(key);
    leaf.removeAt(leaf.find(key));
  }

  /**
   * Visits [from, to) in ascending order until the visitor returns false. With `once`, views are
   * valid only during the visit.
   */
  forEach(from: Uint8Array, to: Uint8Array | undefined, visit: Visit, use: PageUse = 'keep'): void {
    this.forEachLeaf(from, use, (leaf, first) => {
      const end = to === undefined ? leaf.count : leaf.lowerBound(to);
      for (let i = first; i < end; i++) {
        if (visit(leaf.key(i), leaf.value(i)) === false) return false;
      }
      return end === leaf.count;
    });
  }

  /**
   * Visits all pairs from `from` on without creating views. For scans of many small pairs.
   */
  forEachInPlace(from: Uint8Array, visit: VisitInPlace, use: PageUse = 'once'): void {
    this.forEachLeaf(from, use, (leaf, first) => visitInPlace(leaf, first, visit));
  }

  /** Drops the modified nodes after a commit has serialized them. */
  committed(rootRef: PageRef, inline: Page | undefined): void {
    this.rootRef = rootRef;
    this.inline = inline;
    this.root = undefined;
    this.tail = undefined;
    this.leafDepth = 0;
    this.isAppended = false;
    this.unlinked.length = 0;
  }

  /**
   * Locates the leaf for a key; undefined for an empty tree. A Page is valid only until the next
   * read.
   */
  locate(key: Uint8Array): LeafLocation | undefined {
    const path: number[] = [];
    let upper: Uint8Array | undefined;
    let at: Node | Page | undefined = this.root ?? this.rootPage();
    while (at !== undefined && !at.isLeaf) {
      const index: number = at.childIndex(key);
      path.push(index);
      if (index + 1 < at.count) upper = at.key(index + 1);
      const child: Node | undefined = at instanceof Node ? at.children[index] : undefined;
      at = child ?? this.child(at, index, path.length, 'once');
    }
    return at && { leaf: at, path, upper };
  }

  /**
   * The leaf at the end of the path, as a mutable node.
   * @param copy the leaf's page, valid until the next commit. It keeps the page out of the cache.
   */
  leafNodeAt(path: readonly number[], copy?: Page): Node {
    const index = path.at(-1);
    if (copy === undefined || index === undefined) return this.nodeAt(path);
    const parent = this.nodeAt(path.slice(0, -1));
    return (parent.children[index] = this.nodeOf(copy));
  }

  private nodeAt(path: readonly number[]): Node {
    return present(this.nodesAt(path).at(-1), 'a path starts at the root');
  }

  /** Unlinks an unmodified leaf, along with any branches that become empty. */
  unlinkLeaf(path: readonly number[], leaf: Page): void {
    assert(this.visits === 0, 'a visitor must not change the tree');
    if (path.length === 0) {
      this.rootNode().removeAll(Array.from({ length: leaf.count }, (_, index) => index));
      return;
    }
    this.unlinked.push({ id: leaf.id, pages: leaf.bytes.length / this.store.pageBytes });
    const branches = this.nodesAt(path.slice(0, -1));
    for (let depth = path.length - 1; depth >= 0; depth--) {
      const branch = present(branches[depth], 'a path has a branch on each level');
      branch.removeAt(present(path[depth], 'a path has an index on each level'));
      if (branch.count > 0) return;
      if (depth === 0) branch.becomeLeaf();
      else if (branch.id !== 0) this.unlinked.push({ id: branch.id, pages: branch.pages });
    }
  }

  /** The nodes along a path, starting with the root. */
  private nodesAt(path: readonly number[]): Node[] {
    let node = this.rootNode();
    const nodes = [node];
    for (const index of path) {
      node = this.childNode(node, index, nodes.length);
      nodes.push(node);
    }
    return nodes;
  }

  /** The root as a mutable node. */
  rootNode(): Node {
    return (this.root ??= this.nodeOf(this.rootPage()));
  }

  childNode(parent: Node, index: number, depth: number): Node {
    const existing = parent.children[index];
    if (existing !== undefined) return existing;
    const node = this.nodeOf(this.child(parent, index, depth));
    parent.children[index] = node;
    return node;
  }

  rootPage(): Page | undefined {
    if (this.rootRef.id === 0) return this.inline;
    return this.store.root(this.rootRef, this.holdsBuckets);
  }

  child(parent: Branch, index: number, depth: number, use: PageUse = 'keep'): Page {
    const page = this.store.child(parent, index, this.holdsBuckets, depth, use);
    if (page.isLeaf && depth !== this.leafDepth) {
      if (this.leafDepth !== 0)
        throw this.store.corrupt(page.id, 8, 'the leaves of the tree are at different depths');
      this.leafDepth = this.likelyLeafDepth = depth;
    }
    return page;
  }

  private nodeOf(page: Page | undefined): Node {
    if (page === undefined) return new Node(true);
    this.openedBytes += page.bytes.length;
    return Node.fromPage(page, page.id === 0 ? 0 : page.bytes.length / this.store.pageBytes);
  }

  private leafFor(key: Uint8Array): Node {
    assert(this.visits === 0, 'a visitor must not change the tree');
    let node = this.rootNode();
    for (let depth = 1; !node.isLeaf; depth++)
      node = this.childNode(node, node.childIndex(key), depth);
    return node;
  }

  /** The parent of the last leaf, if the open batch has modified that leaf. */
  get lastBranch(): Node | undefined {
    let branch: Node | undefined;
    let node = this.root;
    while (node !== undefined && !node.isLeaf) {
      branch = node;
      node = node.children[node.count - 1];
    }
    return node === undefined ? undefined : branch;
  }

  /** Adds an empty leaf for `key` if the last one is large. */
  private lastLeaf(key: Uint8Array): Node {
    let node = this.rootNode();
    for (let depth = 1; !node.isLeaf; depth++) {
      if (this.endsInLargeLeaf(node, key)) node.addChild(key, new Node(true));
      node = this.childNode(node, node.count - 1, depth);
    }
    return node;
  }

  /** Whether the branch's last child is a large, unmodified leaf whose keys all precede `key`. */
  private endsInLargeLeaf(branch: Node, key: Uint8Array): boolean {
    const { largeLeaf } = this;
    const index = branch.count - 1;
    if (branch.children[index] !== undefined || branch.childId(index) !== largeLeaf?.id)
      return false;
    return compareAt(key, 0, key.length, largeLeaf.lastKey) > 0;
  }

  private forEachLeaf(from: Uint8Array, use: PageUse, visit: VisitLeaf): void {
    this.visits++;
    try {
      const root = this.root ?? this.rootPage();
      if (root !== undefined) this.walk(root, from, 0, use, visit);
    } finally {
      this.visits--;
    }
  }

  /** @param from undefined if the whole subtree is visited */
  private walk(
    at: Page | Node,
    from: Uint8Array | undefined,
    depth: number,
    use: PageUse,
    visit: VisitLeaf,
  ): boolean {
    if (at.isLeaf) return visit(at, from === undefined ? 0 : at.lowerBound(from));
    const first = from === undefined ? 0 : at.childIndex(from);
    for (let i = first; i < at.count; i++) {
      const modified = at instanceof Node ? at.children[i] : undefined;
      const child = modified ?? this.child(at, i, depth + 1, use);
      if (!this.walk(child, i === first ? from : undefined, depth + 1, use, visit)) return false;
    }
    return true;
  }
}

export function visitInPlace(leaf: Page | Node, first: number, visit: VisitInPlace): boolean {
  for (let i = first; i < leaf.count; i++) {
    if (leaf instanceof Node) {
      const key = leaf.key(i);
      const pair = concatBytes([key, leaf.value(i)]);
      if (!visit(pair, 0, key.length, pair.length)) return false;
    } else {
      const start = leaf.keyStart(i);
      const valueStart = start + leaf.keyBytes(i);
      const end = valueStart + leaf.valueBytes(i);
      if (!visit(leaf.bytes, start, valueStart, end, leaf.crc, i === leaf.count - 1)) return false;
    }
  }
  return true;
}
