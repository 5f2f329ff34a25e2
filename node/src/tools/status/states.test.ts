import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { stateReportIn, type ReportedCode } from '../../foundation/wire/member-states.ts';
import { diagnose } from './diagnose.ts';
import type { EndpointObservation, Observation } from './observation.ts';
import { STATES, type StateCode } from './states.ts';
import { endpointOf, memberOf, seen, silent, statusOf } from './testing.ts';

const REPORT = { name: 'm3', memberId: '3', states: [], stoppedPeers: [] };
const HEALTHY = { memoryUsage: 0.1, forMemory: 0, forLimits: 0 };
const INTACT = { isDamaged: false, hasNoMajority: false, rebuiltAtMs: 0, checksumCoverage: 1 };
const FULL = { ...HEALTHY, memoryUsage: 1.2 };

const third = (one: EndpointObservation, more: Partial<Observation> = {}): Observation =>
  seen({ endpoints: [endpointOf(1), endpointOf(2), one], ...more });
const serving = (changes: Partial<EndpointObservation>) => third(endpointOf(3, changes));
const reporting = (code: ReportedCode) => ({ ...REPORT, states: [{ code, detail: 'why' }] });
const starting = (code: ReportedCode) => third({ ...silent(3), report: reporting(code) });
const alarmed = (alarm: 'nospace' | 'corrupt', changes: Partial<EndpointObservation>) =>
  third(endpointOf(3, changes), { alarms: [{ memberId: 3n, alarm }] });

function stopped(code: ReportedCode, own = silent(3)): Observation {
  const stoppedPeers = [{ memberId: '3', code, detail: 'why' }];
  const report = { ...REPORT, name: 'm1', memberId: '1', stoppedPeers };
  return seen({ endpoints: [endpointOf(1, { report }), endpointOf(2), own] });
}

const CASES: Record<Exclude<StateCode, 'cluster-replaced'>, Observation> = {
  loading: starting('loading'),
  'data-lost': starting('data-lost'),
  rebuilding: starting('rebuilding'),
  'stale-disk-check': starting('stale-disk-check'),
  'stale-disk': starting('stale-disk'),
  'missing-entries': starting('missing-entries'),
  'history-conflict': starting('history-conflict'),
  'waiting-for-quorum': starting('waiting-for-quorum'),
  'catching-up': starting('catching-up'),
  'not-admitted': starting('not-admitted'),
  'installing-snapshot': serving({ report: reporting('installing-snapshot') }),
  'snapshot-not-stored': starting('snapshot-not-stored'),
  'not-advancing': serving({ report: reporting('not-advancing') }),
  'writes-suspended': serving({ report: reporting('writes-suspended') }),
  standby: starting('standby'),
  'standby-stalled': starting('standby-stalled'),
  'stepped-down': serving({ report: reporting('stepped-down') }),
  diverged: stopped('diverged'),
  'start-failed': stopped('start-failed'),
  'no-leader': serving({ status: statusOf(3, { leader: 0n }) }),
  'memory-full': serving({ rejections: FULL }),
  'memory-rejections': serving({ rejections: { ...HEALTHY, forMemory: 2 } }),
  'nospace-quota': alarmed('nospace', {
    rejections: HEALTHY,
    status: statusOf(3, { dbSize: 2 ** 31 }),
  }),
  'nospace-memory': alarmed('nospace', { rejections: FULL }),
  'nospace-resolved': alarmed('nospace', { rejections: HEALTHY }),
  corrupt: alarmed('corrupt', {}),
  damaged: serving({ dataCheck: { ...INTACT, isDamaged: true } }),
  'damaged-alone': seen({
    members: [memberOf(3)],
    endpoints: [endpointOf(3, { dataCheck: { ...INTACT, isDamaged: true } })],
  }),
  'no-majority': serving({ dataCheck: { ...INTACT, hasNoMajority: true } }),
  'apply-backlog': serving({ status: statusOf(3, { raftIndex: 9_000 }) }),
  'disk-stalled': serving({ disk: 'stalled' }),
  'audit-blocking': serving({ audit: { isBlocking: true, reason: 'ENOSPC' } }),
  'limit-rejections': serving({ rejections: { ...HEALTHY, forLimits: 2 } }),
  learner: seen({
    endpoints: [1, 2, 3, 4].map((id) => endpointOf(id)),
    members: [1, 2, 4].map(memberOf).concat({ ...memberOf(3), isLearner: true }),
  }),
};

