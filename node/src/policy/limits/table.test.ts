import { expect, test, vi } from 'vitest';
import { ApplierUnderTest } from '../../apply/testing/applier-under-test.ts';
import { SILENT_LOGGER, utf8FromText, type Logger } from '../../base/index.ts';
import { FakeClock } from '../../base/testing/fake-clock.ts';
import type { KeyValue } from '../../wire/gen/kv.ts';
import { PutRequest } from '../../wire/gen/rpc.ts';
import { LIMITS_PREFIX } from './limit.ts';
import { LimitTable } from './table.ts';

test('the values under the prefix of the limits are read one at a time', async () => {
  const applier = await ApplierUnderTest.start();
  for (const name of ['a', 'b', 'c']) {
    const key = utf8FromText(LIMITS_PREFIX + name);
    applier.apply({ put: PutRequest.create({ key, value: new Uint8Array(1000) }) });
  }
  const range = vi.spyOn(applier.store, 'range');
  expect(new LimitTable(applier.store, new FakeClock(), SILENT_LOGGER).isEmpty).toBe(true);
  const values = range.mock.results.map(({ value }) =>
    value.kvs.filter((kv: KeyValue) => kv.value.length),
  );
  expect(values.map(({ length }) => length)).toEqual([1, 1, 1]);
});

test('limits beyond 32 MiB are ignored with one warning', async () => {
  const applier = await ApplierUnderTest.start();
  const nameOf = (i: number) => String(10 + i).padEnd(1024 * 1024, 'x');
  for (let i = 0; i < 34; i++) {
    const key = utf8FromText(`${LIMITS_PREFIX}user/${nameOf(i)}`);
    applier.apply({ put: PutRequest.create({ key, value: utf8FromText('{"watchers":1}') }) });
  }
  const warn = vi.fn<Logger['warn']>();
  const table = new LimitTable(applier.store, new FakeClock(), { ...SILENT_LOGGER, warn });
  expect([30, 31].map((i) => table.subjectsOf(nameOf(i), '', []).size)).toEqual([1, 0]);
  expect(warn).toHaveBeenCalledOnce();
});
