import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { formatId } from '../../foundation/base/index.ts';
import type { MemberProgress, ReportedCode } from '../../foundation/wire/member-states.ts';
import { diagnose } from './diagnose.ts';
import type { EndpointObservation, Observation } from './observation.ts';
import { endpointOf, memberOf, seen, silent, statusOf } from './testing.ts';

/** `waiting` is cut off and has restarted. `hidden` works, but doctor cannot reach it. */
const FATES = ['working', 'hidden', 'down', 'isolated', 'waiting', 'stalled', 'behind'] as const;
type Fate = (typeof FATES)[number];
type Version = 'etcd' | '0.4' | 'current';

interface Cluster {
  readonly fates: readonly Fate[];
  readonly versions?: readonly Version[];
  /** Authentication is enabled, and doctor has no login. */
  readonly needsLogin?: boolean;
}

const PROGRESS: Record<Fate, MemberProgress> = {
  working: 'advancing',
  hidden: 'advancing',
  stalled: 'stalled',
  behind: 'stalled',
  down: 'unreachable',
  isolated: 'unreachable',
  waiting: 'unreachable',
};
const CODES: Partial<Record<Fate, ReportedCode>> = {
  waiting: 'waiting-for-quorum',
  behind: 'not-advancing',
};

const isQuorum = (fates: readonly Fate[], ...counted: MemberProgress[]): boolean =>
  2 * fates.filter((fate) => counted.includes(PROGRESS[fate])).length > fates.length;

/**
 * What doctor sees. A leader remains while a quorum responds to heartbeats, as in older versions.
 */
function observed({ fates, versions = [], needsLogin = false }: Cluster): Observation {
  const first = fates.findIndex((fate) => PROGRESS[fate] === 'advancing');
  const leaderId = isQuorum(fates, 'advancing', 'stalled') ? BigInt(first + 1) : 0n;
  const endpoints = fates.map((fate, at): EndpointObservation => {
    const i = at + 1;
    const version = versions[at] ?? 'current';
    if (fate === 'down' || fate === 'hidden') return silent(i);
    const isCutOff = PROGRESS[fate] === 'unreachable';
    const status = statusOf(i, { leader: isCutOff ? 0n : leaderId });
    const voters = fates.map(
      (other, j) =>
        ({
          memberId: formatId(BigInt(j + 1)),
          name: `m${j + 1}`,
          progress: isCutOff && j !== at ? 'unreachable' : PROGRESS[other],
        }) as const,
    );
    const canCommit = status.leader !== 0n && isQuorum(fates, 'advancing');
    const code = CODES[fate];
    const report = {
      name: `m${i}`,
      memberId: formatId(BigInt(i)),
      states: code === undefined ? [] : [{ code, detail: '' }],
      stoppedPeers: [],
      ...(version === 'current' && {
        progress: { isLeader: status.leader === BigInt(i), canCommit, voters },
      }),
    };
    const own = version === 'etcd' ? {} : { report, disk: fate === 'stalled' ? fate : undefined };
    if (fate === 'waiting') return { ...silent(i), ...own };
    if (needsLogin) return { ...silent(i), ...own, needsLogin, progress: status };
    return endpointOf(i, {
      ...own,
      status,
      isConfirmed: status.leader !== 0n && fate !== 'behind',
    });
  });
  const hasList = endpoints.some(({ status }) => status !== undefined);
  const members = hasList ? fates.map((_, at) => memberOf(at + 1)) : [];
  const alarms = hasList && !isQuorum(fates, 'advancing') ? { alarmsError: 'timed out' } : {};
  return seen({
    endpoints,
    members,
    hasQuorum: endpoints.some((one) => one.isConfirmed),
    ...alarms,
  });
}

const summary = (...fates: Fate[]): string[] =>
  diagnose(observed({ fates }))
    .filter(({ state }) => state === undefined)
    .map(({ severity, what }) => `${severity}: ${what}`);

const clusters = fc.record({
  fates: fc.array(fc.oneof(fc.constant<Fate>('working'), fc.constantFrom(...FATES)), {
    minLength: 1,
    maxLength: 7,
  }),
  versions: fc.array(fc.constantFrom<Version>('etcd', '0.4', 'current'), { maxLength: 7 }),
  needsLogin: fc.boolean(),
});

test('while a quorum serves, doctor reports no outage and advises no recovery or restore', async () => {
  await fc.assert(
    fc.property(clusters, (cluster) => {
      fc.pre(isQuorum(cluster.fates, 'advancing') && cluster.fates.includes('working'));
      const text = JSON.stringify(diagnose(observed(cluster)));
      expect(text).not.toMatch(/recover|restore/);
      expect(text).not.toMatch(/quorum is lost|they have no leader|cannot commit|tolerate -/);
    }),
    { numRuns: 2_000 },
  );
});

test('without a quorum that stores entries, doctor reports an outage and no margin', async () => {
  await fc.assert(
    fc.property(clusters, ({ fates, needsLogin }) => {
      fc.pre(!isQuorum(fates, 'advancing'));
      const findings = diagnose(observed({ fates, needsLogin }));
      expect(findings[0]?.severity).toBe('critical');
      expect(JSON.stringify(findings)).not.toMatch(
        /one more failure will|can tolerate|has a quorum/,
      );
    }),
    { numRuns: 2_000 },
  );
});

test.each<[Fate[], string]>([
  [
    ['working', 'stalled', 'down'],
    'critical: the cluster cannot commit writes: 1 of 3 voting members store entries, but 2 are required. m3 is unreachable, and m2 is stalled',
  ],
  [
    ['isolated', 'working', 'working'],
    'warning: m1 is cut off from the leader; one more failure will make the cluster unavailable',
  ],
  [
    ['working', 'behind', 'working', 'working', 'working'],
    'warning: m2 is stalled; the cluster can tolerate 1 more failure',
  ],
  [
    ['working', 'hidden', 'hidden'],
    'warning: m2, m3 are unreachable from here, but not from the leader',
  ],
])('members that are %j', (fates, expected) => {
  expect(summary(...fates)).toEqual([expected]);
});

test('one member that accepts no login is no reason for a recovery', () => {
  const all = observed({ fates: ['isolated', 'working', 'working'], needsLogin: true });
  const endpoints = all.endpoints.slice(0, 1);
  const findings = diagnose({ ...all, endpoints });
  expect(findings[0]).toMatchObject({
    what: expect.stringMatching(/^m1 has no leader.*Not checked: m2, m3$/),
    advice: expect.stringContaining('--endpoints of all members'),
  });
  expect(JSON.stringify(findings)).not.toMatch(/recover|restore/);
});
