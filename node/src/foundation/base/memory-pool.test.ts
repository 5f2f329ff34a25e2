import * as fc from 'fast-check';
import { expect, test, vi } from 'vitest';
import { MemoryPool, freeIdleBlocks } from './memory-pool.ts';
import { Slab } from './slab.ts';
import { FakeClock } from './testing/fake-clock.ts';

const MIB = 1024 * 1024;

function setUp(pieceBytes = MIB) {
  const clock = new FakeClock();
  const pool = new MemoryPool(clock, pieceBytes);
  const take = (count: number) => Array.from({ length: count }, () => pool.take());
  const give = (pieces: Uint8Array[]) => pieces.forEach((piece) => pool.release(piece));
  return { clock, pool, take, give };
}

/** A view of freed memory has length 0. */
const stillThere = (pieces: Uint8Array[]) => pieces.filter(({ length }) => length > 0).length;

test('pieces are reused, and all but 4 MiB are freed when idle', async () => {
  const { clock, take, give } = setUp();
  const pieces = take(4 + 33 + 10);
  expect(new Set(pieces).size).toBe(47);
  give(pieces);
  await clock.advance(2000);
  const again = take(10);
  expect(again.every((piece) => pieces.includes(piece))).toBe(true);
  give(again);
  await clock.advance(2000);
  expect(stillThere(pieces)).toBe(4 + 33);
  await clock.advance(4000);
  expect(stillThere(pieces)).toBe(4);
});

test('memory in use is never freed and keeps no timer running', async () => {
  const { clock, take, give } = setUp();
  const pieces = take(6);
  give(pieces.slice(0, 5));
  await clock.advance(10_000);
  const after = vi.spyOn(clock, 'after');
  await clock.advance(60_000);
  expect(after).not.toHaveBeenCalled();
  expect(stillThere(pieces)).toBe(6);
  give(pieces.slice(5));
  await clock.advance(60_000);
  expect(stillThere(pieces)).toBe(4);
});

test('two slabs on one pool never overlap until they are reset', async () => {
  const { pool } = setUp(64);
  const steps = fc.array(fc.tuple(fc.nat(1), fc.option(fc.nat(100))), {
    maxLength: 60,
    size: 'max',
  });
  await fc.assert(
    fc.property(steps, (all) => {
      const users = [0, 1].map(() => ({
        slab: new Slab(pool),
        held: new Map<number, Uint8Array>(),
      }));
      for (const [mark, [user, length]] of all.entries()) {
        const { slab, held } = users[user]!;
        if (length !== null) held.set(mark, slab.copy(new Uint8Array(length).fill(mark)));
        else {
          slab.reset();
          held.clear();
        }
      }
      for (const [mark, bytes] of users.flatMap(({ held }) => [...held]))
        expect(bytes).toEqual(new Uint8Array(all[mark]![1]!).fill(mark));
    }),
  );
});

test('a slab reuses memory only if it has a pool', () => {
  const firstAfterReset = (slab: Slab) => {
    const first = slab.copy(Uint8Array.of(1));
    slab.reset();
    slab.copy(Uint8Array.of(2));
    return first[0];
  };
  expect(firstAfterReset(new Slab())).toBe(1);
  expect(firstAfterReset(new Slab(setUp().pool))).toBe(2);
});

test('a piece never spans its whole buffer, which the page cache relies on to decide what to copy', () => {
  for (const piece of setUp(2 * MIB).take(3))
    expect(piece.buffer.byteLength).toBeGreaterThan(piece.length);
});

test('a process that is short of memory frees unused blocks at once, and no others', () => {
  const pool = new MemoryPool(new FakeClock(), MIB);
  const pieces = Array.from({ length: 50 }, () => pool.take());
  for (const piece of pieces.slice(0, -1)) pool.release(piece);
  freeIdleBlocks();
  expect([0, 10, 49].map((at) => pieces[at]!.length)).toEqual([MIB, 0, MIB]);
  pool.close();
});
