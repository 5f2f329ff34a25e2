import { expect, test } from 'vitest';
import { BACKUP_HOLDS, type BackupHold } from '../kubernetes/index.ts';
import { withStandby } from './decide-standby.ts';
import { decide } from './decide.ts';
import type { Situation } from './situation.ts';
import { codeOf, decided, everySituation, record, situation } from './testing/situations.ts';

const checked = (more: Partial<Situation>) => decided({ checksBackups: true, ...more });
const held = (hold: BackupHold) => record({ state: 'founding', hold });

test('a new cluster bootstraps only after the check has found no backups', () => {
  expect(checked({ record: undefined })).toBe('check-backups');
  for (const ordinal of [0, 1]) {
    expect(checked({ record: held('unchecked'), ordinal })).toBe('wait CheckingBackups');
    expect(checked({ record: held('backups'), ordinal })).toBe('refuse BackupsFound');
  }
  expect(checked({ record: record({ state: 'founding' }) })).toBe('create');
});

test.each([
  ['unchecked', 'CheckingBackups', /once backup\.destination .*deployment\/b-bootstrap`/],
  ['secondary-unchecked', 'CheckingBackups', /secondary\.destination .*b-bootstrap-secondary`/],
  ['backups', 'BackupsFound', /but backup\.destination has .*`kubectl binnacle restore`/],
  ['secondary-backups', 'BackupsFound', /secondary\.destination has .*restore --secondary`\./],
] as const)('the hold names its destination and the next step: %s', (hold, code, reason) => {
  expect(decide(situation({ checksBackups: true, record: held(hold) }))).toMatchObject({
    code,
    reason: expect.stringMatching(reason) as string,
  });
});

test.each(BACKUP_HOLDS)('a setting ends the hold: %s', (hold) => {
  expect(checked({ record: held(hold), checksBackups: false })).toBe('create');
  expect(checked({ record: held(hold), bootstrapMembers: 3 })).toBe('bootstrap');
});

test('a standby does not wait for the check', () => {
  const each = situation({ record: undefined, checksBackups: true });
  const decision = withStandby(decide(each), each, { hasCopy: false, hasSource: true });
  expect(decision.kind).toBe('create-standby');
});

test('it replaces every empty start, and no other decision', () => {
  for (const each of everySituation()) {
    const usual = codeOf(decide(each));
    expect(checked(each)).toBe(usual === 'create' ? 'check-backups' : usual);
  }
});
