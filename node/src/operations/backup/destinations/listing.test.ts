// Invariant: a listing returns the next objects in name order, wherever it is asked to start.
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, onTestFinished, test } from 'vitest';
import type { Listing } from './destination.ts';
import { directoryListing } from './directory-listing.ts';
import { pagedListing } from './paged-listing.ts';

const NAMES = Array.from({ length: 40 }, (_, i) => String(100 + 2 * i));

function temporaryDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'binnacle-listing-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return directory;
}

async function expectOrdered(open: () => Listing): Promise<void> {
  const page = fc.tuple(fc.integer({ min: 95, max: 185 }), fc.integer({ min: 1, max: 50 }));
  const property = fc.property(fc.array(page), async (pages) => {
    const listing = open();
    for (const [from, limit] of [[0, 10] as const, ...pages]) {
      const after = from < 100 ? '' : String(from);
      const names = (await listing(after, limit)).map(({ name }) => name);
      expect(names).toEqual(NAMES.filter((name) => name > after).slice(0, limit));
    }
  });
  await fc.assert(property, { numRuns: 20 });
}

test('a directory that is larger than a batch', async () => {
  const directory = temporaryDirectory();
  for (const name of [...NAMES, '121.part']) writeFileSync(join(directory, name), '');
  mkdirSync(join(directory, '131'));
  await expectOrdered(() => directoryListing(directory, (name) => !name.endsWith('.part'), 6));
});

test('a file that cannot be examined is an error, not an absent object', async () => {
  const directory = temporaryDirectory();
  const name = '20261121T071825Z-7f3a01.json';
  symlinkSync(name, join(directory, name));
  await expect(directoryListing(directory, () => true)('', 10)).rejects.toThrow('ELOOP');
});

test.each([
  ['returns short pages', NAMES, true],
  ['ignores StartAfter', NAMES, false],
  ['does not sort', NAMES.toReversed(), false],
])('a bucket that %s', async (_, stored, startsAfter) => {
  await expectOrdered(() =>
    pagedListing(async ({ after, limit, token = '0' }) => {
      const names = stored.filter((name) => !startsAfter || name > after);
      const end = Number(token) + Math.min(limit, 7);
      const objects = names
        .slice(Number(token), end)
        .map((name) => ({ name, bytes: 0, modifiedAtMs: 0 }));
      return { objects, token: end < names.length ? String(end) : undefined };
    }),
  );
});
