import { expect, test, vi } from 'vitest';
import {
  MemoryPool,
  SILENT_LOGGER,
  runToCompletion,
  concatBytes,
  textFromUtf8,
  utf8FromText,
} from '../../../foundation/base/index.ts';
import { decode } from '../../../foundation/wire/index.ts';
import { KeyValue } from '../../../foundation/wire/gen/kv.ts';
import { MvccStore } from './store.ts';
import { MemoryBackend } from './testing/memory-backend.ts';
import { QUICK_CLOCK } from './testing/quick-clock.ts';

/** Keys written in random order. Each value starts with its key's number. */
async function scattered(count: number, valueBytes: number) {
  const clock = QUICK_CLOCK;
  const store = await MvccStore.open(new MemoryBackend(), { clock, logger: SILENT_LOGGER });
  for (let i = 0; i < count; i++) {
    const key = utf8FromText(String((i * 7919) % count).padStart(5, '0'));
    const txn = store.beginWrite();
    txn.put(key, concatBytes([key, new Uint8Array(valueBytes)]), 0n);
    txn.end();
  }
  const memory = new MemoryPool(clock, 64 * 1024);
  const take = vi.spyOn(memory, 'take');
  const release = vi.spyOn(memory, 'release');
  const read: number[] = [];
  const add = (encoded: Uint8Array) =>
    void read.push(Number(textFromUtf8(decode(KeyValue, encoded).value.subarray(0, 5))));
  const steps = store.openRange(Uint8Array.of(0), Uint8Array.of(0)).read({ add }, memory);
  return { store, steps, read, take, release };
}

test.each([
  ['more keys', 70_000, 0],
  ['more bytes', 2300, 32_000],
])(
  'scattered keys are returned in order, with %s than the read-ahead window holds',
  async (_, count, valueBytes) => {
    const { steps, read, take, release } = await scattered(count, valueBytes);
    runToCompletion(steps);
    expect(read).toHaveLength(count);
    expect(read.findIndex((number, at) => number !== at)).toBe(-1);
    expect(take).toHaveBeenCalled();
    expect(take.mock.calls.length).toBeLessThan(1100);
    expect(release).toHaveBeenCalledTimes(take.mock.calls.length);
  },
);

test('a cursor fails if its store is replaced, and releases its read-ahead memory', async () => {
  const { store, steps, take, release } = await scattered(2000, 100);
  steps.next();
  await store.restore(new MemoryBackend());
  expect(() => steps.next()).toThrow('compacted');
  expect([take.mock.calls.length, release.mock.calls.length]).toEqual([1, 1]);
});