test.each(Object.entries(CASES))('a member in the state %s is named', (state, observation) => {
  const findings = diagnose(observation);
  expect(findings.filter((one) => one.state === state)).toMatchObject([
    { what: expect.stringMatching(/^m3 /) },
  ]);
  expect(JSON.stringify(findings)).not.toMatch(/restart the member|restart m3/);
});

test('the manual lists every state', () => {
  const page = new URL('../../../../docs/reference/doctor.md', import.meta.url);
  const text = readFileSync(page, 'utf8');
  expect(Object.keys(STATES).filter((code) => !text.includes(`\`${code}\``))).toEqual([]);
});

test('a NOSPACE alarm for lack of memory gets no advice about the quota', () => {
  expect(JSON.stringify(diagnose(CASES['nospace-memory']))).not.toMatch(/quota|defrag/);
});

test('members that all wait are not reported as down or disconnected', () => {
  const endpoints = [{ ...silent(3), report: reporting('stale-disk-check') }, silent(1)];
  expect(diagnose(seen({ endpoints, members: [], hasQuorum: false }))).toMatchObject([
    { state: 'stale-disk-check' },
    { what: expect.stringContaining('10.0.0.1:2379 is unreachable') },
  ]);
  const leaderless = diagnose({ ...CASES['history-conflict'], hasQuorum: false });
  expect(JSON.stringify(leaderless)).not.toContain('cannot reach each other');
});

test('the reason for an exit is dropped once the member responds again', () => {
  expect(diagnose(stopped('diverged', endpointOf(3)))).toEqual([]);
});

test('a state of a later version is shown as it is', () => {
  const report = stateReportIn('{"states":[{"code":"constructor","detail":7}],"stoppedPeers":[]}');
  expect(diagnose(serving({ report }))).toMatchObject([
    { severity: 'warning', what: expect.stringMatching(/does not know: constructor$/) },
  ]);
});

test.each(['', '404 page not found', 'null', '[]', '{"states":1}'])(
  '%j is not a report',
  (text) => {
    expect(stateReportIn(text)).toBeUndefined();
  },
);

test.each([
  [[0, 0, 3 * 86_400_000], 5, ['clock skew: the time on m3 is 3 days ahead of that on m1, m2']],
  [
    [-600_000, -600_000, -600_000],
    5,
    ['clock skew: the time on this machine is 10 minutes ahead of that on m1, m2, m3'],
  ],
  [[0, 0, 2_500], 2_000, []],
])('clock offsets of %j ms, measured within %d ms', (offsets, latencyMs, expected) => {
  const endpoints = offsets.map((minMs, i) =>
    endpointOf(i + 1, { clockOffset: { minMs, maxMs: minMs + latencyMs } }),
  );
  expect(diagnose(seen({ endpoints })).map(({ what }) => what)).toEqual(expected);
});

test.each(['waiting-for-quorum', 'stale-disk-check', 'stale-disk'] as const)(
  '%s advises starting only members that are down',
  (code) => {
    const adviceIn = (observed: Observation) =>
      diagnose(observed).find(({ state }) => state === code)?.advice;
    expect(adviceIn(starting(code))).toMatch(/^the other members .*check the network/);
    const endpoints = [silent(1), silent(2), { ...silent(3), report: reporting(code) }];
    expect(adviceIn(seen({ endpoints, hasQuorum: false }))).toMatch(/^start /);
  },
);
