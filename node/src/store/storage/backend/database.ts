// The database file: meta pages, the root tree and commits. Commits are copy-on-write: changed
// pages are written to free locations and synced, then the older meta page is overwritten and
// synced. A crash in between leaves the previous commit intact.
import {
  EMPTY_BYTES,
  MemoryPool,
  Slab,
  assert,
  bytesFromLatin1,
  latin1FromBytes,
  type Clock,
  type Disk,
  type DiskFile,
} from '../../../foundation/base/index.ts';
import { encodeBucket, openBucket } from './bucket-header.ts';
import { NO_PAGE, checksumOf } from './checksum.ts';
import type { BackendCorruptError } from './errors.ts';
import { FREELIST_PAGE, LEAF_PAGE, writePageHeader } from './format.ts';
import { FreePages, type PageSet, type Pin, readFreelist } from './free-pages.ts';
import type { Node } from './node.ts';
import type { Page } from './page.ts';
import { type Meta, encodeMeta } from './meta.ts';
import { PageStore } from './page-store.ts';
import { type PruneFilter, type Pruned, pruneTree } from './prune.ts';
import { readMeta } from './read-meta.ts';
import { scanFreePages } from './scan.ts';
import { Spill } from './spill.ts';
import { Tree } from './tree.ts';
import { writeCommit, writePages } from './write-commit.ts';

export interface DatabaseOptions {
  readonly cacheBytes: number;
  readonly clock: Clock;
  readonly warn?: (message: string, fields: Record<string, unknown>) => void;
  /** Called for each damaged page that is found after opening. */
  readonly onDamage?: ((error: BackendCorruptError) => void) | undefined;
  /** Returns the commit's free pages if they are known without a scan. */
  readonly knownFreePages?:
    ((store: PageStore, meta: Meta) => Promise<PageSet | undefined>) | undefined;
}

/** The keys of this bucket are revisions, so they always ascend. */
const SEQUENTIAL_BUCKET = 'key';

/**
 * Values of at least this size use pooled memory. For smaller ones, pooling costs more than it
 * saves.
 */
const REUSED_BYTES = 1024;
/** Fits the largest value that etcd accepts by default. */
const PIECE_BYTES = 2 * 1024 * 1024;
/** Pages that are serialized ahead of their commit are written once there are this many bytes. */
const AHEAD_BYTES = 4 * 1024 * 1024;

export class Database {
  readonly file: DiskFile;
  readonly store: PageStore;
  readonly pages: FreePages;
  /** The latest serialized commit, which may not be durable yet. */
  meta: Meta;
  private readonly trees = new Map<string, Tree>();
  private readonly rootTree: Tree;
  /**
   * Pooled memory for batch values until they are serialized, and for overflow pages until they are
   * written.
   */
  private readonly valueMemory: Slab;
  private readonly pageMemory: Slab;
  private readonly pool: MemoryPool;
  private readonly slab = new Slab();
  private freelistPages: number;
  /** A bucket was created or modified since the last commit. */
  isDirty = false;
  private isCommitting = false;
  /** Part of the open batch is serialized already. */
  private isAhead = false;
  private isClosing = false;

  private constructor(
    store: PageStore,
    pages: FreePages,
    meta: Meta,
    freelistPages: number,
    clock: Clock,
  ) {
    this.pool = new MemoryPool(clock, PIECE_BYTES);
    this.valueMemory = new Slab(this.pool);
    this.pageMemory = new Slab(this.pool);
    this.file = store.file;
    this.store = store;
    this.pages = pages;
    this.meta = meta;
    this.freelistPages = freelistPages;
    this.rootTree = new Tree(store, meta.root, undefined, true);
    store.isFree = (id) => pages.free.has(id);
  }

  /**
   * Opens an existing file.
   * @throws BackendCorruptError if both meta pages, the free list or the root are corrupt, or the
   * file is truncated
   */
  static async open(
    disk: Disk,
    path: string,
    mode: 'read' | 'readWrite',
    options: DatabaseOptions,
  ): Promise<Database> {
    const file = await disk.open(path, mode);
    try {
      const meta = readMeta(file, options.warn);
      const store = new PageStore(file, meta.pageBytes, meta.highWater, options.cacheBytes);
      const known = await options.knownFreePages?.(store, meta);
      const list =
        meta.freelistId === undefined
          ? { free: known ?? (await scanFreePages(store, meta, options.clock)), pages: 0 }
          : readFreelist(store, meta.freelistId);
      const pages = new FreePages(list.free, meta.highWater);
      const database = new Database(store, pages, meta, list.pages, options.clock);
      database.rootTree.rootPage();
      store.onDamage = options.onDamage;
      return database;
    } catch (error) {
      await file.close();
      throw error;
    }
  }

