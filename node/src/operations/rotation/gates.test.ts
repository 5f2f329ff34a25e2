import { expect, it } from 'vitest';
import { parseReport, shortfalls, type MemberConditions, type MemberReport } from './gates.ts';
import { SPARE_ORDINAL } from '../kubernetes/index.ts';
import { testKit } from '../cluster-config/testing/kit.ts';

const BODY = JSON.stringify({
  memberId: '8e9e05c52164694d',
  policy: { accept: 'both', advertise: 'https' },
  advertise: { peer: ['https://p'], client: ['https://c'] },
  server: { leaf: 'AA', trust: ['01', '02'], notAfter: '2027-01-01T00:00:00Z' },
  peer: { leaf: 'bb', trust: ['01', '02'], notAfter: '2027-01-01T00:00:00Z' },
  knownAdvertise: { peer: { '8e9e05c52164694d': ['https://binnacle-0.h.c.svc:2380'] } },
  dialed: { peer: { '2': 'https://binnacle-1.h.c.svc:2380', '3': null } },
});
const REPORT = parseReport(BODY);
const GATE: MemberConditions = { title: 'all', policy: { accept: 'both', advertise: 'https' } };

function against(gate: MemberConditions, change: Partial<MemberReport> = {}): string | undefined {
  const reports = new Map([['binnacle-0', { ...REPORT, ...change }]]);
  return shortfalls(gate, testKit(), 1, reports)[0]?.reason;
}

it('reads a report', () => {
  expect(parseReport(BODY)).toEqual({
    policy: { accept: 'both', advertise: 'https' },
    advertise: ['https://p', 'https://c'],
    server: { leaf: 'aa', trust: ['01', '02'] },
    peer: { leaf: 'bb', trust: ['01', '02'] },
    knownPeerUrls: ['https://binnacle-0.h.c.svc:2380'],
    dialedUrls: ['https://binnacle-1.h.c.svc:2380'],
  });
  const empty = parseReport('{"policy":null,"server":null,"peer":null}');
  expect(empty).toMatchObject({ policy: undefined, server: undefined, knownPeerUrls: [] });
  for (const text of ['', '7', '{"server":{}}']) expect(() => parseReport(text)).toThrow();
});

it('reports what each pod still uses', () => {
  expect(against(GATE)).toBeUndefined();
  expect(against(GATE, { policy: undefined })).toBe('has not loaded a policy');
  expect(against(GATE, { policy: { accept: 'plain', advertise: 'http' } })).toBe(
    'has the policy "accept plain, advertise http"',
  );
  expect(against(GATE, { advertise: ['http://c'] })).toBe('still advertises http://c');
  const known = { knownPeerUrls: ['http://binnacle-0.h.c.svc:2380'] };
  expect(against(GATE, known)).toBe('still has the peer URL http://binnacle-0.h.c.svc:2380');
  const dialed = { dialedUrls: ['http://binnacle-0.h.c.svc:2380'] };
  expect(against(GATE, dialed)).toBe('still has a stream through http://binnacle-0.h.c.svc:2380');
  const trusting = (...cas: string[]) => ({ title: '', trusts: { server: cas, peer: cas } });
  expect(against(trusting('03'))).toBe('does not trust CA 03 yet (server)');
  expect(against(trusting('01', '02'))).toBeUndefined();
  expect(against(trusting('01'))).toBe('still trusts CA 02 (server)');
  const leaves = { server: 'aa', peer: 'cc' };
  expect(against({ title: '', leaves })).toBe('still presents peer certificate bb instead of cc');
  expect(against({ title: '', leaves }, { peer: undefined })).toBe(
    'has not loaded peer certificates',
  );
  expect(against({ title: '', leaves, onlyRunning: true }, { peer: undefined })).toBeUndefined();
});

it('ignores the URL of a member that was scaled away, but waits for an unknown one', () => {
  const away = { knownPeerUrls: ['http://binnacle-4.h.c.svc:2380'] };
  expect(against(GATE, away)).toBeUndefined();
  expect(against(GATE, { knownPeerUrls: ['http://elsewhere:2380'] })).toContain('elsewhere');
});

it('names every pod that is missing, whatever the reason', () => {
  const reports = new Map<string, MemberReport | string>([
    ['binnacle-0', REPORT],
    ['binnacle-1', 'has no pod'],
  ]);
  expect(shortfalls(GATE, testKit(), 3, reports)).toEqual([
    { pod: 'binnacle-1', reason: 'has no pod' },
    { pod: 'binnacle-2', reason: 'was not queried' },
  ]);
  expect(shortfalls(GATE, testKit(), 0, reports)).toEqual([]);
});

it('checks the certificates too once the policy is applied, but only if the gate names any', () => {
  expect(against({ ...GATE, leaves: { server: 'cc', peer: 'bb' } })).toContain('still presents');
  expect(against(GATE, { server: undefined, peer: undefined })).toBeUndefined();
});

it('waits for the temporary member of a volume replacement if it reports', () => {
  const spare = `binnacle-${SPARE_ORDINAL}`;
  const podsFor = (report: MemberReport | string) =>
    shortfalls(GATE, testKit(), 0, new Map([[spare, report]])).map(({ pod }) => pod);
  expect([podsFor({ ...REPORT, policy: undefined }), podsFor('has no pod')]).toEqual([[spare], []]);
});

it.each([
  ['onlyRunning', ['binnacle-0', 'binnacle-1']],
  ['onlyServing', ['binnacle-0', 'binnacle-2']],
])('with %s, waits for %j', (option, pods) => {
  const outdated = { ...REPORT, advertise: ['http://c'] };
  const reports = new Map<string, MemberReport | string>([
    ['binnacle-0', outdated],
    ['binnacle-1', { ...outdated, policy: undefined }],
    ['binnacle-2', { ...outdated, server: undefined }],
    ['binnacle-3', 'has no pod'],
  ]);
  const found = shortfalls({ ...GATE, [option]: true }, testKit(), 4, reports);
  expect(found.map(({ pod }) => pod)).toEqual(pods);
});

it('waits until a member knows the old CAs', () => {
  const knowing = (...oldCas: string[]) => ({ clients: { oldCas, oldCaIdleMs: 0, outdated: [] } });
  const gate = { title: '', oldCas: ['01'] };
  expect(against(gate, knowing())).toBe('has not asked its clients to reconnect yet');
  expect(against(gate, knowing('01'))).toBeUndefined();
});

it('reads a report with absent, null and ill-typed fields', () => {
  expect(parseReport('{"dialed":null,"advertise":{"peer":["https://p",7]}}')).toMatchObject({
    server: undefined,
    advertise: ['https://p'],
    dialedUrls: [],
  });
  expect(() => parseReport('{"server":{}}')).toThrow('lacks a leaf certificate');
});
