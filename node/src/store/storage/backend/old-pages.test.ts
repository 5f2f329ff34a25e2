// Files written by etcd before late 2017, when bbolt added an empty page to a node that filled its
// pages exactly.
import { expect, test } from 'vitest';
import { bytesFromLatin1 as bytes } from '../../../foundation/base/index.ts';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import { MemoryDisk } from '../../../foundation/base/testing/memory-disk.ts';
import { checkFile } from './check.ts';
import { ELEMENT_BYTES, PAGE_HEADER_BYTES, readU32, readU64, writeU32 } from './format.ts';
import { encodeMeta } from './meta.ts';
import { readMeta } from './read-meta.ts';
import { TEST_PAGE_BYTES, contentOf, openBackend } from './testing/backend-world.ts';
import { withoutChecksums } from './testing/raw-file.ts';

const KEY = bytes('a');
const PAGES = 3;
/** The value size that fills the pages exactly. */
const EXACT_BYTES = PAGES * TEST_PAGE_BYTES - PAGE_HEADER_BYTES - ELEMENT_BYTES - KEY.length;

/** A file that ends with such a leaf and its empty page. */
async function oldFile(): Promise<MemoryDisk> {
  const disk = new MemoryDisk();
  const world = { disk, clock: new FakeClock() };
  const backend = await openBackend(world);
  // Frees two pages: enough for the root but not for the leaf, which therefore comes last.
  backend.bucket('key').put(KEY, bytes('x'));
  await backend.commitNow();
  backend.bucket('key').put(KEY, new Uint8Array(EXACT_BYTES).fill(120));
  await backend.close();
  const file = await disk.open('/db', 'read');
  const meta = readMeta(file);
  await file.close();
  const content = withoutChecksums(disk.contentOf('/db'));
  const leaf = meta.highWater - PAGES;
  expect(readU64(content, leaf * TEST_PAGE_BYTES)).toBe(leaf);
  expect(readU32(content, leaf * TEST_PAGE_BYTES + 12)).toBe(PAGES - 1);
  writeU32(content, leaf * TEST_PAGE_BYTES + 12, PAGES);
  const id = meta.txid % 2;
  const longer = { ...meta, root: { ...meta.root, checksum: 0 }, highWater: meta.highWater + 1 };
  content.set(encodeMeta(longer, id), id * TEST_PAGE_BYTES);
  disk.setContent('/db', content);
  return disk;
}

test('such a page is readable, and is freed completely when it is replaced', async () => {
  const world = { disk: await oldFile(), clock: new FakeClock() };
  expect(await checkFile(world, '/db')).toEqual([]);
  const backend = await openBackend(world);
  expect(contentOf(backend).get('key')).toEqual(new Map([['a', 'x'.repeat(EXACT_BYTES)]]));
  const inUseBytes = backend.sizeInUseBytes;
  backend.bucket('key').put(KEY, bytes('short'));
  await backend.commitNow(); // so small a bucket lies in the root
  expect(backend.sizeInUseBytes).toBe(inUseBytes - (PAGES + 1) * TEST_PAGE_BYTES);
  await backend.close();
  expect(await checkFile(world, '/db')).toEqual([]);
});
