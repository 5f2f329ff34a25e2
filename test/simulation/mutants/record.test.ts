import { expect, test } from 'vitest';
import { MUTANTS } from './catalog.ts';
import { readRecord } from './record.ts';

test('the record refers only to existing mutants', async () => {
  const names = new Set(MUTANTS.map(({ name }) => name));
  expect([...(await readRecord()).keys()].filter((name) => !names.has(name))).toEqual([]);
});
