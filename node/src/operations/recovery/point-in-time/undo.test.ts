import { expect, test } from 'vitest';
import type { Manifest } from '../../backup/manifest.ts';
import { manifestAt } from '../../backup/testing/manifests.ts';
import type { SelectedKit } from '../../cluster-config/index.ts';
import { chooseSafetyBackup } from './undo.ts';

/**
 * Taken on `day` from the cluster with the ID `from`, before a restore that gives it the ID `to`.
 */
function safety(day: number, from: string, to?: string, more: Partial<Manifest> = {}): Manifest {
  return manifestAt(`2026-01-0${day}T00:00:00Z`, {
    reason: 'before-restore',
    cluster: { name: 'shop', id: from },
    ...(to !== undefined && { restore: { clusterId: to, isUndo: false } }),
    ...more,
  });
}

const undo = (currentId: string, ...backups: Manifest[]) =>
  chooseSafetyBackup({ backups, unreadable: [] }, { name: 'shop' }, [currentId], '/backups');

test('the safety backup of the last restore is chosen, whatever is newer', () => {
  const wanted = safety(2, 'b', 'c');
  const base = manifestAt('2026-01-05T00:00:00Z', { reason: 'archive' });
  const ofNamesake = safety(4, 'x', 'y');
  const ofFailedRestore = safety(3, 'c', 'd');
  const { backup } = undo('c', base, ofNamesake, ofFailedRestore, wanted, safety(1, 'a', 'b'));
  expect(backup).toBe(wanted);
});

test('an earlier safety backup does not stand in for a restore that took none', () => {
  const earlier = safety(2, 'a', 'b');
  expect(() => undo('c', earlier, safety(1, 'z'))).toThrow(`${earlier.name} belongs to another`);
  expect(() => undo('c')).toThrow('has no safety backup of the last restore of shop');
});

test('a safety backup of an older version is used with a warning, unless its restore failed', () => {
  const wanted = safety(1, 'a');
  const { backup, warnings } = undo('b', safety(2, 'b'), wanted);
  expect(backup).toBe(wanted);
  expect(warnings.join()).toContain('an older version');
});

test('undoing an undo is pointed out', () => {
  const backup = safety(1, 'b', 'c', { restore: { clusterId: 'c', isUndo: true } });
  expect(undo('c', backup).warnings.join()).toContain('itself an undo');
});

test('a safety backup that failed verification is rejected', () => {
  const backup = safety(1, 'a', 'b', { failed: { at: '', reason: 'another hash' } });
  expect(() => undo('b', backup)).toThrow('failed verification (another hash)');
});

test.each([
  [{}, /of shop\. A restore takes none/],
  [{ secondaryBackup: {} }, /run --undo --secondary/],
  [{ secondaryBackup: {}, isSecondary: true }, /run --undo without --secondary/],
])('without a safety backup and with %j, the error is %s', (kit, message) => {
  const catalog = { backups: [], unreadable: [] };
  const choose = () =>
    chooseSafetyBackup(catalog, { name: 'shop' }, ['c'], '/', kit as SelectedKit);
  expect(choose).toThrow(message);
});
