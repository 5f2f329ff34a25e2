// The layout of the checkpoint file. Fixed-size integers are little-endian.
//
//   file     frame | frame | …
//   frame    length u32 | crc u32 | kind u8 | body        length and crc cover kind and body
//   crc      CRC-32C that continues from the previous frame, and from FIRST_CRC in the first
//   index    a body that only the MVCC store understands (mvcc/index-records.ts)
//   commit   txid | root page | high-water mark | edge crc | (distance | word u32) …
//
// The other integers are varints. A commit frame states that the frames up to it describe that
// commit of the database. It lists the words of the free-page bitmap that have changed since the
// previous commit frame, each with the number of unchanged words before it.
import { crc32c, equalBytes, type DiskFile } from '../../../foundation/base/index.ts';
import { Reader, Writer } from '../../../foundation/wire/index.ts';
import { readU32, writeU32 } from './format.ts';
import { PageSet } from './free-pages.ts';
import type { Meta } from './meta.ts';
import type { Page } from './page.ts';
import type { PageStore } from './page-store.ts';
import { bucketsOf } from './scan.ts';

/** This value is also the format version: with another one, no frame is valid. */
const FIRST_CRC = 0x62_63_70_01;
export const INDEX_FRAME = 1;
export const COMMIT_FRAME = 2;
const HEADER_BYTES = 8;
const READ_BYTES = 1024 * 1024;
const MAX_VARINT_BYTES = 10;
/** Bitmaps are compared natively in blocks of this many words, because few of them change. */
const BLOCK_WORDS = 1024;

export interface Frame {
  readonly kind: number;
  readonly body: Uint8Array;
}

/** The end of a frame, where the next one continues. */
export interface FileEnd {
  readonly position: number;
  readonly crc: number;
}

export const FILE_START: FileEnd = { position: 0, crc: FIRST_CRC };

/** The bytes to write at `after`, and the file's end after that. */
export function encodeFrames(
  frames: readonly Frame[],
  after: FileEnd,
): { parts: Uint8Array[]; end: FileEnd } {
  let { position, crc } = after;
  const parts: Uint8Array[] = [];
  for (const { kind, body } of frames) {
    const header = new Uint8Array(HEADER_BYTES + 1);
    header[HEADER_BYTES] = kind;
    crc = crc32c(crc32c(crc, header, HEADER_BYTES), body);
    writeU32(header, 0, body.length + 1);
    writeU32(header, 4, crc);
    parts.push(header, body);
    position += header.length + body.length;
  }
  return { parts, end: { position, crc } };
}

/** The frames before the first torn or damaged one. A body is valid until the next is requested. */
export function* readFrames(file: DiskFile, size: number): Generator<Frame & FileEnd> {
  let buffer = new Uint8Array(Math.min(size, READ_BYTES));
  let start = 0;
  let filled = 0;
  let { position, crc } = FILE_START;
  const read = (length: number): Uint8Array | undefined => {
    if (position + length > size) return undefined;
    if (position + length > start + filled) {
      if (length > buffer.length) buffer = new Uint8Array(length);
      start = position;
      filled = file.readAt(buffer, start);
    }
    return length > filled ? undefined : buffer.subarray(position - start).subarray(0, length);
  };
  for (let header = read(HEADER_BYTES); header !== undefined; header = read(HEADER_BYTES)) {
    const bytes = read(HEADER_BYTES + readU32(header, 0));
    if (bytes === undefined || bytes.length === HEADER_BYTES) return;
    crc = crc32c(crc, bytes, HEADER_BYTES);
    if (crc !== readU32(bytes, 4)) return;
    position += bytes.length;
    yield { kind: bytes[HEADER_BYTES]!, body: bytes.subarray(HEADER_BYTES + 1), position, crc };
  }
}

/**
 * Identifies a commit. Page numbers alone could recur in another file, so it includes a checksum of
 * the right edge of every tree, which holds the consistent index and the newest revision.
 */
export function commitId(store: PageStore, meta: Meta): number[] {
  let crc = 0;
  const addEdge = (root: Page | undefined, holdsBuckets: boolean): void => {
    for (let page = root, depth = 1; page !== undefined; depth++) {
      crc = crc32c(crc, page.bytes);
      page = page.isLeaf ? undefined : store.child(page, page.count - 1, holdsBuckets, depth);
    }
  };
  addEdge(store.root(meta.root, true), true);
  for (const { tree } of bucketsOf(store, meta)) addEdge(tree.rootPage(), false);
  return [meta.txid, meta.root.id, meta.highWater, crc];
}

/** The free pages according to the commit frames so far. */
export class RecordedPages {
  private words = new Uint32Array(0);

  /** Encodes the next commit frame. */
  encode(id: readonly number[], free: PageSet): Frame {
    const next = free.bitmap;
    const changed = differences(this.words, next);
    const writer = new Writer(new Uint8Array((id.length + changed.length) * MAX_VARINT_BYTES));
    for (const part of id) writer.varint(part);
    let from = 0;
    for (const at of changed) {
      writer.varint(at - from);
      writer.fixed32(next[at] ?? 0);
      from = at + 1;
    }
    if (this.words.length !== next.length) this.words = next.slice();
    else for (const at of changed) this.words[at] = next[at]!;
    return { kind: COMMIT_FRAME, body: writer.bytes.subarray(0, writer.position) };
  }

  /**
   * Applies the body of the next commit frame, and returns whether it describes the commit `id`.
   * @throws DecodeError
   */
  decode(body: Uint8Array, id: readonly number[], highWater: number): boolean {
    const reader = new Reader(body);
    const found = id.map(() => reader.uint64());
    for (let at = 0; reader.position < body.length; at++) {
      at += reader.uint64();
      const word = reader.fixed32();
      if (at * 32 >= highWater) continue; // the file was larger before a defragmentation
      this.grow(at + 1);
      this.words[at] = word;
    }
    return found.every((part, i) => part === id[i]);
  }

  toPageSet(): PageSet {
    const set = new PageSet();
    this.words.forEach((word, at) => {
      for (let rest = word, bit = 0; rest !== 0; rest >>>= 1, bit++)
        if ((rest & 1) !== 0) set.add(at * 32 + bit);
    });
    return set;
  }

  private grow(length: number): void {
    if (length <= this.words.length) return;
    const larger = new Uint32Array(Math.max(length, 2 * this.words.length));
    larger.set(this.words);
    this.words = larger;
  }
}

/** The positions at which two bitmaps differ. The shorter one continues with zeros. */
function differences(words: Uint32Array, next: Uint32Array): number[] {
  const found: number[] = [];
  const block = (of: Uint32Array, from: number): Uint8Array => {
    const { buffer, byteOffset, byteLength } = of.subarray(from, from + BLOCK_WORDS);
    return new Uint8Array(buffer, byteOffset, byteLength);
  };
  const length = Math.max(words.length, next.length);
  for (let from = 0; from < length; from += BLOCK_WORDS) {
    if (equalBytes(block(words, from), block(next, from))) continue;
    const end = Math.min(from + BLOCK_WORDS, length);
    for (let at = from; at < end; at++) if ((words[at] ?? 0) !== (next[at] ?? 0)) found.push(at);
  }
  return found;
}
