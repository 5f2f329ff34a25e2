// A point-in-time copy of the file, streamed while the backend goes on writing elsewhere.
import type { Meta } from './meta.ts';
import { encodeMeta } from './meta.ts';
import { FIRST_DATA_PAGE } from './format.ts';
import type { PageStore } from './page-store.ts';
import { bucketsOf } from './scan.ts';
import type { Tree } from './tree.ts';

const CHUNK_BYTES = 256 * 1024;
const NO_BUCKET = { get: () => undefined, forEach: () => {} };

export class BackendSnapshot {
  readonly store: PageStore;
  readonly meta: Meta;
  private release: (() => void) | undefined;

  /** @param release gives the pages back */
  constructor(store: PageStore, meta: Meta, release: () => void) {
    this.store = store;
    this.meta = meta;
    this.release = release;
  }

  get sizeBytes(): number {
    return this.meta.highWater * this.meta.pageBytes;
  }

  /** A bucket as it was when the copy was taken. */
  bucket(name: string): Pick<Tree, 'get' | 'forEach'> {
    const found = bucketsOf(this.store, this.meta).find((bucket) => bucket.name === name);
    return found?.tree ?? NO_BUCKET;
  }

  /** A value as it was when the copy was taken; undefined when there is none. */
  get(bucket: string, key: Uint8Array): Uint8Array | undefined {
    return this.bucket(bucket).get(key);
  }

  /**
   * The bytes of a database file, exactly `sizeBytes` of them, in chunks of `chunkBytes` that are the reader's own
   * (bbolt: Tx.WriteTo).
   */
  async *read(chunkBytes = CHUNK_BYTES): AsyncGenerator<Uint8Array> {
    const { meta } = this;
    yield encodeMeta(meta, 0);
    yield encodeMeta({ ...meta, txid: meta.txid - 1 }, 1);
    let at = FIRST_DATA_PAGE * meta.pageBytes;
    let next = this.chunkAt(at, chunkBytes);
    try {
      while (at < this.sizeBytes) {
        const chunk = await next;
        at += chunk.length;
        // It is read while the reader has this one.
        next = this.chunkAt(at, chunkBytes);
        next.catch(() => undefined); // seen by the caller that waits for it
        yield chunk;
      }
    } finally {
      // The file may be closed next.
      await next.catch(() => undefined);
    }
  }

  private async chunkAt(at: number, chunkBytes: number): Promise<Uint8Array> {
    const { store, meta } = this;
    const chunk = new Uint8Array(Math.min(chunkBytes, this.sizeBytes - at));
    const read = await store.file.readAtAsync(chunk, at);
    if (read === chunk.length) return chunk;
    const page = Math.floor((at + read) / meta.pageBytes);
    throw store.corrupt(page, (at + read) % meta.pageBytes, 'the file ends inside the snapshot');
  }

  close(): void {
    this.release?.();
    this.release = undefined;
  }
}
