// Read-ahead for large scans: one system call and one reused buffer for many pages.
import { EMPTY_BYTES, type DiskFile } from '../../../foundation/base/index.ts';

const MAX_RUN_BYTES = 256 * 1024;
/** The factor by which consecutive reads grow. */
const GROWTH = 4;
/**
 * A page within this distance of the previous read still counts as sequential; other trees' pages
 * may lie in between.
 */
const NEAR_PAGES = 32;
/** Reads shrink while less than this share of the bytes passed over is used. */
const MIN_USE = 0.7;
/** A system call costs as much as copying this much. */
const CALL_BYTES = 8 * 1024;

export class ReadAhead {
  private readonly file: Pick<DiskFile, 'readAt'>;
  private readonly pageBytes: number;
  private buffer: Uint8Array = EMPTY_BYTES;
  private start = 0;
  private length = 0;
  private runBytes = 0;
  /** The bytes requested from the buffer, and where the last request ended. */
  private usedBytes = 0;
  private usedEnd = 0;

  constructor(file: Pick<DiskFile, 'readAt'>, pageBytes: number) {
    this.file = file;
    this.pageBytes = pageBytes;
  }

  /** Whether the last read was sequential. */
  get isSequential(): boolean {
    return this.runBytes > this.pageBytes;
  }

  /**
   * Reads `pages` pages starting at `id`, or fewer at the end of the file. The view is valid until
   * the next call. Read-ahead grows while access is sequential and stops before page `end`.
   */
  read(id: number, pages: number, end: number): Uint8Array {
    const from = id * this.pageBytes;
    const wanted = pages * this.pageBytes;
    if (from < this.start || from + wanted > this.start + this.length)
      this.fill(from, wanted, end * this.pageBytes);
    if (from >= this.usedEnd) this.usedBytes += CALL_BYTES;
    this.usedBytes += Math.max(0, from + wanted - Math.max(from, this.usedEnd));
    this.usedEnd = from + wanted;
    const at = from - this.start;
    return this.buffer.subarray(at, Math.min(at + wanted, this.length));
  }

  /** Invalidates the buffer after a write. */
  forget(): void {
    this.length = 0;
  }

  private fill(from: number, wanted: number, end: number): void {
    const ahead = from - (this.start + this.length);
    const goesOn = this.length > 0 && ahead <= NEAR_PAGES * this.pageBytes && from >= this.start;
    const isDense = this.usedBytes >= MIN_USE * (from - this.start);
    if (!goesOn) this.runBytes = this.pageBytes;
    else if (isDense) this.runBytes = Math.min(this.runBytes * GROWTH, MAX_RUN_BYTES);
    else this.runBytes = Math.max(this.runBytes / GROWTH, GROWTH * this.pageBytes);
    this.usedBytes = this.usedEnd = 0;
    const bytes = Math.max(Math.min(this.runBytes, end - from), wanted);
    if (this.buffer.length < bytes) this.buffer = new Uint8Array(bytes);
    this.start = from;
    this.length = this.file.readAt(this.buffer.subarray(0, bytes), from);
  }
}
