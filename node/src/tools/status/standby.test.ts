import { expect, test } from 'vitest';
import type { ReportedCode } from '../../foundation/wire/member-states.ts';
import { diagnose } from './diagnose.ts';
import type { EndpointObservation } from './observation.ts';
import { DAY_MS, NOW_MS, endpointOf, seen, silent } from './testing.ts';

const reportOf = (i: number, code: ReportedCode, detail: string) => ({
  name: `m${i}`,
  memberId: '',
  states: [{ code, detail }],
  stoppedPeers: [],
});
const following = (i: number, code: ReportedCode = 'standby'): EndpointObservation => ({
  ...silent(i),
  report: reportOf(i, code, 'lag 0.4 s'),
});
const backup = { file: 'status.json', lastVerifiedMs: NOW_MS - 30 * DAY_MS, lastError: undefined };
const standby = (...endpoints: EndpointObservation[]) =>
  diagnose(seen({ endpoints, members: [], hasQuorum: false, backup }));

test('a healthy standby has only notes with its lag, although it has no quorum and no backup', () => {
  expect(standby(following(1), following(2))).toMatchObject([
    { severity: 'note', what: expect.stringMatching(/^m1 .*standby.*lag 0.4 s$/) },
    { severity: 'note', what: expect.stringMatching(/^m2 /) },
  ]);
});

test('a member of a standby that is stalled or down is a warning', () => {
  expect(standby(following(1), following(2, 'standby-stalled'), silent(3))).toMatchObject([
    { severity: 'warning', state: 'standby-stalled' },
    { severity: 'warning', what: expect.stringContaining('10.0.0.3:2379, a member of') },
    { severity: 'note', state: 'standby' },
  ]);
});

test('backups are overdue only until the cluster steps down', () => {
  expect(diagnose(seen({ backup }))).toMatchObject([{ severity: 'warning' }]);
  const endpoints = [1, 2, 3].map((i) =>
    endpointOf(i, { report: reportOf(i, 'stepped-down', '') }),
  );
  expect(diagnose(seen({ endpoints, backup })).map(({ state }) => state)).toEqual(
    Array(3).fill('stepped-down'),
  );
});
