import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { SILENT_LOGGER, bytesFromLatin1 } from '../../../foundation/base/index.ts';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import { MvccStore } from '../../../store/storage/index.ts';
import { MemoryBackend } from '../../../store/storage/mvcc/testing/memory-backend.ts';
import { clusterReader, pairsOf, storeReader } from './key-pairs.ts';

async function storeWith(keys: readonly string[], valueBytes = 0): Promise<MvccStore> {
  const options = { clock: new FakeClock(), logger: SILENT_LOGGER };
  const store = await MvccStore.open(new MemoryBackend(), options);
  const txn = store.beginWrite();
  for (const key of keys) txn.put(bytesFromLatin1(key), new Uint8Array(valueBytes), 0n);
  txn.end();
  return store;
}

/** Also returns the number of keys in each response. */
function clientOf(store: MvccStore) {
  const pages: number[] = [];
  const range = async (key: Uint8Array, options: { rangeEnd: Uint8Array }) => {
    const result = store.range(key, options.rangeEnd, options as object);
    pages.push(result.kvs.length);
    return { ...result, more: result.count > result.kvs.length };
  };
  return { client: { range }, pages };
}

const selecting = (prefixes: string[]) => ({ prefixes, namespaces: [], kubernetesPrefix: '' });
const name = fc.string({ unit: fc.constantFrom(...'\0ab\xff'), minLength: 1, maxLength: 4 });
const names = fc.uniqueArray(name, { maxLength: 300, size: 'max' });

test('each selected key of either side is listed once, in order, with the sides that have it', async () => {
  const prefixes = fc.subarray(['a', 'ab', 'b']);
  const property = fc.asyncProperty(names, names, prefixes, async (earlier, later, selected) => {
    const left = storeReader({ store: await storeWith(earlier) });
    const right = clusterReader(clientOf(await storeWith(later)).client);
    const pairs = await Array.fromAsync(pairsOf(left, right, selecting(selected)));
    const expected = [...new Set([...earlier, ...later])]
      .filter((key) => selected.length === 0 || selected.some((one) => key.startsWith(one)))
      .sort();
    expect(pairs.map(({ key, before, after }) => [key, !!before, !!after])).toEqual(
      expected.map((key) => [key, earlier.includes(key), later.includes(key)]),
    );
  });
  await fc.assert(property, { numRuns: 25 });
});

test('large values are read in small pages', async () => {
  const keys = Array.from({ length: 40 }, (_, i) => `${i}`);
  const { client, pages } = clientOf(await storeWith(keys, 1_000_000));
  const nothing = storeReader({ store: await storeWith([]) });
  await Array.fromAsync(pairsOf(nothing, clusterReader(client), selecting([])));
  expect(pages).toEqual([16, 5, 5, 5, 5, 4]);
});
