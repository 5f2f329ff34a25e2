import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { NO_PROGRESS } from '../../foundation/wire/standby-progress.ts';
import type { ReportedCode, StateReport } from '../../foundation/wire/member-states.ts';
import { clusterState, isDoingItsJob } from './cluster-state.ts';
import { diagnose } from './diagnose.ts';
import { memberPodProblem } from './member-pods.ts';
import type { EndpointObservation, Observation } from './observation.ts';
import { report } from './report.ts';
import { endpointOf, seen, silent, statusOf } from './testing.ts';

const ALL = [1, 2, 3];

const reportOf = (i: number, code: ReportedCode): StateReport => ({
  name: `m${i}`,
  memberId: `${i}`,
  states: [{ code, detail: '' }],
  stoppedPeers: [],
  ...(code.startsWith('standby') && { standby: NO_PROGRESS }),
});
const serving = (code: ReportedCode) => (i: number) => endpointOf(i, { report: reportOf(i, code) });
const starting = (code: ReportedCode) => (i: number) => ({
  ...silent(i),
  report: reportOf(i, code),
});
const leaderless = (i: number) => endpointOf(i, { status: statusOf(i, { leader: 0n }) });
const rejecting = (i: number) => ({
  ...silent(i),
  handshakeError: 'the member rejected the connection or the client certificate (bad certificate)',
});
const unserved = (endpoints: EndpointObservation[]) => ({
  endpoints,
  members: [],
  hasQuorum: false,
});

const containerStatuses = ['binnacle', 'proxy'].map((name) => ({
  name,
  ready: name === 'binnacle',
  state: { running: {} },
}));
const sidecar = memberPodProblem('m3', { metadata: {}, status: { containerStatuses } }, 'kubectl')!;

function examine(observation: Observation) {
  const findings = diagnose(observation);
  const state = clusterState(observation, findings);
  return { findings, state, text: report(observation, state, findings) };
}

test.each<[string, Partial<Observation>, string, RegExp]>([
  ['all is well', {}, 'serving', /No problems found/],
  [
    'it has stepped down',
    { endpoints: ALL.map(serving('stepped-down')) },
    'stepped-down',
    /successor/,
  ],
  ['it is a healthy standby', unserved(ALL.map(starting('standby'))), 'standby', /is a standby/],
  [
    'a standby is stalled',
    unserved(ALL.map(starting('standby-stalled'))),
    'degraded',
    /not current/,
  ],
  [
    'one follower hangs',
    { endpoints: [endpointOf(1), endpointOf(2), silent(3, 'deadline exceeded')] },
    'degraded',
    /m3 is unreachable/,
  ],
  [
    'a sidecar is not ready',
    { podProblems: [sidecar] },
    'degraded',
    /container proxy is not ready/,
  ],
  [
    "it rejects the cluster's own certificate",
    { ...unserved(ALL.map(rejecting)), hasOwnCertificate: true },
    'rejecting',
    /Revert the last change of the members' flags/,
  ],
  ["it rejects the caller's certificate", unserved(ALL.map(rejecting)), 'unknown', /--cacert/],
  [
    'two members are down',
    { endpoints: [leaderless(1), silent(2), silent(3)], hasQuorum: false },
    'no-quorum',
    /quorum is lost/,
  ],
  [
    'it waits for a restore',
    unserved(ALL.map(starting('not-admitted'))),
    'waiting',
    /for a restore/,
  ],
  ['no request succeeds', unserved(ALL.map((i) => silent(i))), 'unknown', /is unknown/],
])('if %s', (_, changes, code, expected) => {
  const { state, text } = examine(seen(changes));
  expect(state).toMatchObject({ code, isHealthy: code === 'serving' || code === 'standby' });
  expect(text).toMatch(expected);
});

test('a cause that several pods have is reported once', () => {
  const reportedProblems = ['pod/db-0', 'pod/db-1', 'pod/db-archive-x7k2p'].map((object) => ({
    object,
    reason: 'ErrImagePull',
    detail: `not found, for ${object}`,
    fix: 'Correct image.tag.',
  }));
  expect(diagnose(seen({ reportedProblems }))).toMatchObject([
    { what: expect.stringMatching(/^pod\/db-0, pod\/db-1, pod\/db-archive-x7k2p: ErrImagePull/) },
  ]);
});

const codes = ['stepped-down', 'standby', 'standby-stalled', 'stale-disk', 'loading'] as const;
const kinds = [
  (i: number) => endpointOf(i),
  (i: number) => endpointOf(i),
  (i: number) => silent(i),
  leaderless,
  rejecting,
  ...codes.map((code) => (code === 'stepped-down' ? serving : starting)(code)),
];
const observations = fc
  .record({
    picked: fc.array(fc.constantFrom(...kinds), { minLength: 3, maxLength: 3 }),
    isReadLost: fc.boolean(),
    hasOwnCertificate: fc.boolean(),
  })
  .map(({ picked, isReadLost, hasOwnCertificate }) => {
    const endpoints = picked.map((kind, i) => kind(i + 1));
    const hasQuorum = !isReadLost && endpoints.some(({ status }) => status?.leader === 1n);
    const members = endpoints.some(({ status }) => status) ? {} : { members: [] };
    return seen({ endpoints, hasQuorum, hasOwnCertificate, ...members });
  });

test('green needs proof, every other state has a cause, and a timeout proves nothing', async () => {
  await fc.assert(
    fc.property(observations, (observation) => {
      const { state, findings, text } = examine(observation);
      const { endpoints, hasQuorum } = observation;
      const reported = endpoints.flatMap((one) => one.report?.states[0]?.code ?? []);
      if (state.code === 'serving')
        expect([hasQuorum, reported, endpoints.every(({ status }) => status?.leader)]).toEqual([
          true,
          [],
          true,
        ]);
      if (state.code === 'standby') expect(reported).toEqual(['standby', 'standby', 'standby']);
      if (state.code === 'no-quorum')
        expect(reported.length > 0 || endpoints.some(({ status }) => status?.leader === 0n)).toBe(
          true,
        );
      if (hasQuorum) expect(['serving', 'degraded', 'stepped-down']).toContain(state.code);
      expect(state.cause === '' || state.action === '').toBe(isDoingItsJob(state));
      expect(text.includes('No problems found')).toBe(state.isHealthy && findings.length === 0);
    }),
    { numRuns: 1_000 },
  );
});
