// After any history and any crash, a store opened from the checkpoint equals one opened by reading
// the whole database.
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { utf8FromText } from '../../../foundation/base/index.ts';
import { DiskError, MemoryDisk } from '../../../foundation/base/testing/memory-disk.ts';
import { checkFile } from '../backend/index.ts';
import { CHECKPOINT, DATABASE, describeStore, openStore } from './testing/checkpointed-store.ts';
import type { OpenStore } from './testing/checkpointed-store.ts';
import { QUICK_CLOCK } from './testing/quick-clock.ts';

/** Every database is large enough, and a piece holds one or two records. */
const SETTINGS = { minDatabaseBytes: 2048 };

const key = fc.nat(12).map((n) => `k${n}`);
const put = fc.record({
  key,
  bytes: fc.constantFrom(0, 10, 300, 2500),
  lease: fc.constantFrom(0n, 0n, 1n, -(2n ** 63n)),
});
const action = fc.oneof(
  { weight: 12, arbitrary: fc.record({ puts: fc.array(put, { minLength: 1, maxLength: 6 }) }) },
  { weight: 4, arbitrary: fc.record({ from: key, to: key }) },
  { weight: 4, arbitrary: fc.record({ compactBack: fc.nat(3) }) },
  { weight: 1, arbitrary: fc.constant('defragment' as const) },
  { weight: 1, arbitrary: fc.constant('denyRenames' as const) },
  { weight: 1, arbitrary: fc.constant('restart' as const) },
  { weight: 1, arbitrary: fc.constant('otherProgram' as const) },
  { weight: 3, arbitrary: fc.record({ crashSeed: fc.nat(), losesPower: fc.boolean() }) },
);
/** Background work advances by `turns` microtasks after the action. */
const step = fc.record({ action, turns: fc.constantFrom(0, 3, 10, 25, 60, 150, 400) });
type Action = typeof action extends fc.Arbitrary<infer T> ? T : never;

function write({ store, backend }: OpenStore, action: Action): void {
  if (action === 'defragment' || action === 'denyRenames')
    backend.defragment().catch(() => undefined);
  if (typeof action === 'string' || 'crashSeed' in action) return;
  if ('compactBack' in action) {
    const revision = store.revision - action.compactBack;
    if (revision > Math.max(0, store.compactRevision))
      store.compact(revision).catch(() => undefined);
    return;
  }
  const txn = store.beginWrite();
  if ('from' in action) txn.deleteRange(utf8FromText(action.from), utf8FromText(action.to));
  else
    for (const { key, bytes, lease } of action.puts)
      txn.put(utf8FromText(key), new Uint8Array(bytes), lease);
  txn.end();
}

function denyReplacement(operation: string, path: string): void {
  if (operation === 'rename' && !path.startsWith(CHECKPOINT)) throw new DiskError('EACCES', path);
}

/** Returns whether the checkpoint was used. */
async function expectSameStore(disk: MemoryDisk): Promise<boolean> {
  const copy = disk.clone();
  const loaded = await openStore(copy, SETTINGS);
  const scanned = await openStore(disk.clone());
  expect(await describeStore(loaded)).toEqual(await describeStore(scanned));
  await loaded.close();
  expect(copy.openFiles).toBe(0);
  expect(await checkFile({ disk: copy, clock: QUICK_CLOCK }, DATABASE)).toEqual([]);
  return loaded.totals.loaded === 1;
}

test('a store opened from the checkpoint equals one opened by a full scan', async () => {
  const seen = { loads: 0, rewrites: 0, interruptedCompactions: 0 };
  const run = async (steps: readonly { action: Action; turns: number }[]): Promise<void> => {
    let disk = new MemoryDisk();
    let open = await openStore(disk, SETTINGS);
    for (const { action, turns } of steps) {
      if (action === 'denyRenames') disk.options = { before: denyReplacement };
      write(open, action);
      if (action === 'restart' || action === 'otherProgram') {
        await open.close();
        if (action === 'otherProgram') {
          const other = await openStore(disk);
          write(other, { puts: [{ key: 'k1', bytes: 10, lease: 0n }] });
          await other.close();
        }
        const hasFile = await disk.exists(CHECKPOINT);
        expect(await expectSameStore(disk)).toBe(hasFile && action === 'restart');
        open = await openStore(disk, SETTINGS);
      } else if (typeof action === 'object' && 'crashSeed' in action) {
        if (open.store.hasUnfinishedCompaction) seen.interruptedCompactions++;
        seen.rewrites += open.totals.loaded * open.totals.written;
        let state = action.crashSeed;
        const chance = () =>
          (state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0) / 2 ** 32;
        const killed = disk.clone();
        const withoutPower = disk.crash(chance);
        disk = action.losesPower ? withoutPower : killed;
        const hasFile = await disk.exists(CHECKPOINT);
        const isUsed = await expectSameStore(disk);
        // After a power failure, an older file may be back under that name.
        if (!action.losesPower) expect(isUsed).toBe(hasFile);
        if (isUsed) seen.loads++;
        open = await openStore(disk, SETTINGS);
      }
      for (let i = 0; i < turns; i++) await Promise.resolve();
    }
  };
  await fc.assert(fc.property(fc.array(step, { minLength: 30, maxLength: 70 }), run), {
    numRuns: 20,
  });
  for (const count of Object.values(seen)) expect(count).toBeGreaterThan(3);
});
