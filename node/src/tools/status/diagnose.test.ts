import { expect, test } from 'vitest';
import { diagnose } from './diagnose.ts';
import type { Observation } from './observation.ts';
import { DAY_MS, NOW_MS, endpointOf, memberOf, seen, silent, statusOf } from './testing.ts';

const summary = (observation: Observation): string[] =>
  diagnose(observation).map(({ severity, what }) => `${severity}: ${what}`);

test('a healthy cluster has no findings', () => {
  expect(diagnose(seen())).toEqual([]);
});

test('a failed query is not taken for a clean result', () => {
  const endpoints = [1, 2].map((i) => endpointOf(i));
  endpoints.push(endpointOf(3, { hash: undefined, hashError: 'permission denied' }));
  expect(summary(seen({ endpoints, alarmsError: 'request timed out' }))).toEqual([
    'warning: failed to list alarms: request timed out',
    'note: the data of m3 was not compared: permission denied',
  ]);
});

test('an unreachable member gives a warning with the remaining fault tolerance', () => {
  const endpoints = [endpointOf(1), endpointOf(2), silent(3)];
  expect(summary(seen({ endpoints }))).toEqual([
    'warning: m3 is unreachable; one more failure will make the cluster unavailable',
  ]);
});

test('quorum loss is critical, names the unreachable members, and suggests recovery last', () => {
  const endpoints = [endpointOf(1, { status: statusOf(1, { leader: 0n }) }), silent(2), silent(3)];
  const [finding] = diagnose(seen({ endpoints, hasQuorum: false }));
  expect(finding?.severity).toBe('critical');
  expect(finding?.what).toMatch(
    /quorum is lost: 1 of 3 voting members are reachable, but 2 are required.*m2, m3/,
  );
  expect(finding?.advice).toMatch(/^restart m2, m3.*binnacle recover/s);
});

test('reachable members without a leader indicate a peer network problem', () => {
  const endpoints = [1, 2, 3].map((i) => endpointOf(i, { status: statusOf(i, { leader: 0n }) }));
  expect(summary(seen({ endpoints, hasQuorum: false }))[0]).toMatch(
    /3 of 3 voting members are reachable, but .* no leader/,
  );
  expect(summary(seen({ hasQuorum: false }))[0]).toMatch(/read failed, but no member reports/);
});

test('with no member reachable, connection and certificate errors get different advice', () => {
  const refused = diagnose(seen({ endpoints: [silent(1)], members: [], hasQuorum: false }));
  expect(refused[0]?.advice).toContain('--endpoints lists their client URLs');
  const endpoints = [silent(1, 'unable to verify the first certificate')];
  const untrusted = diagnose(seen({ endpoints, members: [], hasQuorum: false }));
  expect(untrusted[0]?.advice).toContain('--cacert');
});

test('alarms come with the commands that clear them', () => {
  const alarms = [{ memberId: 2n, alarm: 'nospace' as const }];
  const [finding] = diagnose(seen({ alarms }));
  expect(finding?.what).toMatch(/m2 has raised NOSPACE/);
  expect(finding?.advice).toMatch(/`binnacle ctl compaction \d+`.*defrag.*alarm disarm/);
});

test('corruption without a majority blames no member', () => {
  const [finding] = diagnose(seen({ alarms: [{ memberId: 0n, alarm: 'corrupt' }] }));
  expect(finding?.what).toMatch(/whole cluster.*no majority agrees/);
  expect(finding?.advice).toMatch(/back up each version/);
});

test('differing data is critical, but a compaction in progress is not a difference', () => {
  const other = { header: statusOf(3).header, hash: 78, hashRevision: 100, compactRevision: 1 };
  const differing = [endpointOf(1), endpointOf(2), endpointOf(3, { hash: other })];
  expect(summary(seen({ endpoints: differing }))[0]).toMatch(
    /^critical: .*differs at revision 100/,
  );
  const compacted = endpointOf(3, { hash: { ...other, compactRevision: 50 } });
  expect(diagnose(seen({ endpoints: [endpointOf(1), endpointOf(2), compacted] }))).toEqual([]);
  const withoutKeys = differing.map((one) => ({ ...one, isHashAmbiguous: true }));
  expect(diagnose(seen({ endpoints: withoutKeys }))).toEqual([]);
});

