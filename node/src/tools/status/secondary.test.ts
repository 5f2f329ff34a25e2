import { expect, test } from 'vitest';
import { backupFindings } from './backups.ts';
import type { BackupObservation } from './observation.ts';
import { DAY_MS, NOW_MS, endpointOf, seen, statusOf } from './testing.ts';

const FRESH: BackupObservation = {
  file: 'status.json',
  lastVerifiedMs: NOW_MS,
  lastError: undefined,
  lastVerified: { name: 'b1', revision: 90 },
};

function findings(secondary: Partial<BackupObservation>, revision = 100): string[] {
  const status = statusOf(1, { header: { ...statusOf(1).header, revision } });
  const endpoints = [endpointOf(1, { status })];
  const secondaryBackup = { ...FRESH, ...secondary };
  return backupFindings(seen({ endpoints, backup: FRESH, secondaryBackup })).map(
    ({ what }) => what,
  );
}

test('a failing or overdue secondary is reported although the first destination works', () => {
  expect(findings({})).toEqual([]);
  expect(findings({ lastError: 'denied' })).toEqual(['the last secondary backup failed: denied']);
  const lastVerifiedMs = NOW_MS - 6 * DAY_MS;
  expect(findings({ lastVerifiedMs, maxAgeHours: 200 })).toEqual([]);
  expect(findings({ lastVerifiedMs, maxAgeHours: 50 })).toEqual([
    'the last verified secondary backup is 6 days old',
  ]);
});

test('a full volume is reported for two days after it has evicted a backup', () => {
  const after = (days: number) =>
    backupFindings(seen({ backup: { ...FRESH, lastEvictionMs: NOW_MS - days * DAY_MS } }));
  expect(after(1)).toMatchObject([{ what: expect.stringContaining('volume is full') }]);
  expect(after(2)).toEqual([]);
});

test('a restore is reported until a secondary backup follows it', () => {
  const restored = 1_000_000_100;
  const warning = [expect.stringContaining('restored after its last secondary backup')];
  const lastVerified = { name: 'b2', revision: restored - 10 };
  expect(findings({}, restored)).toEqual(warning);
  expect(findings({ lastVerified }, restored)).toEqual([]);
  expect(findings({ lastVerified }, 2 * restored)).toEqual(warning);
});

test('a cluster that lacks the data of a secondary backup is reported', () => {
  expect(findings({ replaces: 'b0' })).toEqual([
    expect.stringMatching(/empty: secondary backup b0$/),
  ]);
});

test('a destination that deletes nothing to protect the other is reported', () => {
  expect(findings({ notPrunedBecause: 'both are the same place. Move one' })).toEqual([
    'old secondary backups are not deleted: both are the same place',
  ]);
});
