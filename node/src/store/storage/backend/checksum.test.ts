// Whatever happens to a page that has a checksum, its content is never read, copied or sent.
import * as fc from 'fast-check';
import { expect, test, vi } from 'vitest';
import { bytesFromLatin1 as bytes, concatBytes } from '../../../foundation/base/index.ts';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import { MemoryDisk } from '../../../foundation/base/testing/memory-disk.ts';
import type { Backend } from './backend.ts';
import { checkFile } from './check.ts';
import { BackendCorruptError } from './errors.ts';
import { ReceivedFile, verifyFile } from './received-file.ts';
import { SCRUB_START, type ScrubPosition } from './snapshot.ts';
import { TEST_PAGE_BYTES, contentOf, numbered, openBackend } from './testing/backend-world.ts';
import { usedPages, withoutChecksums } from './testing/raw-file.ts';

function worldWith(file?: Uint8Array) {
  const disk = new MemoryDisk();
  if (file !== undefined) disk.setContent('/db', file.slice());
  return { disk, clock: new FakeClock() };
}

async function sample(value = 'value'): Promise<Uint8Array> {
  const world = worldWith();
  const backend = await openBackend(world);
  for (let i = 0; i < 1200; i++) backend.bucket('key').append(numbered(i), bytes(`${value} ${i}`));
  for (let i = 0; i < 40; i++) backend.bucket('lease').put(numbered(i), bytes('x'.repeat(40)));
  backend.bucket('key').put(numbered(500), bytes('y'.repeat(5000)));
  backend.bucket('meta').put(bytes('term'), bytes('3'));
  await backend.close();
  return world.disk.contentOf('/db').slice();
}

const FILE = await sample();
/** The same layout with other values, as an earlier use of the same pages would have left it. */
const EARLIER = await sample('older');
const PAGES = usedPages(FILE).map(({ page }) => page);

async function scrub(backend: Backend): Promise<void> {
  const file = await backend.lastCommit();
  try {
    let from: ScrubPosition | undefined = SCRUB_START;
    while (from !== undefined) from = await file.scrub(from);
  } finally {
    file.close();
  }
}

async function streamed(backend: Backend, chunkBytes: number, chunks: Uint8Array[] = []) {
  const snapshot = await backend.snapshot();
  try {
    for await (const chunk of snapshot.read(chunkBytes)) chunks.push(chunk);
  } finally {
    snapshot.close();
  }
  return chunks;
}

/** Verifies a file that arrives in blocks. Returns the number of bytes that it had to read. */
async function receive(file: Uint8Array, blockBytes: number): Promise<number> {
  const world = worldWith(file);
  const opened = await world.disk.open('/db', 'read');
  const reads = vi.spyOn(opened, 'readAt');
  vi.spyOn(world.disk, 'open').mockResolvedValue(opened);
  const received = new ReceivedFile(world);
  for (let at = 0; at < file.length; at += blockBytes)
    received.observe(file.subarray(at, at + blockBytes), at);
  await received.verify('/db');
  return reads.mock.calls.reduce((sum, [target]) => sum + target.length, 0);
}

const coverageOf = async (backend: Backend): Promise<number> => {
  const file = await backend.lastCommit();
  return file.checksumCoverage().finally(() => file.close());
};

const DAMAGE = {
  'a flipped bit': (page, at) => (page[at % page.length]! ^= 1 << (at % 8)),
  'a zeroed end': (page, at) => page.fill(0, at % page.length),
  'a lost write': (page) => page.set(EARLIER.subarray(page.byteOffset).subarray(0, page.length)),
} satisfies Record<string, (page: Uint8Array, at: number) => unknown>;

const READERS = {
  reads: async (backend) => contentOf(backend),
  scrub,
  snapshot: (backend) => streamed(backend, 4 * TEST_PAGE_BYTES),
  defragmentation: (backend) => backend.defragment(true),
  hash: (backend) => backend.hash(),
} satisfies Record<string, (backend: Backend) => Promise<unknown>>;

