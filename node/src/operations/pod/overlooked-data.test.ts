import { expect, test } from 'vitest';
import {
  OTHER_CLUSTER,
  SILENT,
  data,
  decided,
  peers,
  record,
  running,
} from './testing/situations.ts';

const restored = { clusterId: OTHER_CLUSTER, generation: 3 };
const automatic = record({ ...restored, placeholderGeneration: 2 });
const spare = { ordinal: 9, replicas: 1, disk: data(), peers: peers(running(restored)) };

test('data gives way only to a restore that a person asked for', () => {
  expect(decided({ ...spare, record: automatic })).toBe('refuse OverlookedData');
  expect(decided({ ...spare, record: { ...automatic, isRestoreConfirmed: true } })).toBe('join');
  expect(decided({ ...spare, record: record(restored) })).toBe('join');
  expect(decided({ ...spare, record: automatic, disk: data({ hasLeft: true }) })).toBe('join');
});

test('without the cluster state, the temporary member resumes, and the first pod waits for it', () => {
  expect(decided({ ...spare, peers: [] })).toBe('resume');
  expect(decided({ replicas: 1, peers: [{ name: 'b-9', state: SILENT }] })).toBe(
    'wait WaitingForPods',
  );
});
