// Streams a commit as a database file (bbolt: Tx.WriteTo). Every page is verified in the buffer
// that is passed on, and free pages are replaced by zeros.
import type { Clock } from '../../../foundation/base/index.ts';
import { FIRST_DATA_PAGE } from './format.ts';
import { PageSet } from './free-pages.ts';
import { encodeMeta, type Meta } from './meta.ts';
import type { PageStore } from './page-store.ts';
import { forEachPointer } from './scan.ts';

export class Copy {
  private readonly store: PageStore;
  private readonly meta: Meta;
  /** The pages in use, without their overflow pages. */
  private readonly used = new PageSet();
  private readonly ofRootTree = new Set<number>();
  private readonly checksums: Int32Array;

  constructor(store: PageStore, meta: Meta) {
    this.store = store;
    this.meta = meta;
    this.checksums = new Int32Array(meta.highWater);
  }

  /**
   * The caller owns the chunks.
   * @throws BackendCorruptError before it yields a damaged page
   */
  async *chunks(clock: Clock, chunkBytes: number): AsyncGenerator<Uint8Array> {
    const { meta } = this;
    await this.findPages(clock);
    yield encodeMeta(meta, 0);
    yield encodeMeta({ ...meta, txid: meta.txid - 1 }, 1);
    const pages = Math.ceil(chunkBytes / meta.pageBytes);
    let id = FIRST_DATA_PAGE;
    let next = this.verified(id, this.chunkEnd(id, pages));
    try {
      while (id < meta.highWater) {
        const bytes = await next;
        id += bytes.length / meta.pageBytes;
        // Prefetch while the consumer handles this chunk.
        next = this.verified(id, this.chunkEnd(id, pages));
        next.catch(() => undefined); // rethrown when it is awaited
        if (bytes.length <= chunkBytes) yield bytes;
        else
          for (let at = 0; at < bytes.length; at += chunkBytes)
            yield bytes.slice(at, at + chunkBytes);
      }
    } finally {
      // The file may be closed after this.
      await next.catch(() => undefined);
    }
  }

  private findPages(clock: Clock): Promise<void> {
    const { store, used } = this;
    return forEachPointer(store, this.meta, clock, (id, checksum, holdsBuckets) => {
      if (used.has(id)) throw store.corrupt(id, 0, `page ${id} is referenced twice`);
      used.add(id);
      this.checksums[id] = checksum;
      if (holdsBuckets) this.ofRootTree.add(id);
    });
  }

  /** Ends a chunk of up to `pages` pages before a page in use, so that no overflow is cut off. */
  private chunkEnd(first: number, pages: number): number {
    const limit = first + pages;
    if (limit >= this.meta.highWater) return this.meta.highWater;
    for (let id = limit; id > first; id--) if (this.used.has(id)) return id;
    return limit;
  }

  /** The pages from `first` to about `end`. They never end within a page's overflow. */
  private async verified(first: number, end: number): Promise<Uint8Array> {
    const { store, meta } = this;
    const { pageBytes } = meta;
    const bytes = await this.read(first, end);
    for (let id = first; id < end;) {
      const rest = bytes.subarray((id - first) * pageBytes);
      const isUsed = this.used.has(id);
      const count = isUsed || id === meta.freelistId ? store.checkHeader(id, rest) + 1 : 1;
      if (id + count > end)
        return id === first
          ? this.verified(id, id + count)
          : bytes.slice(0, bytes.length - rest.length);
      const page = rest.subarray(0, count * pageBytes);
      const ref = { id, checksum: this.checksums[id]! };
      if (isUsed) store.checked(ref, page, this.ofRootTree.has(id));
      else if (id !== meta.freelistId) page.fill(0);
      id += count;
    }
    return bytes;
  }

  private async read(first: number, end: number): Promise<Uint8Array> {
    const { store } = this;
    const { pageBytes } = store;
    const bytes = new Uint8Array((end - first) * pageBytes);
    const read = await store.file.readAtAsync(bytes, first * pageBytes).catch((error: unknown) => {
      throw store.readError(first, error);
    });
    if (read === bytes.length) return bytes;
    const page = first + Math.floor(read / pageBytes);
    throw store.corrupt(page, read % pageBytes, 'the file is shorter than the snapshot');
  }
}
