import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { SILENT_LOGGER } from '../../../foundation/base/index.ts';
import { realWorld } from '../../../foundation/platform/index.ts';
import { claimRestoredData, markRestoredAs, rejectMisplacedData } from './misplaced-data.ts';

test.each([
  ['restored', 'restored/a'],
  ['restored/a', 'restored'],
])('data that was restored into %s is not ignored by a start on %s', async (restored, given) => {
  const root = mkdtempSync(join(tmpdir(), 'binnacle-misplaced-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  mkdirSync(join(root, restored, 'member/snap'), { recursive: true });
  writeFileSync(join(root, restored, 'member/snap/db'), '');
  const start = (name: string) => rejectMisplacedData(realWorld().disk, join(root, given), name);
  await expect(start('a')).rejects.toThrow(`--data-dir ${join(root, restored)},`);
  await start('b');
  writeFileSync(join(root, restored, 'member/lock'), '');
  await start('a');
});

test.each([
  { restoredAs: 'a', hasRun: false, isMoved: true },
  { restoredAs: 'a', hasRun: true, isMoved: false },
  { restoredAs: 'b', hasRun: false, isMoved: false },
  { restoredAs: undefined, hasRun: false, isMoved: false },
])('a start on DIR/NAME takes only its own unused restore from DIR: %o', async (given) => {
  const root = mkdtempSync(join(tmpdir(), 'binnacle-misplaced-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  mkdirSync(join(root, 'member/snap'), { recursive: true });
  if (given.restoredAs !== undefined) await markRestoredAs(root, given.restoredAs);
  if (given.hasRun) writeFileSync(join(root, 'member/lock'), '');
  await claimRestoredData(join(root, 'a'), 'a', SILENT_LOGGER);
  expect(existsSync(join(root, 'a/member/snap'))).toBe(given.isMoved);
  expect(existsSync(join(root, 'member'))).toBe(!given.isMoved);
});