test.each(Object.entries(DAMAGE))('%s in any page is detected by every reader', async (_, harm) => {
  const readers = fc.constantFrom(...Object.values(READERS));
  await fc.assert(
    fc.property(fc.nat(PAGES.length - 1), fc.nat(9999), readers, async (n, at, read) => {
      const file = FILE.slice();
      const { id, bytes: original } = PAGES[n]!;
      const page = file.subarray(id * TEST_PAGE_BYTES).subarray(0, original.length);
      harm(page, at);
      fc.pre(Buffer.compare(page, original) !== 0);
      const world = worldWith(file);
      await expect(verifyFile(world, '/db')).rejects.toThrow(BackendCorruptError);
      await expect(receive(file, 16 * TEST_PAGE_BYTES)).rejects.toThrow(BackendCorruptError);
      expect(await checkFile(world, '/db')).not.toEqual([]);
      await expect(openBackend(world).then<unknown>(read)).rejects.toThrow(BackendCorruptError);
    }),
    { numRuns: 60 },
  );
});

test('only the leaves that were not verified on arrival are read again', async () => {
  const leafBytes = PAGES.filter(({ isLeaf }) => isLeaf).reduce(
    (n, one) => n + one.bytes.length,
    0,
  );
  expect(await receive(FILE, 1 << 20)).toBeLessThan(leafBytes / 2);
  expect(await receive(withoutChecksums(FILE), 1 << 20)).toBeGreaterThan(leafBytes);
  // Blocks that end within a page, or within its overflow.
  for (const blockBytes of [100, TEST_PAGE_BYTES, 2500]) await receive(FILE, blockBytes);
});

test('a snapshot ends before the damaged page, even if the cache has it intact', async () => {
  const world = worldWith(FILE);
  const found: unknown[] = [];
  const backend = await openBackend(world, { onDamage: (error) => found.push(error.message) });
  contentOf(backend);
  const file = await world.disk.open('/db', 'create');
  await file.writeAt(bytes('EVIL'), Buffer.from(FILE).indexOf('yyyy') + 4900);
  const chunks: Uint8Array[] = [];
  await expect(streamed(backend, 2 * TEST_PAGE_BYTES, chunks)).rejects.toThrow('checksum mismatch');
  expect(Buffer.from(concatBytes(chunks)).includes('yyyy')).toBe(false);
  expect(found).toHaveLength(1);
});

test('a snapshot keeps the checksums, and has no content of free pages', async () => {
  const backend = await openBackend(worldWith(FILE));
  backend.bucket('key').delete(numbered(500));
  backend.bucket('key').put(numbered(100), bytes('z'.repeat(7000)));
  for (const chunkBytes of [TEST_PAGE_BYTES, 3 * TEST_PAGE_BYTES, 1 << 20]) {
    const chunks = await streamed(backend, chunkBytes);
    expect(Math.max(...chunks.map(({ length }) => length))).toBeLessThanOrEqual(chunkBytes);
    expect(Buffer.from(concatBytes(chunks)).includes('yyyy')).toBe(false);
    const copy = await openBackend(worldWith(concatBytes(chunks)));
    expect(contentOf(copy)).toEqual(contentOf(backend));
    expect(await coverageOf(copy)).toBe(1);
  }
});

test('pages without a checksum are valid, and gain one when they are rewritten', async () => {
  const backend = await openBackend(worldWith(withoutChecksums(FILE)));
  await scrub(backend);
  expect(await coverageOf(backend)).toBe(0);
  backend.bucket('key').put(numbered(1), bytes('changed'));
  await backend.commitNow();
  // The leaf, two branches and the root tree.
  expect(await coverageOf(backend)).toBeCloseTo(4 / PAGES.length);
  await scrub(backend);
  await backend.defragment(true);
  expect(await coverageOf(backend)).toBe(1);
});

test('damage after a defragmentation is reported under the name of the database', async () => {
  const world = worldWith(FILE);
  const backend = await openBackend(world);
  await backend.defragment(true);
  const file = await world.disk.open('/db', 'readWrite');
  await file.writeAt(new Uint8Array(file.size() - 2 * TEST_PAGE_BYTES), 2 * TEST_PAGE_BYTES);
  await expect(scrub(backend)).rejects.toThrow(/^\/db: page/);
});

test('no branch has a page that holds only its trailer, which released versions reject', async () => {
  for (let keyBytes = 470; keyBytes < 500; keyBytes++) {
    const world = worldWith();
    const backend = await openBackend(world);
    for (let i = 0; i < 5; i++)
      backend.bucket('lease').put(bytes(`${i}`.repeat(keyBytes)), bytes('value'));
    await backend.close();
    expect(await checkFile(world, '/db')).toEqual([]);
  }
});
