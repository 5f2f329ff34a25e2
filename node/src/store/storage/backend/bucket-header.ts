// A bucket's entry in the root tree: its root page ID, or its only page if it is small enough to be
// inlined.
import { CHECKSUM_BYTES, NO_CHECKSUM, NO_PAGE, readChecksum } from './checksum.ts';
import {
  BUCKET_HEADER_BYTES,
  FIRST_DATA_PAGE,
  PAGE_HEADER_BYTES,
  readU64,
  writeU32,
  writeU64,
} from './format.ts';
import { Page, validatePage } from './page.ts';
import type { PageStore } from './page-store.ts';
import { Tree } from './tree.ts';

/** @throws BackendCorruptError if the header or the inline page is invalid */
export function openBucket(store: PageStore, name: string, header: Uint8Array): Tree {
  const fail = (what: string): never => {
    throw store.corrupt(FIRST_DATA_PAGE, 0, `bucket ${name}: ${what}`);
  };
  if (header.length < BUCKET_HEADER_BYTES) fail('the header is too short');
  const rootId = readU64(header, 0);
  const sequence = readU64(header, 8);
  if (rootId !== 0) {
    if (rootId < FIRST_DATA_PAGE || rootId >= store.highWater)
      fail(`root page ${rootId} is out of range`);
    const hasChecksum = header.length === BUCKET_HEADER_BYTES + CHECKSUM_BYTES;
    const checksum = hasChecksum ? readChecksum(header, BUCKET_HEADER_BYTES) : NO_CHECKSUM;
    return new Tree(store, { id: rootId, checksum }, undefined, false, sequence);
  }
  if (header.length < BUCKET_HEADER_BYTES + PAGE_HEADER_BYTES) fail('the inline page is truncated');
  const bytes = new Uint8Array(header.length - BUCKET_HEADER_BYTES);
  bytes.set(header.subarray(BUCKET_HEADER_BYTES));
  const page = new Page(0, bytes);
  if (!page.isLeaf) fail('the inline page is not a leaf');
  validatePage(page, store, Infinity, false);
  return new Tree(store, NO_PAGE, page, false, sequence);
}

export function encodeBucket(tree: Tree): Uint8Array {
  const inline = tree.inline?.bytes;
  const header = new Uint8Array(BUCKET_HEADER_BYTES + (inline?.length ?? CHECKSUM_BYTES));
  writeU64(header, 0, tree.rootRef.id);
  writeU64(header, 8, tree.sequence);
  if (inline !== undefined) header.set(inline, BUCKET_HEADER_BYTES);
  else writeU32(header, BUCKET_HEADER_BYTES, tree.rootRef.checksum);
  return header;
}
