import { expect, test } from 'vitest';
import { BACKUP_HOLDS, placeholderRecord, type ClusterRecord } from '../../kubernetes/index.ts';
import { bumpAfterLoss, lostClusterOf, type PodState } from './lost-cluster.ts';

const waiting = placeholderRecord(undefined, 'b-0', new Date(0));
const serving: ClusterRecord = { ...waiting, state: 'founded', generation: 2 };

const lost = (record: ClusterRecord, ...states: PodState['state'][]) =>
  lostClusterOf(
    record,
    states.map((state, ordinal) => ({ name: `b-${ordinal}`, state })),
  );

test('a cluster with a running member, or with no reachable pod, is not lost', () => {
  expect(lost(serving, 'decided', 'empty', 'empty')).toBeUndefined();
  expect(lost(serving, 'unreachable', 'unreachable')).toBeUndefined();
});

test('the first reachable empty pod bootstraps the placeholder', () => {
  expect(lost(serving, 'unreachable', 'empty', 'empty')).toMatchObject({
    firstPod: 'b-1',
    needsBootstrap: true,
    unreachable: ['b-0'],
  });
});

test('a new cluster that waits beside its backups can be restored', () => {
  const { placeholderGeneration: _, ...founding } = waiting;
  const pods = [{ name: 'b-0', state: 'empty' } as const];
  expect(lostClusterOf(founding, pods)).toBeUndefined();
  for (const hold of BACKUP_HOLDS)
    expect(lostClusterOf({ ...founding, hold }, pods)?.needsBootstrap).toBe(true);
});

test('a running placeholder is reused, and a lost one is bootstrapped again', () => {
  expect(lost(waiting, 'decided', 'empty')).toMatchObject({ needsBootstrap: false });
  expect(lost(waiting, 'empty', 'empty')).toMatchObject({ needsBootstrap: true });
});

test('a volume that still has data stops the restore', () => {
  expect(() => lost(serving, 'empty', 'holding')).toThrow(/still data on b-1.*recover/);
  expect(() => lost(waiting, 'decided', 'holding')).toThrow(/still data on b-1/);
});

test('revisions jump beyond those of an earlier restore, which no backup may have seen', () => {
  const revisions = { restored: 100, newest: 150 };
  expect(bumpAfterLoss({ record: waiting }, revisions, 1_000)).toBe(1_050);
  expect(bumpAfterLoss({ record: serving }, revisions, 1_000)).toBe(2_050);
  expect(bumpAfterLoss({ record: serving }, revisions, 0)).toBe(0);
});

test('a placeholder is newer than all earlier data', () => {
  const ordered = { ...serving, order: { kind: 'restore', clusterId: 7n, generation: 5 } };
  expect(placeholderRecord(ordered, 'b-0', new Date(0)).generation).toBe(6);
});