  /**
   * Creates an empty database, truncating any existing file. The content is synced, but the
   * directory is not.
   */
  static async create(disk: Disk, path: string, pageBytes: number): Promise<void> {
    const file = await disk.open(path, 'create');
    try {
      if (file.size() > 0) await file.truncate(0);
      const bytes = new Uint8Array(pageBytes * 4);
      const root = bytes.subarray(3 * pageBytes);
      writePageHeader(root, 3, LEAF_PAGE, 0, 0);
      const meta: Meta = {
        pageBytes,
        flags: 0,
        root: { id: 3, checksum: checksumOf(root) },
        rootSequence: 0,
        freelistId: 2,
        highWater: 4,
        txid: 0,
      };
      bytes.set(encodeMeta(meta, 0), 0);
      bytes.set(encodeMeta({ ...meta, txid: 1 }, 1), pageBytes);
      writePageHeader(bytes.subarray(2 * pageBytes), 2, FREELIST_PAGE, 0, 0);
      await file.writeAt(bytes, 0);
      await file.datasync();
    } finally {
      await file.close();
    }
  }

  /**
   * Makes the other meta page refer to the latest commit too, so that damage to one of them cannot
   * expose the commit before it. Must not be called during a commit.
   */
  async forgetPreviousCommit(): Promise<void> {
    const meta = { ...this.meta, txid: this.meta.txid - 1 };
    const id = meta.txid % 2;
    await this.file.writeAt(encodeMeta(meta, id), id * meta.pageBytes);
    await this.file.datasync();
  }

  /**
   * Makes the state read at open durable. It may exist only in the page cache if the previous
   * process was killed before its sync, or if a sync failed and the kernel marked the pages clean.
   * Without this, a commit could reuse pages that the last durable commit still needs.
   */
  async confirm(): Promise<void> {
    const id = this.meta.txid % 2;
    await this.file.writeAt(encodeMeta(this.meta, id), id * this.meta.pageBytes);
    await this.file.datasync();
  }

  get sizeBytes(): number {
    return this.meta.highWater * this.meta.pageBytes;
  }

  get sizeInUseBytes(): number {
    return this.sizeBytes - this.pages.free.count * this.meta.pageBytes;
  }

  /** Returns undefined if the bucket does not exist. */
  tree(name: string): Tree | undefined {
    const open = this.trees.get(name);
    if (open !== undefined) return open;
    const header = this.rootTree.get(bytesFromLatin1(name));
    if (header === undefined) return undefined;
    const tree = openBucket(this.store, name, header);
    this.trees.set(name, tree);
    return tree;
  }

  /** Creates the bucket if it does not exist. */
  treeForWrite(name: string): Tree {
    this.isDirty = true;
    const existing = this.tree(name);
    if (existing !== undefined) return existing;
    const tree = new Tree(this.store, NO_PAGE, undefined, false);
    tree.rootNode();
    this.trees.set(name, tree);
    return tree;
  }

  put(name: string, key: Uint8Array, value: Uint8Array): void {
    this.treeForWrite(name).put(this.slab.copy(key), this.slab.copy(value));
  }

  /**
   * Like `put`, for a key greater than all others. Views of the value are valid only until the next
   * commit.
   */
  append(name: string, key: Uint8Array, value: Uint8Array): void {
    // Pooled memory would stay taken until the commit, although the value is written before it.
    const memory = value.length < REUSED_BYTES || this.isAhead ? this.slab : this.valueMemory;
    this.treeForWrite(name).append(this.slab.copy(key), memory.copy(value));
  }

  delete(name: string, key: Uint8Array): void {
    const tree = this.tree(name);
    if (tree === undefined) return;
    tree.delete(key);
    if (tree.root !== undefined) this.isDirty = true;
  }

