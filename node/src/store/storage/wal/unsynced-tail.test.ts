import { expect, test } from 'vitest';
import { UnsyncedTail } from './unsynced-tail.ts';
import { RecordType } from './format.ts';
import { BATCH_BYTES } from './group-commit.ts';

const MB = 1_000_000;
const { Crc, Entry, Metadata, Snapshot, State } = RecordType;

/** The start of the unsynced tail after records of these types and lengths. */
function unsyncedFromAfter(records: readonly (readonly [number, number])[]): number {
  const unsyncedTail = new UnsyncedTail();
  let at = 0;
  for (const [type, length] of records) unsyncedTail.add(type, at, (at += length));
  return unsyncedTail.from;
}

const head = [
  [Crc, 100],
  [Metadata, 100],
] as const;

test('a segment with one run of entries may be entirely unsynced', () => {
  expect(unsyncedFromAfter(head)).toBe(0);
  expect(unsyncedFromAfter([...head, [Entry, 20 * MB], [Entry, 20 * MB], [State, 50]])).toBe(0);
});

test('a long run of entries may be entirely unsynced, because it may be one batch', () => {
  const before = [...head, [Entry, 10 * MB], [State, 50]] as const;
  const long = [...before, [Entry, 9 * MB], [Entry, 9 * MB], [State, 50]] as const;
  expect(unsyncedFromAfter(long)).toBeLessThanOrEqual(200 + 10 * MB);
  expect(unsyncedFromAfter(long)).toBe(200 + 10 * MB + 50 - 2 * BATCH_BYTES);
});

test('runs just before the last one may share its batch, as may hard states and snapshots', () => {
  const first = [...head, [Entry, 10 * MB]] as const;
  const many = Array.from({ length: 200_000 }, () => [State, 50] as const);
  expect(unsyncedFromAfter([...first, ...many, [Entry, 10], [State, 50]])).toBe(200 + 10 * MB);
  const short = [...first, [State, 50], [Entry, 10], [Snapshot, 90], [Entry, 10]] as const;
  expect(unsyncedFromAfter(short)).toBe(200 + 10 * MB + 50 + 10 + 90 - 2 * BATCH_BYTES);
});
