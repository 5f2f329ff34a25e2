// Pages that the thread pool has read for a background scan. A read on the main thread stops every
// request until it completes, which takes up to a second on a busy disk.
import { EMPTY_BYTES, type DiskFile } from '../../../foundation/base/index.ts';
import { readU32 } from './format.ts';

const BUFFER_BYTES = 1024 * 1024;
/** Reading the pages in between costs less than another round trip through the pool. */
const NEAR_PAGES = 32;
/** Limits the time that one batch of scattered pages takes. */
const MAX_READS = 16;
/** The header is not verified yet, so it must not cause a huge allocation. */
const MAX_PAGE_BYTES = 16 * 1024 * 1024;

/** One scan at a time may use it. */
export class PrefetchedPages {
  private readonly file: DiskFile;
  private readonly pageBytes: number;
  /**
   * A page is undefined if its read failed. The scan then reads it again, and reports the error.
   */
  private pages = new Map<number, Uint8Array | undefined>();
  private buffer: Uint8Array = EMPTY_BYTES;
  /** Neighboring leaves usually have as many overflow pages as each other. */
  private expectedBytes: number;

  constructor(file: DiskFile, pageBytes: number) {
    this.file = file;
    this.pageBytes = this.expectedBytes = pageBytes;
  }

  has(id: number): boolean {
    return this.pages.has(id);
  }

  /** The unverified page with its overflow pages, valid until the next `replace`. */
  get(id: number): Uint8Array | undefined {
    return this.pages.get(id);
  }

  /** Call when a commit reuses the ID. It also discards a read in progress. */
  forget(id: number): void {
    this.pages.delete(id);
  }

  async add(id: number): Promise<void> {
    this.pages.set(id, undefined);
    await this.read([id], new Uint8Array(this.pageBytes));
  }

  /** Discards all pages, and reads the first of `ids`. Returns how many, which is at least one. */
  async replace(ids: readonly number[]): Promise<number> {
    this.pages = new Map(ids.map((id) => [id, undefined]));
    if (this.buffer.length === 0) this.buffer = new Uint8Array(BUFFER_BYTES);
    let count = 0;
    for (let reads = 0, usedBytes = 0; reads < MAX_READS && count < ids.length; reads++) {
      const free = this.buffer.subarray(usedBytes);
      const run = this.runOf(ids.slice(count), free.length);
      if (run.length === 0) break;
      usedBytes += await this.read(run, free.subarray(0, this.spanBytes(run[0]!, run.at(-1)!)));
      count += run.length;
      this.expectedBytes = this.get(run.at(-1)!)?.length ?? this.pageBytes;
    }
    for (const id of ids.slice(count)) this.pages.delete(id);
    return count;
  }

  /** The first of `ids` that one read can cover. */
  private runOf(ids: readonly number[], limitBytes: number): readonly number[] {
    const end = ids.findIndex((id, at) => {
      const step = id - (ids[at - 1] ?? id);
      return step < 0 || step > NEAR_PAGES || this.spanBytes(ids[0]!, id) > limitBytes;
    });
    return end < 0 ? ids : ids.slice(0, end);
  }

  private spanBytes(first: number, last: number): number {
    return (last - first) * this.pageBytes + Math.min(this.expectedBytes, BUFFER_BYTES);
  }

  /** Returns the memory that it used. */
  private async read(run: readonly number[], target: Uint8Array): Promise<number> {
    const { pageBytes } = this;
    const bytes = await this.fill(target, run[0]!);
    let usedBytes = target.length;
    for (const id of run) {
      let page = bytes.subarray((id - run[0]!) * pageBytes);
      const length = page.length < pageBytes ? Infinity : (readU32(page, 12) + 1) * pageBytes;
      if (length > MAX_PAGE_BYTES) break;
      if (page.length < length) {
        page = await this.fill(new Uint8Array(length), id);
        usedBytes += length;
      }
      if (page.length >= length && this.pages.has(id)) this.pages.set(id, page.subarray(0, length));
    }
    return usedBytes;
  }

  private async fill(target: Uint8Array, id: number): Promise<Uint8Array> {
    return target.subarray(
      0,
      await this.file.readAtAsync(target, id * this.pageBytes).catch(() => 0),
    );
  }
}
