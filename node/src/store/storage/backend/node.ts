// A mutable, decoded page in the open batch. It may outgrow a page; the commit splits it.
import { assert, copyBytes, present } from '../../../foundation/base/index.ts';
import { CHECKSUM_BYTES, MARKER_BYTES, NO_CHECKSUM } from './checksum.ts';
import {
  BRANCH_PAGE,
  ELEMENT_BYTES,
  LEAF_PAGE,
  PAGE_HEADER_BYTES,
  compareAt,
  lowerBound,
  writePageHeader,
  writeU32,
  writeU64,
} from './format.ts';
import type { Page } from './page.ts';

const MIN_KEYS_PER_PAGE = 2;
/** For short arrays a loop is faster than `set`. */
const SHORT_COPY = 24;

/** The pages that a node was split into, with their first keys. */
export interface Pieces {
  readonly keys: Uint8Array[];
  readonly ids: number[];
  readonly checksums: number[];
}

export class Node {
  isLeaf: boolean;
  /** The page it was read from; 0 for a new node. */
  readonly id: number;
  /** The number of pages to free when it is rewritten. */
  readonly pages: number;
  keys: Uint8Array[] = [];
  /** Leaves only. */
  values: Uint8Array[] = [];
  /** Branches only: each child's page ID and checksum, and its node if the batch modified it. */
  childIds: number[] = [];
  childChecksums: number[] = [];
  children: (Node | undefined)[] = [];
  /** See Page.upper. */
  upper: Uint8Array | undefined;
  /** An element was removed in this batch. */
  shrunk = false;

  constructor(isLeaf: boolean, id = 0, pages = 0) {
    this.isLeaf = isLeaf;
    this.id = id;
    this.pages = pages;
  }

  static fromPage(page: Page, pages: number): Node {
    const node = new Node(page.isLeaf, page.id, pages);
    node.upper = page.upper;
    for (let i = 0; i < page.count; i++) {
      node.keys.push(page.key(i));
      if (page.isLeaf) node.values.push(page.value(i));
      else {
        node.childIds.push(page.childId(i));
        node.childChecksums.push(page.childChecksum(i));
        node.children.push(undefined);
      }
    }
    return node;
  }

  get count(): number {
    return this.keys.length;
  }

  key(index: number): Uint8Array {
    return present(this.keys[index], 'the index is that of a key in the node');
  }

  value(index: number): Uint8Array {
    return present(this.values[index], 'a leaf has a value for each key');
  }

  childId(index: number): number {
    return present(this.childIds[index], 'a branch has a child for each key');
  }

  childChecksum(index: number): number {
    return present(this.childChecksums[index], 'a branch has a checksum for each child');
  }

  /** Replaces all children of a branch by pages. */
  pointTo({ keys, ids, checksums }: Pieces): void {
    this.keys = keys;
    this.childIds = ids;
    this.childChecksums = checksums;
    this.children = ids.map(() => undefined);
  }

  childIndex(key: Uint8Array): number {
    const index = lowerBound(this.keys, key);
    const found = this.keys[index];
    if (found !== undefined && compareAt(found, 0, found.length, key) === 0) return index;
    return index === 0 ? 0 : index - 1;
  }

  /** Index of the first key that is greater than or equal to `key`. */
  lowerBound(key: Uint8Array): number {
    return lowerBound(this.keys, key);
  }

  /** Index of `key` in a leaf, or -1. */
  find(key: Uint8Array): number {
    const index = lowerBound(this.keys, key);
    const found = this.keys[index];
    return found !== undefined && compareAt(found, 0, found.length, key) === 0 ? index : -1;
  }

  put(key: Uint8Array, value: Uint8Array): void {
    const index = lowerBound(this.keys, key);
    const found = this.keys[index];
    if (found !== undefined && compareAt(found, 0, found.length, key) === 0) {
      this.values[index] = value;
    } else if (index === this.keys.length) {
      this.keys.push(key);
      this.values.push(value);
    } else {
      this.keys.splice(index, 0, key);
      this.values.splice(index, 0, value);
    }
  }

  /** Appends a child that has no page yet. `key` must be greater than all keys below the branch. */
  addChild(key: Uint8Array, child: Node): void {
    this.keys.push(key);
    this.childIds.push(0);
    this.childChecksums.push(NO_CHECKSUM);
    this.children.push(child);
  }

  /** Moves the first `count` elements out of the last child, after they were written to `pages`. */
  splitLast(count: number, pages: Pieces): void {
    const at = this.count - 1;
    const last = present(this.children[at], 'the child that is split was modified');
    last.keys = last.keys.slice(count);
    last.values = last.values.slice(count);
    const lastId = this.childId(at);
    // Copy the keys, because a view would retain its whole slab until the commit.
    for (const [i, key] of [...pages.keys, last.key(0)].entries()) {
      this.keys[at + i] = copyBytes(key);
      this.childIds[at + i] = pages.ids[i] ?? lastId;
      this.childChecksums[at + i] = pages.checksums[i] ?? NO_CHECKSUM;
      this.children[at + i] = i < pages.ids.length ? undefined : last;
    }
  }

