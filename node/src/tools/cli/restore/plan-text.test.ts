// The plan states what would be lost, in every case.
import { expect, test } from 'vitest';
import type { Manifest } from '../../../operations/backup/index.ts';
import type { RestorePlan } from '../../../operations/recovery/index.ts';
import { planText } from './plan-text.ts';

const NOW = new Date('2026-11-21T12:00:00Z');
const BACKUP = {
  name: '20261121T110000Z-abcdef',
  savedAt: '2026-11-21T11:00:00Z',
  cluster: { name: 'shop', id: 'aa' },
  member: { id: '1', name: 'm1', role: 'follower' },
  content: { revision: 100, compactRevision: -1, hash: 1, keys: 7 },
  verified: null,
} as Manifest; // what the text tells of it
const POINT = { backup: BACKUP, log: undefined, revision: 100, warnings: [] };

const plan = (more: Partial<RestorePlan> = {}): RestorePlan => ({
  cluster: 'shop',
  clusterId: 'aa',
  backup: BACKUP,
  isOwnBackup: true,
  participants: [],
  absent: [],
  now: { revision: 142, keys: 9 },
  revisionAfter: 1_142,
  revisionBump: 1_042,
  generation: 3,
  ...more,
});
const text = (more: Partial<RestorePlan>, safety?: string): string =>
  planText(plan(more), { point: POINT, now: NOW }, safety);

test("shows the backup's age and state, and what would be lost", () => {
  const told = text({}, '/backups');
  expect(told).toMatch(
    /^ +backup +20261121T110000Z-abcdef, saved 60 minutes ago from shop\/m1, NOT/m,
  );
  expect(told).toContain('changes after revision 100: 42 revisions');
  expect(told).toContain('revision 1142, generation 3; earlier revisions are marked as compacted');
  expect(told).toContain('first backed up to /backups');
});

test.each([
  ['a single change', { now: { revision: 101, keys: 7 } }, '100: 1 revision\n'],
  ['no change', { now: { revision: 100, keys: 7 } }, 'nothing: no key has changed'],
  ['an earlier restore', { clusterId: 'bb' }, 'predates an earlier restore of this cluster'],
  [
    'another cluster',
    { clusterId: 'bb', isOwnBackup: false },
    'the backup comes from another cluster (aa',
  ],
  ['no bump', { revisionBump: 0 }, 'clients that saw later revisions may mistake stale data'],
  ['an absent member', { absent: [{ name: 'm3', reason: 'gone' }] }, 'm3 (gone): not part'],
  ['no safety', {}, 'NO backup of the current state is taken'],
])('the plan describes %s', (_, more, expected) => {
  expect(text(more)).toContain(expected);
});

test('warns if a plain backup turns authentication off', () => {
  const auth = { isEnabled: false, revision: 1, users: [], roles: [] };
  const currentAuth = { ...auth, isEnabled: true, users: ['root'] };
  const subject = { point: POINT, now: NOW, auth };
  expect(planText(plan(), { ...subject, currentAuth }, undefined)).toContain(
    'turns authentication off',
  );
  expect(planText(plan(), subject, undefined)).toContain('authentication is disabled');
});
