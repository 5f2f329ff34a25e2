import { expect, test } from 'vitest';
import { parseLine } from '../terminal/flags.ts';
import { RESTORE_FLAGS, restoreArguments } from './change-flags.ts';

test.each([['--force'], ['--on-conflict=keep']])('restore forwards only %s to its Jobs', (flag) => {
  const { words, flags } = parseLine([flag], RESTORE_FLAGS);
  expect(restoreArguments(words, flags).options).toEqual([flag]);
});