  removeAt(index: number): void {
    this.keys.splice(index, 1);
    if (this.isLeaf) this.values.splice(index, 1);
    else {
      this.childIds.splice(index, 1);
      this.childChecksums.splice(index, 1);
      this.children.splice(index, 1);
    }
    this.shrunk = true;
  }

  /** Removes elements from a leaf. `indexes` must be ascending. */
  removeAll(indexes: readonly number[]): void {
    let kept = 0;
    for (let i = 0, next = 0; i < this.count; i++) {
      if (i === indexes[next]) next++;
      else {
        this.keys[kept] = this.key(i);
        this.values[kept++] = this.value(i);
      }
    }
    this.keys.length = this.values.length = kept;
    this.shrunk = true;
  }

  /** A root branch without children becomes an empty leaf. */
  becomeLeaf(): void {
    assert(this.count === 0, 'the branch has no children');
    this.isLeaf = true;
  }

  /** Absorbs the right sibling. */
  merge(right: Node): void {
    assert(this.isLeaf === right.isLeaf, 'merged nodes are on the same level');
    this.upper = right.upper;
    for (let i = 0; i < right.count; i++) {
      this.keys.push(right.key(i));
      if (this.isLeaf) this.values.push(right.value(i));
      else {
        this.childIds.push(right.childId(i));
        this.childChecksums.push(right.childChecksum(i));
        this.children.push(right.children[i]);
      }
    }
  }

  elementBytes(index: number): number {
    const rest = this.isLeaf ? this.values[index]!.length : CHECKSUM_BYTES;
    return ELEMENT_BYTES + this.keys[index]!.length + rest;
  }

  private get emptyBytes(): number {
    return PAGE_HEADER_BYTES + (this.isLeaf ? 0 : MARKER_BYTES);
  }

  /** The serialized size of elements [from, to), with a branch's trailer. */
  sizeOf(from = 0, to = this.count): number {
    let size = this.emptyBytes;
    for (let i = from; i < to; i++) size += this.elementBytes(i);
    return size;
  }

  /**
   * The end index of the piece that starts at element `from`. A piece takes the pages that its
   * first two elements need, and fills them. Unless keys are only appended, the last two pieces
   * share their elements evenly, so that the next insertion does not split one again.
   */
  pieceEnd(from: number, pageBytes: number, isAppended: boolean): number {
    const { count } = this;
    const least = from + MIN_KEYS_PER_PAGE;
    if (least >= count) return count;
    let end = this.reach(from, Math.ceil(this.sizeOf(from, least) / pageBytes) * pageBytes);
    if (!isAppended && end < count && this.reach(end, pageBytes) === count)
      end = Math.max(least, Math.min(end, this.reach(from, this.sizeOf(from) / 2) + 1));
    if (this.isLeaf || end !== count - 1) return end;
    // bbolt cannot modify a branch with a single child.
    return end > least ? end - 1 : count;
  }

  /** The end index of the elements that fit in `limitBytes`, starting at `from`. */
  private reach(from: number, limitBytes: number): number {
    let spareBytes = limitBytes - this.emptyBytes;
    let end = from;
    while (end < this.count && (spareBytes -= this.elementBytes(end)) >= 0) end++;
    return end;
  }

  /**
   * Serializes elements [from, to) as page `id`. `bytes` must span the page and its overflow, and
   * be zero after the content.
   */
  write(
    bytes: Uint8Array,
    id: number,
    from: number,
    to: number,
    overflow: number,
    leafFlags: number,
  ): void {
    assert(to - from < 0xffff, 'the element count fits in the page header');
    writePageHeader(bytes, id, this.isLeaf ? LEAF_PAGE : BRANCH_PAGE, to - from, overflow);
    let element = PAGE_HEADER_BYTES;
    let data = PAGE_HEADER_BYTES + (to - from) * ELEMENT_BYTES;
    for (let i = from; i < to; i++, element += ELEMENT_BYTES) {
      const key = this.keys[i]!;
      const pos = data - element;
      copyInto(bytes, data, key);
      data += key.length;
      if (this.isLeaf) {
        const value = this.values[i]!;
        writeU32(bytes, element, leafFlags);
        writeU32(bytes, element + 4, pos);
        writeU32(bytes, element + 8, key.length);
        writeU32(bytes, element + 12, value.length);
        copyInto(bytes, data, value);
        data += value.length;
      } else {
        writeU32(bytes, element, pos);
        writeU32(bytes, element + 4, key.length);
        writeU64(bytes, element + 8, this.childIds[i]!);
      }
    }
  }
}

function copyInto(target: Uint8Array, at: number, source: Uint8Array): void {
  if (source.length > SHORT_COPY) target.set(source, at);
  else for (let i = 0; i < source.length; i++) target[at + i] = source[i]!;
}
