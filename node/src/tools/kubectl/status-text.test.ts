import { expect, test } from 'vitest';
import { testStatus } from '../../operations/kubernetes/testing/status.ts';
import { archiveStateOf } from '../status/archive-state.ts';
import { clusterState } from '../status/cluster-state.ts';
import { seen } from '../status/testing.ts';
import { statusLines } from './status-text.ts';
import type { StatusModel } from './status-model.ts';

const NOW = new Date('2026-11-21T12:00:00Z');
const checked = { ...testStatus(), lastProbeTime: '2026-11-21T11:59:20Z' };
const member = {
  node: 'node-1',
  zone: 'zone-a',
  version: '0.6.0',
  restarts: 0,
  revision: 1_234,
  dbSize: 25_000,
};
const model: StatusModel = {
  name: 'binnacle',
  state: clusterState(seen(), []),
  image: 'localhost/binnacle:1',
  desired: 3,
  members: [
    { ...member, name: 'binnacle-0', state: 'ready', role: 'leader' },
    { ...member, name: 'binnacle-1', state: 'ready', role: 'follower' },
    {
      ...member,
      name: 'binnacle-2',
      state: 'ErrImagePull',
      role: undefined,
      version: undefined,
      revision: undefined,
      dbSize: undefined,
    },
  ],
  alarms: [],
  policy: { accept: 'mutual', advertise: 'https' },
  certificateNotAfter: new Date('2027-11-21T12:00:00Z'),
  configured: { issuer: 'self', hasBackups: true },
  reconciler: { status: checked, stale: undefined },
  backup: {
    version: 1,
    lastRunAt: '2026-11-21T11:00:00Z',
    lastSuccessAt: '2026-11-21T11:00:00Z',
    lastVerifiedAt: '2026-11-21T11:00:00Z',
    lastVerified: {
      name: 'b1',
      savedAt: '',
      verifiedAt: '',
      revision: 1_200,
      keys: 1,
      bytes: 30_000,
      verificationMs: 1,
    },
    lastError: '',
    lastErrorAt: null,
    lastWarning: '',
    backups: 4,
    verifiedBackups: 4,
    destination: '/backup',
  },
};
const textOf = (more: Partial<StatusModel>): string =>
  statusLines({ ...model, ...more }, NOW, false).join('\n');

test('the claims that scaling down has left', () => {
  const leftovers = { claims: ['data-binnacle-3'], command: 'kubectl delete pvc data-binnacle-3' };
  expect(textOf({ leftovers })).toContain(`
  volumes     unused since scaling down: data-binnacle-3
              to delete them: kubectl delete pvc data-binnacle-3`);
});

test('members, certificates and the last verified backup', () => {
  expect(textOf({})).toBe(`binnacle  2 of 3 members ready · localhost/binnacle:1
  The cluster is serving.

  MEMBER       STATE          ROLE       REVISION   DB SIZE   RESTARTS   NODE     ZONE     VERSION
  binnacle-0   ready          leader        1,234     25 kB          0   node-1   zone-a   0.6.0
  binnacle-1   ready          follower      1,234     25 kB          0   node-1   zone-a   0.6.0
  binnacle-2   ErrImagePull   –                 –         –          0   node-1   zone-a   –

  ! node node-1 runs 3 of 3 members (binnacle-0, binnacle-1, binnacle-2): if it fails, the cluster loses quorum
    → add nodes and set placement.whenUnsatisfiable to DoNotSchedule, then raise storage.generation to move the members and their volumes
  ! zone zone-a runs 3 of 3 members (binnacle-0, binnacle-1, binnacle-2): if it fails, the cluster loses quorum
    → make sure that nodes in three zones have free capacity, then raise storage.generation to move the members and their volumes
  TLS         mutual · certificates expire 2027-11-21 (365 days), renewed automatically
  config      applied
  backup      verified: b1, 60 minutes ago, revision 1,200, 1 key, 30 kB · 4 in /backup`);
});

test.each<[Partial<StatusModel>, RegExp]>([
  [{ policy: { accept: 'plain', advertise: 'http' } }, /TLS +none/],
  [
    { policy: { accept: 'both', advertise: 'http' } },
    /changing: both TLS and plaintext are accepted/,
  ],
  [{ policy: undefined }, /waiting for the reconciler/],
  [{ certificateNotAfter: undefined }, /cannot read the certificates/],
  [{ backup: undefined }, /no result recorded yet/],
  [{ backup: undefined, configured: { issuer: 'self', hasBackups: false } }, /backup +disabled.*$/],
  [{ configured: { issuer: 'self', hasBackups: false } }, /disabled.*\n +backup +verified: b1/],
  [
    { configured: { issuer: 'provided', hasBackups: true } },
    /days\); renew their Secrets before then\n/,
  ],
  [{ configured: { issuer: 'cert-manager', hasBackups: true } }, /renewed automatically/],
  [{ configured: undefined }, /\(365 days\)\n/],
  [{ backup: { lastVerified: null } }, /none verified yet/],
  [{ secondary: { status: undefined } }, /verified: b1.*\n +secondary +no result recorded yet$/],
  [
    { secondary: { status: { lastError: 'denied' } } },
    /secondary +none.*\n +the last run failed: denied$/,
  ],
  [{ secondary: { status: 'damaged' } }, /secondary.json is damaged/],
  [{ backup: 'damaged' }, /status.json is damaged/],
  [{ policy: 'damaged' }, /policy.json is damaged/],
  [{ backup: { lastError: 'disk full' } }, /the last run failed: disk full/],
  [{ backup: { lastWarning: 'not deleted' } }, /the last run: not deleted/],
  [
    { reconciler: { status: testStatus({ Volumes: ['Failed', 'too small'] }), stale: undefined } },
    /not applied yet\n +volumes: too small/,
  ],
  [{ reconciler: { status: testStatus(), stale: 'it is down' } }, /config +unknown: it is down/],
  [
    { members: [{ ...member, name: 'binnacle-0', state: 'unreachable', role: undefined }] },
    /config +unknown: the members have changed/,
  ],
  [{ alarms: [{ what: 'alarm:NOSPACE', advice: '' }] }, /! alarm:NOSPACE/],
])('%j', (more, text) => {
  expect(textOf(more)).toMatch(text);
});

test('color does not change the text', () => {
  const painted = statusLines(model, NOW, true).join('\n');
  // oxlint-disable-next-line no-control-regex -- colours are control characters
  expect(painted.replaceAll(/\x1b\[\d+m/g, '')).toBe(textOf({}));
});

test('the archive is shown with its lag, also when it has not started or is unknown', () => {
  const lineOf = (output: string) =>
    textOf({ archive: archiveStateOf(output) })
      .split('\n')
      .at(-1);
  const report = { enabled: true, summary: '3 min behind', archivedMs: 1, lagMs: 180_000 };
  expect(lineOf(JSON.stringify(report))).toBe('  archive     3 min behind');
  expect(archiveStateOf(JSON.stringify(report)).isHealthy).toBe(false);
  expect(archiveStateOf(JSON.stringify({ ...report, lagMs: 400 })).isHealthy).toBe(true);
  expect(lineOf('{"enabled":false,"summary":"off"}')).toContain('not started');
  expect(lineOf('')).toContain('unknown');
});
