// The two meta pages, which record a commit's root tree, free list and page count.
// After bbolt's fields, Binnacle adds the root page's checksum and a CRC-32C of all of them.
import { crc32c } from '../../../foundation/base/index.ts';
import { NO_CHECKSUM, readChecksum, type PageRef } from './checksum.ts';
import {
  META_PAGE,
  PAGE_HEADER_BYTES,
  readU32,
  readU64,
  writePageHeader,
  writeU32,
  writeU64,
} from './format.ts';

const MAGIC = 0xed0cdaed;
const VERSION = 2;
const CHECKSUM_AT = 56;
const ROOT_CHECKSUM_AT = 64;
const CRC_AT = 68;
const META_BYTES = 72;

/** Size of a meta including its page header. */
export const META_PAGE_BYTES = PAGE_HEADER_BYTES + META_BYTES;

export interface Meta {
  readonly pageBytes: number;
  readonly flags: number;
  /** Root page of the tree that holds the buckets. */
  readonly root: PageRef;
  readonly rootSequence: number;
  /** First page of the free list; undefined if none is stored (bbolt's NoFreelistSync). */
  readonly freelistId: number | undefined;
  /** The high-water mark: the number of pages ever allocated. */
  readonly highWater: number;
  /** The transaction ID. Its parity selects the meta page. */
  readonly txid: number;
}

/** Encodes a full meta page. `id` is txid mod 2, except in snapshots. */
export function encodeMeta(meta: Meta, id: number): Uint8Array {
  const bytes = new Uint8Array(meta.pageBytes);
  writePageHeader(bytes, id, META_PAGE, 0, 0);
  const body = bytes.subarray(PAGE_HEADER_BYTES);
  writeU32(body, 0, MAGIC);
  writeU32(body, 4, VERSION);
  writeU32(body, 8, meta.pageBytes);
  writeU32(body, 12, meta.flags);
  writeU64(body, 16, meta.root.id);
  writeU64(body, 24, meta.rootSequence);
  if (meta.freelistId === undefined) body.fill(0xff, 32, 40);
  else writeU64(body, 32, meta.freelistId);
  writeU64(body, 40, meta.highWater);
  writeU64(body, 48, meta.txid);
  const sum = fnv64a(body.subarray(0, CHECKSUM_AT));
  writeU32(body, CHECKSUM_AT, Number(sum & 0xffff_ffffn));
  writeU32(body, CHECKSUM_AT + 4, Number(sum >> 32n));
  writeU32(body, ROOT_CHECKSUM_AT, meta.root.checksum);
  writeU32(body, CRC_AT, crc32c(0, body, 0, CRC_AT));
  return bytes;
}

/** Returns the meta, or an error message. */
export function decodeMeta(page: Uint8Array): Meta | string {
  if (page.length < META_PAGE_BYTES) return 'the meta page is truncated';
  const body = page.subarray(PAGE_HEADER_BYTES);
  if (readU32(body, 0) !== MAGIC) return 'the meta page has no bbolt magic number';
  if (readU32(body, 4) !== VERSION) return `unknown file version ${readU32(body, 4)}`;
  const stored =
    (BigInt(readU32(body, CHECKSUM_AT + 4)) << 32n) | BigInt(readU32(body, CHECKSUM_AT));
  if (stored !== fnv64a(body.subarray(0, CHECKSUM_AT))) return 'meta page checksum mismatch';
  const noFreelist = body.subarray(32, 40).every((byte) => byte === 0xff);
  const hasChecksum = readU32(body, CRC_AT) === crc32c(0, body, 0, CRC_AT);
  const checksum = hasChecksum ? readChecksum(body, ROOT_CHECKSUM_AT) : NO_CHECKSUM;
  return {
    pageBytes: readU32(body, 8),
    flags: readU32(body, 12),
    root: { id: readU64(body, 16), checksum },
    rootSequence: readU64(body, 24),
    freelistId: noFreelist ? undefined : readU64(body, 32),
    highWater: readU64(body, 40),
    txid: readU64(body, 48),
  };
}

function fnv64a(bytes: Uint8Array): bigint {
  let hash = 0xcbf29ce484222325n;
  for (const byte of bytes) hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n);
  return hash;
}
