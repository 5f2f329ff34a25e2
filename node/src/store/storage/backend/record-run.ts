// Hashes the records of a scan with as few passes over their bytes as possible.
import type { Crc32cStream } from '../../../foundation/base/index.ts';

/**
 * Adjacent records of a page, which are hashed together. Reading the page has already computed its
 * CRC, so a run that fills the page needs no second pass over the bytes.
 */
export class RecordRun {
  private readonly crc: Crc32cStream;
  private from = 0;
  private to = 0;

  constructor(crc: Crc32cStream) {
    this.crc = crc;
  }

  extend(start: number, end: number): void {
    if (this.to === 0) this.from = start;
    this.to = end;
  }

  end(page: Uint8Array, pageCrc?: number): void {
    if (this.to === 0) return;
    if (pageCrc === undefined) this.crc.add(page, this.from, this.to);
    else this.crc.addPart(page, this.from, this.to, pageCrc);
    this.to = 0;
  }
}
