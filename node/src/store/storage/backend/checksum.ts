// Page checksums. Each is stored with the pointer to its page, so it also detects a lost or
// misdirected write, which leaves a page that is valid in itself.
//
//   branch  … keys | zeros | the checksum of each child, u32 | marker u32
//   bucket  root u64 | sequence u64 | the root's checksum, u32
//   meta    see meta.ts
//
// bbolt ignores these bytes. When it changes a page, it rewrites every pointer on the path to it
// without them, so a checksum is never out of date.
import { crc32c } from '../../../foundation/base/index.ts';
import { readU32, writeU32 } from './format.ts';

export const NO_CHECKSUM = 0;
export const CHECKSUM_BYTES = 4;
export const MARKER_BYTES = 4;
const MARKER = 0x31_63_72_63;

export interface PageRef {
  readonly id: number;
  readonly checksum: number;
}

/** The root of a new or inline tree. */
export const NO_PAGE: PageRef = { id: 0, checksum: NO_CHECKSUM };

/** CRC-32C of a page and its overflow pages. Signed, so that V8 stores it unboxed. */
export const checksumOf = (bytes: Uint8Array): number => crc32c(0, bytes) | 0 || 1;

/** The checksum 1 stands for two CRCs. */
export const crcOfChecksum = (checksum: number): number | undefined =>
  checksum === NO_CHECKSUM || checksum === 1 ? undefined : checksum;

export const readChecksum = (bytes: Uint8Array, at: number): number => readU32(bytes, at) | 0;

export const trailerBytes = (children: number): number => children * CHECKSUM_BYTES + MARKER_BYTES;

export function writeTrailer(branch: Uint8Array, checksums: readonly number[]): void {
  const start = branch.length - trailerBytes(checksums.length);
  for (const [i, checksum] of checksums.entries())
    writeU32(branch, start + i * CHECKSUM_BYTES, checksum);
  writeU32(branch, branch.length - MARKER_BYTES, MARKER);
}

/** The offset of a branch's trailer, or 0 if it has none. */
export function trailerStart(branch: Uint8Array, children: number, contentEnd: number): number {
  const start = branch.length - trailerBytes(children);
  const isMarked = readU32(branch, branch.length - MARKER_BYTES) === MARKER;
  return isMarked && start >= contentEnd ? start : 0;
}