  /** See pruneTree. */
  prune(
    name: string,
    range: { readonly from: Uint8Array; readonly to: Uint8Array },
    filter: PruneFilter,
    removed: (leaf: Page | Node, index: number) => void,
  ): Pruned {
    const tree = this.tree(name);
    if (tree === undefined) return { next: undefined, changedBytes: 0 };
    const pruned = pruneTree(tree, range.from, range.to, filter, this.valueMemory, removed);
    if (tree.root !== undefined) this.isDirty = true;
    return pruned;
  }

  /** Sorted bucket names, including uncommitted buckets. */
  bucketNames(): string[] {
    const names = new Set<string>(this.trees.keys());
    this.rootTree.forEach(EMPTY_BYTES, undefined, (name) => {
      names.add(latin1FromBytes(name));
    });
    return [...names].sort();
  }

  /**
   * Synchronously serializes the open batch, then writes it. A new batch may be filled meanwhile,
   * but the next commit must wait until this one resolves. After a rejection, nothing more may be
   * committed.
   * @param serialized starts a write that must end before the commit takes effect
   */
  commit(serialized?: () => Promise<void> | undefined): Promise<void> {
    if (!this.isDirty) return Promise.resolve();
    assert(!this.isCommitting, 'one commit is written at a time');
    this.isDirty = false;
    this.serialize();
    return this.finishCommit(serialized?.());
  }

  private async finishCommit(alongside: Promise<void> | undefined): Promise<void> {
    this.isCommitting = true;
    try {
      await writeCommit(this.file, this.meta, this.store.dirtyPages(), alongside);
    } finally {
      this.isCommitting = false;
    }
    this.store.written();
    this.pageMemory.reset();
    this.pages.commitDurable();
  }

  /**
   * Serializes the full pages appended to the sequential bucket ahead of the next commit. Must not
   * be called during a commit. Returns whether it is time for `writeAhead`.
   */
  serializeAhead(): boolean {
    assert(!this.isCommitting, 'pages are serialized only between commits');
    const tree = this.trees.get(SEQUENTIAL_BUCKET);
    if (tree !== undefined) new Spill(this.store, this.pages, this.pageMemory).tail(tree);
    this.isAhead = true;
    return this.store.dirtyBytes >= AHEAD_BYTES;
  }

  /**
   * Writes those pages and frees their memory. No commit refers to them yet, so a crash leaves them
   * free. The next commit syncs them, and must wait until this resolves.
   */
  async writeAhead(): Promise<void> {
    const { highWater } = this.pages;
    await writePages(this.file, { ...this.meta, highWater }, this.store.dirtyPages());
    this.store.highWater = highWater;
    this.store.written();
    this.pageMemory.reset();
  }

  private serialize(): void {
    const spill = new Spill(this.store, this.pages, this.pageMemory);
    for (const [name, tree] of this.trees) {
      if (tree.root === undefined) continue;
      spill.bucket(tree);
      assert(tree.root === undefined, 'a serialized bucket has no changes left');
      this.rootTree.put(bytesFromLatin1(name), encodeBucket(tree));
    }
    if (this.rootTree.root !== undefined) spill.tree(this.rootTree);
    // The stored free list is now out of date, and no new one is written; see scan.ts.
    if (this.meta.freelistId !== undefined)
      this.pages.release(this.meta.freelistId, this.freelistPages);
    this.freelistPages = 0;
    this.isAhead = false;
    this.valueMemory.reset();
    this.slab.reset();
    assert(this.pages.highWater >= this.meta.highWater, 'a file never loses pages');
    this.store.highWater = this.pages.highWater;
    this.meta = {
      ...this.meta,
      root: this.rootTree.rootRef,
      freelistId: undefined,
      highWater: this.pages.highWater,
      txid: this.meta.txid + 1,
    };
  }

  isFreelistPage(id: number): boolean {
    const first = this.meta.freelistId;
    return first !== undefined && id >= first && id < first + this.freelistPages;
  }

  /** Releases a snapshot's pages. */
  unpin(pin: Pin): void {
    this.pages.unpin(pin);
    // There have been no writes since `close`, so a failure loses nothing.
    if (this.isClosing) this.close().catch(() => undefined);
  }

  /** Closes the file, or defers that until the last snapshot is closed. */
  async close(): Promise<void> {
    this.isClosing = true;
    this.pool.close();
    if (this.pages.pinCount === 0) await this.file.close();
  }
}
