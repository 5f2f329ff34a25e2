import { expect, test } from 'vitest';
import { IGNORES_TOKEN } from '../../foundation/client/archive-summary.ts';
import type { ArchiveStatus } from '../../foundation/client/index.ts';
import { archiveFindings } from './archive.ts';

function findings(changes: Partial<ArchiveStatus>): string[] {
  const archive = {
    timeline: '0001-7f3a01c2',
    isExpired: false,
    archivedIndex: 10,
    archivedMs: Date.parse('2026-03-01T10:00:00.250Z'),
    lagMs: 900,
    sinceReportMs: 1_000,
    retainedBytes: 0,
    error: '',
    ...changes,
  };
  return archiveFindings({ archive }).map(({ what, advice }) => `${what} -> ${advice}`);
}

test('an archive that is off or keeps up is not a finding', () => {
  expect(archiveFindings({})).toEqual([]);
  expect(findings({})).toEqual([]);
});

test('a lag is reported with the restorable point and the archiver’s error', () => {
  expect(findings({ lagMs: 180_000, error: 'access denied' })[0]).toContain(
    '3 min behind, restorable until 2026-03-01T10:00:00Z (timeline 0001-7f3a01c2); access denied',
  );
});

test('a rejected token is blamed on the setting, unless the archive is behind too', () => {
  const error = `stepping down failed: ${IGNORES_TOKEN}, because it has been used`;
  expect(findings({ error })[0]).toContain('-> remove standby.stepDownFor');
  expect(findings({ error, lagMs: 180_000 })[0]).toContain('-> check that the archiver');
});

test('a stopped archiver is reported even if the cluster is idle', () => {
  expect(findings({ lagMs: 0, sinceReportMs: 600_000 })[0]).toMatch(
    /no archiver has reported for 10 min.*--disable/,
  );
});
