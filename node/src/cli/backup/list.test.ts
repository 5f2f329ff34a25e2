import { expect, test, vi } from 'vitest';
import { VERIFIED, manifestAt } from '../../backup/testing/manifests.ts';
import { stateRows } from '../restore/point-text.ts';
import { printBackups } from './list.ts';

// Writes continued between the member's status and the start of the snapshot.
const verified = manifestAt('2026-01-02T00:00:00Z', {
  verified: { ...VERIFIED, revision: 14, keys: 5 },
});
const unverified = manifestAt('2026-01-01T00:00:00Z');

function printed(format: string): string {
  using write = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  printBackups({ choice: () => format } as never, [verified, unverified]);
  return write.mock.calls.map(([text]) => text).join('');
}

test('the list shows what verification found, and otherwise the state before the snapshot', () => {
  const [, first, second] = printed('simple').split('\n');
  expect(first).toMatch(/-000000 +14 +5 /);
  expect(second).toMatch(/-000000 +10 +2 /);
});

test('the JSON output has the manifests unchanged', () => {
  expect(JSON.parse(printed('json'))).toEqual([verified, unverified]);
});

test('a restore plan shows the same figures', () => {
  const point = { backup: verified, log: undefined, revision: 10, warnings: [] };
  expect(stateRows({ point, now: new Date() })).toEqual([['holds', 'revision 14, 5 keys']]);
});
