// Verifies a database file that another member sends. The checksums of its leaves are computed
// while it arrives, so that afterward only the branches have to be read.
import { NO_CHECKSUM, checksumOf } from './checksum.ts';
import { Database } from './database.ts';
import { LEAF_PAGE, PAGE_HEADER_BYTES, readU16, readU32, readU64 } from './format.ts';
import { decodeMeta } from './meta.ts';
import type { BackendWorld } from './options.ts';
import type { Page } from './page.ts';
import type { PageStore } from './page-store.ts';
import { branchesOf, bucketsOf, leafDepth } from './scan.ts';

const CACHE_BYTES = 4 * 1024 * 1024;
/** Work between yields. A leaf whose checksum is known counts as the size of its pointer. */
const SLICE_BYTES = 1024 * 1024;
const POINTER_BYTES = 64;
/** The page size follows the magic number and the version in the first meta page. */
const PAGE_SIZE_AT = PAGE_HEADER_BYTES + 8;
const MIN_PAGE_BYTES = 256;

/**
 * Reads every page of a file. Unlike checkFile, it accepts flaws that lose no data, such as a
 * leaked page.
 * @throws BackendCorruptError, BackendUnsupportedError
 */
export function verifyFile(world: BackendWorld, path: string): Promise<void> {
  return new ReceivedFile(world).verify(path);
}

export class ReceivedFile {
  /** The size of the complete file according to its meta page, once that has arrived. */
  sizeBytes: number | undefined;
  private readonly world: BackendWorld;
  private pageBytes = 0;
  /** By page ID. A missing or different checksum only means that the leaf must be read. */
  private checksums = new Int32Array(0);

  constructor(world: BackendWorld) {
    this.world = world;
  }

  /** Call with each block of the file, in order. A leaf that spans two blocks is skipped. */
  observe(block: Uint8Array, position: number): void {
    if (position === 0) {
      this.pageBytes = readU32(block, PAGE_SIZE_AT);
      const meta = decodeMeta(block);
      if (typeof meta !== 'string') this.sizeBytes = meta.highWater * meta.pageBytes;
    }
    const { pageBytes } = this;
    if (pageBytes < MIN_PAGE_BYTES || position % pageBytes !== 0) return;
    for (let at = 0; at + pageBytes <= block.length;) {
      const id = (position + at) / pageBytes;
      const end = at + (readU32(block, at + 12) + 1) * pageBytes;
      const isLeaf =
        readU64(block, at) === id && readU16(block, at + 8) === LEAF_PAGE && end <= block.length;
      if (isLeaf) this.record(id, checksumOf(block.subarray(at, end)));
      at = isLeaf ? end : at + pageBytes;
    }
  }

  /** Like verifyFile, but skips the leaves that arrived with the checksum of their pointer. */
  async verify(path: string): Promise<void> {
    const { disk, clock } = this.world;
    const database = await Database.open(disk, path, 'read', { cacheBytes: CACHE_BYTES, clock });
    try {
      let sliceBytes = 0;
      for (const bytes of this.checkLeaves(database)) {
        if ((sliceBytes += bytes) < SLICE_BYTES) continue;
        sliceBytes = 0;
        await clock.yieldNow();
      }
    } finally {
      await database.close();
    }
  }

  private record(id: number, checksum: number): void {
    if (id >= this.checksums.length) {
      const larger = new Int32Array(2 * id + 1);
      larger.set(this.checksums);
      this.checksums = larger;
    }
    this.checksums[id] = checksum;
  }

  /** Yields the work done for each leaf, in bytes. */
  private *checkLeaves({ store, meta }: Database): Generator<number> {
    for (const { tree } of bucketsOf(store, meta)) {
      const root = tree.rootPage();
      if (root === undefined) continue;
      const depth = leafDepth(store, root, false);
      for (const { page, isLowest } of branchesOf(store, root, depth, false))
        for (let i = 0; isLowest && i < page.count; i++)
          yield this.checkLeaf(store, page, i, depth);
    }
  }

  private checkLeaf(store: PageStore, branch: Page, index: number, depth: number): number {
    const id = branch.childId(index);
    const checksum = branch.childChecksum(index);
    const isKnown = checksum !== NO_CHECKSUM && this.checksums[id] === checksum;
    if (isKnown && !store.isFree(id)) return POINTER_BYTES;
    const leaf = store.child(branch, index, false, depth, 'once');
    if (!leaf.isLeaf) throw store.corrupt(id, 8, 'the leaves of the tree are at different depths');
    return leaf.bytes.length;
  }
}
