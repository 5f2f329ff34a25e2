// Appending after a leaf of large values starts a new leaf.
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { latin1FromBytes } from '../../../foundation/base/index.ts';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import { MemoryDisk } from '../../../foundation/base/testing/memory-disk.ts';
import { checkFile } from './check.ts';
import { TEST_PAGE_BYTES, contentOf, numbered, openBackend } from './testing/backend-world.ts';

const LARGE_BYTES = 50 * TEST_PAGE_BYTES;

test('a commit does not rewrite the large values of the previous one', async () => {
  const backend = await openBackend({ disk: new MemoryDisk(), clock: new FakeClock() });
  const append = (i: number) =>
    backend.bucket('key').append(numbered(i), new Uint8Array(LARGE_BYTES));
  for (let i = 0; i < 3; i++) append(i);
  for (let i = 3; i < 10; i++) {
    await backend.commitNow();
    // A rewritten leaf would leave its old pages free.
    expect(backend.sizeBytes - backend.sizeInUseBytes).toBeLessThan(LARGE_BYTES);
    append(i);
  }
  await backend.close();
});

const steps = fc.array(
  fc.record({
    kind: fc.constantFrom('append', 'append', 'append', 'appendEarlier', 'delete', 'prune'),
    back: fc.nat(4),
    valueBytes: fc.constantFrom(1, 600, LARGE_BYTES),
    commits: fc.boolean(),
  }),
  { minLength: 20, maxLength: 60 },
);

test('any changes at the end of a bucket leave a valid file with the same content', async () => {
  await fc.assert(
    fc.property(steps, async (all) => {
      const world = { disk: new MemoryDisk(), clock: new FakeClock() };
      const backend = await openBackend(world);
      const bucket = backend.bucket('key');
      const model = new Map<string, string>();
      let last = 10;
      for (const [serial, { kind, back, valueBytes, commits }] of all.entries()) {
        const key = numbered(kind === 'append' ? ++last : last - back);
        const name = latin1FromBytes(key);
        if (kind === 'delete') {
          bucket.delete(key);
          model.delete(name);
        } else if (kind === 'prune') {
          bucket.prune(key, numbered(last + 1), { keeps: () => false, isDone: () => false });
          for (const other of model.keys()) if (other >= name) model.delete(other);
        } else {
          const value = new Uint8Array(valueBytes).fill(serial);
          bucket.append(key, value);
          model.set(name, latin1FromBytes(value));
        }
        if (commits) await backend.commitNow();
      }
      for (const [name, value] of model)
        expect(latin1FromBytes(bucket.get(Buffer.from(name, 'latin1'))!)).toBe(value);
      await backend.close();
      expect(await checkFile(world, '/db')).toEqual([]);
      const reopened = await openBackend(world);
      expect(contentOf(reopened).get('key') ?? new Map()).toEqual(model);
      await reopened.close();
    }),
    { seed: 1, numRuns: 100 },
  );
});
