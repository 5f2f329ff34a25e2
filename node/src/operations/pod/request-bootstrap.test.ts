import { expect, test } from 'vitest';
import { placeholderRecord } from '../kubernetes/index.ts';
import { decide } from './decide.ts';
import type { Situation } from './situation.ts';
import { codeOf, decided, everySituation, record, situation } from './testing/situations.ts';

const withBootstrap = (more: Partial<Situation>) => decided({ bootstrapMembers: 3, ...more });

test('the first pod requests the restore on a new installation, and after all volumes were lost', () => {
  for (const known of [undefined, record()]) {
    expect(withBootstrap({ record: known })).toBe('bootstrap');
    expect(withBootstrap({ record: known, ordinal: 1 })).toBe('wait WaitingForFounder');
  }
});

test('the volumes of pods that were scaled away may have the data', () => {
  const scaledDown = { record: record(), replicas: 1, peers: [] };
  expect(withBootstrap(scaledDown)).toBe('refuse AllVolumesEmpty');
  expect(withBootstrap({ ...scaledDown, bootstrapMembers: 1 })).toBe('bootstrap');
});

test('waiting pods name the log of the restore', () => {
  const waiting = placeholderRecord(undefined, 'b-0', new Date(0));
  expect(withBootstrap({ record: waiting })).toBe('create');
  expect(decide(situation({ bootstrapMembers: 3, record: waiting, ordinal: 1 }))).toMatchObject({
    code: 'WaitingForRestore',
    reason: expect.stringContaining('deployment/b-bootstrap') as string,
  });
});

test('it never starts empty, applies only when all volumes are empty, and changes nothing otherwise', () => {
  for (const each of everySituation()) {
    const decision = codeOf(decide({ ...each, bootstrapMembers: 3 }));
    const kinds = [each.disk.kind, ...each.peers.map(({ state }) => state.kind)];
    expect(decision).not.toBe('create');
    expect(decision === 'bootstrap').toBe(kinds.every((kind) => kind === 'empty'));
    if (kinds.some((kind) => ['data', 'holding', 'running'].includes(kind)))
      expect(decision).toBe(codeOf(decide(each)));
  }
});
