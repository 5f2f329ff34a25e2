// Compares the sizes tracked by the index with a recount of the backend.
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { SILENT_LOGGER, utf8FromText } from '../../../foundation/base/index.ts';
import { keyOfEncoded } from './encoded.ts';
import type { KeyValueBackend } from './key-value-backend.ts';
import { MvccStore } from './store.ts';
import { QUICK_CLOCK } from './testing/quick-clock.ts';
import { reopenFile, reopenMemory, type Reopen } from './testing/reopen.ts';

const OPTIONS = { clock: QUICK_CLOCK, logger: SILENT_LOGGER, compactionBatchLimit: 50 };
const PREFIXES = ['', 'a/', 'b/', 'b/1', 'c/', 'd'];

/** Enough keys for index leaves to split and merge. */
const key = fc
  .tuple(fc.constantFrom('a/', 'b/', 'c/'), fc.nat(400))
  .map(([prefix, n]) => prefix + n);
const step = fc.oneof(
  {
    weight: 6,
    arbitrary: fc.record({ put: fc.array(key, { maxLength: 90 }), bytes: fc.nat(300) }),
  },
  { weight: 2, arbitrary: fc.record({ from: key, to: key }) },
  { weight: 2, arbitrary: fc.record({ compactBack: fc.nat(5) }) },
  { weight: 1, arbitrary: fc.constant('reopen' as const) },
  { weight: 1, arbitrary: fc.constant('restore' as const) },
);

function endOf(prefix: string): string {
  if (prefix === '') return '';
  return prefix.slice(0, -1) + String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1);
}

function recount(backend: KeyValueBackend, prefix: string) {
  const size = { keys: 0, liveBytes: 0, historyBytes: 0 };
  const newest = new Map<string, { bytes: number; isDeleted: boolean }>();
  let all = 0;
  backend.bucket('key').forEach(new Uint8Array(0), undefined, (revision, value) => {
    const name = keyOfEncoded(value);
    if (!name.startsWith(prefix)) return;
    all += revision.length + value.length;
    newest.set(name, { bytes: revision.length + value.length, isDeleted: revision.length === 18 });
  });
  for (const { bytes, isDeleted } of newest.values()) {
    if (isDeleted) continue;
    size.keys++;
    size.liveBytes += bytes;
  }
  return { ...size, historyBytes: all - size.liveBytes };
}

async function runHistories(newReopen: () => Reopen, numRuns: number): Promise<void> {
  await fc.assert(
    fc.property(fc.array(step, { minLength: 10, maxLength: 60 }), async (steps) => {
      const reopen = newReopen();
      let backend = await reopen();
      let store = await MvccStore.open(backend, OPTIONS);
      for (const one of steps) {
        if (one === 'reopen') {
          backend = await reopen();
          store = await MvccStore.open(backend, OPTIONS);
        } else if (one === 'restore') {
          backend = await reopen();
          await store.restore(backend);
        } else if ('compactBack' in one) {
          const revision = store.revision - one.compactBack;
          if (revision > Math.max(0, store.compactRevision)) await store.compact(revision);
        } else {
          const txn = store.beginWrite();
          if ('put' in one)
            for (const each of one.put) txn.put(utf8FromText(each), new Uint8Array(one.bytes), 0n);
          else txn.deleteRange(utf8FromText(one.from), utf8FromText(one.to));
          txn.end();
        }
        for (const prefix of PREFIXES)
          expect(store.sizeOf(prefix, endOf(prefix))).toEqual(recount(backend, prefix));
      }
      await store.close();
    }),
    { numRuns, seed: 23 },
  );
}

test('keys, live bytes and history bytes match a recount after any change, compaction and restart', () =>
  runHistories(reopenMemory, 40));

test('sizes also match a recount on the real backend', () => runHistories(reopenFile, 15));
