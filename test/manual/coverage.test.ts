// Each shell block of the pages in RUN_PAGES is run by a scenario, or listed in not-run.ts with the
// reason.
import { expect, test } from 'vitest';
import { RUN_PAGES, blocksOf } from '../support/manual.ts';
import { NOT_RUN } from './not-run.ts';
import { idsOf } from './reader.ts';
import { KUBERNETES, LOCAL } from './scenarios.ts';
import { tutorial } from './tutorial.ts';

const blocks = RUN_PAGES.flatMap((path) => blocksOf(path)).map(({ id }) => id);
const run = new Set([...LOCAL, ...KUBERNETES, tutorial].flatMap(idsOf));
const listed = [...run, ...Object.values(NOT_RUN).flat()];

test('each block is in a scenario or in not-run.ts', () => {
  expect(blocks.filter((id) => !listed.includes(id))).toEqual([]);
});

test('each listed block exists, and is in only one of the lists', () => {
  expect(listed.filter((id, i) => !blocks.includes(id) || listed.indexOf(id) < i)).toEqual([]);
});
