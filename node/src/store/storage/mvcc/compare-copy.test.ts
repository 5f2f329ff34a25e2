import { expect, test } from 'vitest';
import { SILENT_LOGGER, utf8FromText } from '../../../foundation/base/index.ts';
import { MvccStore } from './store.ts';
import { MemoryBackend } from './testing/memory-backend.ts';
import { QUICK_CLOCK } from './testing/quick-clock.ts';

/** `a=1` is a put, `-a` a deletion, and `3` a compaction. The first write has revision 2. */
async function storeAfter(history: string, defersCompaction: boolean) {
  const backend = new MemoryBackend();
  const options = { clock: QUICK_CLOCK, logger: SILENT_LOGGER, defersCompaction };
  const store = await MvccStore.open(backend, options);
  for (const step of history.split(' ').filter(Boolean)) {
    if (/^\d+$/.test(step)) {
      await store.compact(Number(step));
      continue;
    }
    const txn = store.beginWrite();
    const [key = '', value] = step.replace('-', '').split('=');
    if (value === undefined) txn.deleteRange(utf8FromText(key), undefined);
    else txn.put(utf8FromText(key), utf8FromText(value), 0n);
    txn.end();
  }
  return { store, backend };
}

/** The results for every combination of finished and unfinished compactions. */
async function compare(own: string, copied: string): Promise<Set<number | undefined>> {
  const results = new Set<number | undefined>();
  for (const ownDefers of [false, true]) {
    const { store } = await storeAfter(own, ownDefers);
    for (const copyDefers of [false, true])
      results.add(
        await store.revisionContradictedBy((await storeAfter(copied, copyDefers)).backend),
      );
  }
  return results;
}

test('no later state of a history contradicts an earlier one', async () => {
  const steps = 'a=1 b=1 3 a=2 -a 4 -b 6 c=1 -c a=3 8 -a 10 b=2 b=3 12 b=4'.split(' ');
  const histories = steps.map((_, count) => steps.slice(0, count).join(' '));
  const states = await Promise.all(
    histories.map((one) => Promise.all([storeAfter(one, false), storeAfter(one, true)])),
  );
  for (const [at, pair] of states.entries()) {
    for (const { store } of pair) {
      for (const { backend } of states.slice(at).flat())
        expect(await store.revisionContradictedBy(backend), histories[at]).toBeUndefined();
    }
  }
});

test.each([
  ['another value', 'a=1 a=2', 'a=1 a=3 a=2', 3],
  ['a lost last write', 'a=1 b=1', 'a=1', 3],
  ['a lost deletion of the last key', 'a=1 2 -a', 'a=1 2 b=1', 3],
  ['a lost deletion that was compacted here', 'a=1 -a b=1 -b 5', 'a=1 -a b=1', 5],
  ['another write that survived a later compaction', 'a=1 b=1', 'a=1 c=1 d=1 d=2 5', 3],
  ['a deletion that was replaced by such a write', 'a=1 -a', 'a=1 c=1 d=1 d=2 5', 3],
  ['a lost key from before both compactions', 'a=1 b=1 3', 'b=0 b=1 3', 2],
])('detects %s', async (_, own, copied, revision) => {
  expect(await compare(own, copied)).toEqual(new Set([revision]));
});

test('a difference is found after many steps', async () => {
  const shared = Array.from({ length: 2500 }, (_, i) => `k${i}=1`).join(' ');
  expect(await compare(`${shared} a=1`, `${shared} a=2`)).toEqual(new Set([2502]));
});