test.each([
  [{ dbSize: 1.9 * 2 ** 30, dbSizeInUse: 1.8 * 2 ** 30 }, /warning: m2: .*95% of its quota/],
  [{ dbSize: 1.9 * 2 ** 30, dbSizeInUse: 2 ** 20 }, /warning: m2: .*95% of its quota/],
  [{ dbSize: 2 ** 30, dbSizeInUse: 2 ** 20 }, /note: m2: .*is unused/],
  [{ raftIndex: 3_000, raftAppliedIndex: 120 }, /warning: m2: 2880 committed entries/],
])('member status: %o', (status, expected) => {
  const endpoints = [endpointOf(1), endpointOf(2, { status: statusOf(2, status) }), endpointOf(3)];
  expect(summary(seen({ endpoints }))).toEqual([expect.stringMatching(expected)]);
});

test.each([
  [3, 'critical', /expires in 3 days/],
  [40, 'warning', /expires in 40 days/],
  [-1, 'critical', /has expired/],
])('a certificate with %i days left', (days, severity, expected) => {
  const certificate = {
    subject: 'CN=R-server',
    notBeforeMs: NOW_MS - 325 * DAY_MS,
    notAfterMs: NOW_MS + days * DAY_MS,
  };
  const endpoints = [endpointOf(1, { certificate }), endpointOf(2), endpointOf(3)];
  const [finding] = diagnose(seen({ endpoints }));
  expect(finding).toMatchObject({ severity, what: expect.stringMatching(expected) });
});

test('membership: even numbers, learners, members that never started', () => {
  const members = [1, 2, 3, 4].map(memberOf);
  const endpoints = members.map((_, i) => endpointOf(i + 1));
  expect(summary(seen({ members, endpoints }))).toEqual([
    expect.stringMatching(/warning: 4 voting members tolerate no more failures than 3/),
  ]);
  const learner = { ...memberOf(4), isLearner: true };
  const unstarted = { ...learner, name: '', clientUrls: [] };
  const three = [1, 2, 3].map(memberOf);
  expect(summary(seen({ members: [...three, learner] }))).toEqual([
    expect.stringMatching(/note: m4 is a learner/),
  ]);
  expect(summary(seen({ members: [...three, unstarted] }))).toEqual([
    expect.stringMatching(/warning: member 4 .* never started$/),
  ]);
  const voter = { ...unstarted, isLearner: false };
  expect(summary(seen({ members: [memberOf(1), memberOf(2), voter] }))).toContainEqual(
    expect.stringMatching(/warning: member 4 .* never started; it counts towards quorum/),
  );
});

test('old or missing backups are reported with the last error', () => {
  const file = 'status.json';
  const backup = { file, lastVerifiedMs: NOW_MS - 5 * DAY_MS, lastError: 'no such bucket' };
  expect(summary(seen({ backup }))).toEqual([
    'warning: the last verified backup is 5 days old: no such bucket',
  ]);
  const never = { file, lastVerifiedMs: undefined, lastError: undefined };
  expect(summary(seen({ backup: never }))).toEqual(['warning: no backup has been verified yet']);
  const fresh = { file, lastVerifiedMs: NOW_MS - DAY_MS, lastError: undefined };
  expect(diagnose(seen({ backup: fresh }))).toEqual([]);
  expect(summary(seen({ backup: { ...never, damage: 'is not valid JSON' } }))).toEqual([
    'warning: the backup status is damaged (is not valid JSON)',
  ]);
});

test('a full audit disk is named, and no restore is recommended', () => {
  const audit = { isBlocking: true, reason: 'the audit log cannot be written: ENOSPC' };
  const endpoints = [{ ...silent(1), audit }];
  const findings = diagnose(seen({ endpoints, members: [], hasQuorum: false }));
  expect(findings).toMatchObject([
    { severity: 'critical', what: expect.stringContaining('audit log') },
  ]);
  expect(JSON.stringify(findings)).not.toMatch(/restore|recover/);
  // The member still votes.
  expect(diagnose(seen({ endpoints: [...endpoints, endpointOf(2), endpointOf(3)] }))).toMatchObject(
    [{ state: 'audit-blocking' }],
  );
});

test('a member that requires authentication is not reported as down', () => {
  const endpoints = [
    { ...silent(1, 'etcdserver: user name is empty'), needsLogin: true },
    silent(2),
  ];
  expect(summary(seen({ endpoints, members: [], hasQuorum: false }))).toEqual([
    expect.stringMatching(/^warning: .*10.0.0.1:2379 is up, but .* login/),
    expect.stringMatching(/^warning: .*10.0.0.2:2379 is unreachable/),
  ]);
});
