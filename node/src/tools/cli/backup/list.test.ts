import { expect, test, vi } from 'vitest';
import { VERIFIED, manifestAt } from '../../../operations/backup/testing/manifests.ts';
import { parseLine } from '../../terminal/flags.ts';
import { WRITE_OUT } from '../../terminal/output.ts';
import { stateRows } from '../restore/point-text.ts';
import { coverageText, printBackups } from './list.ts';

// Writes continued between the member's status and the start of the snapshot.
const verified = manifestAt('2026-01-02T00:00:00Z', {
  verified: { ...VERIFIED, revision: 14, keys: 5 },
});
const unverified = manifestAt('2026-01-01T00:00:00Z');

function printed(format: string, backups = [verified, unverified]): string {
  using write = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  printBackups(parseLine(['--write-out', format], [WRITE_OUT]).flags, backups);
  return write.mock.calls.map(([text]) => text).join('');
}

test('the list shows what verification found, and otherwise the state before the snapshot', () => {
  const [, first, second] = printed('simple').split('\n');
  expect(first).toMatch(/-000000 +14 +5 /);
  expect(second).toMatch(/-000000 +10 +2 /);
});

test('the list shows which backups are compressed, if any is', () => {
  const compressed = manifestAt('2026-01-03T00:00:00Z', { compression: 'zstd' });
  const [header = '', ...rows] = printed('simple', [compressed, verified]).trim().split('\n');
  const column = rows.map((row) => row.slice(header.indexOf('compressed')).split(' ')[0]);
  expect(column).toEqual(['zstd', 'no']);
  expect(printed('simple')).not.toContain('compressed');
});

test('the period that a restore leaves is not shown as a GAP', () => {
  const gap = { timeline: '', cluster: '', from: '', to: '', state: 'gap', reason: 'why' } as const;
  expect(coverageText(gap)).toBe('GAP: why');
  expect(coverageText({ ...gap, isExpected: true })).toBe('between timelines: why');
});

test('the JSON output has the manifests unchanged', () => {
  expect(JSON.parse(printed('json'))).toEqual([verified, unverified]);
});

test('a restore plan shows the same figures', () => {
  const point = { backup: verified, log: undefined, revision: 10, warnings: [] };
  expect(stateRows({ point, now: new Date() })).toEqual([['holds', 'revision 14, 5 keys']]);
});
