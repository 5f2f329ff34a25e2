import { expect, test, vi } from 'vitest';
import { ApplierUnderTest } from '../../apply/testing/applier-under-test.ts';
import { SILENT_LOGGER, utf8FromText } from '../../../foundation/base/index.ts';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import type { KeyValue } from '../../../foundation/wire/gen/kv.ts';
import { DeleteRangeRequest, PutRequest } from '../../../foundation/wire/gen/rpc.ts';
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

test('each limit is charged until it is deleted', async () => {
  const applier = await ApplierUnderTest.start();
  const table = new LimitTable(applier.store, new FakeClock(), SILENT_LOGGER);
  const keys = ['a', 'b'].map((name) => utf8FromText(`${LIMITS_PREFIX}user/${name}`));
  for (const key of keys)
    applier.apply({ put: PutRequest.create({ key, value: utf8FromText('{"watchers":1}') }) });
  expect(table.heapBytes).toBe(2048);
  applier.apply({ deleteRange: DeleteRangeRequest.create({ key: keys[0]! }) });
  expect(table.heapBytes).toBe(1024);
});
