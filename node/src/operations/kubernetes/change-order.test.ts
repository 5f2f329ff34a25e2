// After storage.generation was reverted, only a template that may exclude a node moves volumes.
import { expect, test } from 'vitest';
import { nextChange } from './change-order.ts';
import type { PodPlacement } from './types.ts';
import { STORAGE_GENERATION } from './volume-marks.ts';
import { LAST_POD } from './volume-placement.ts';

const ADDED = { key: 'team', operator: 'Exists' };
const OWN = { key: 'database', operator: 'Exists' };
const NEWER = { key: 'spot', operator: 'Exists' };

const tolerating = (...tolerations: { key: string }[]) => ({ tolerations });

interface Case {
  template: PodPlacement | undefined;
  recorded: PodPlacement;
  pod: PodPlacement | undefined;
  revision?: string;
  wanted: PodPlacement;
}

function change({ template, recorded, pod, revision = 'old', wanted }: Case) {
  const last = { revision: 'old', placement: recorded, template: template && { spec: template } };
  const annotations = { [STORAGE_GENERATION]: '2', [LAST_POD]: JSON.stringify(last) };
  const labels = { 'controller-revision-hash': revision };
  return nextChange({
    set: {
      metadata: {},
      spec: { template: { spec: wanted } },
      status: { currentRevision: 'old', updateRevision: 'new' },
    },
    members: [
      {
        pod: pod && { metadata: { labels }, spec: { ...pod, nodeName: 'node' } },
        claim: { metadata: { annotations }, status: { phase: 'Bound' } },
      },
    ],
  });
}

const admitted = {
  template: tolerating(OWN),
  recorded: tolerating(OWN, ADDED),
  pod: tolerating(OWN, ADDED),
  wanted: tolerating(OWN),
};
const selected = { ...tolerating(OWN), nodeSelector: { pool: 'a' } };

test.each([
  ['admission added a toleration', {}, 'rollout'],
  ['admission added one since the record', { recorded: tolerating(OWN) }, 'rollout'],
  ['admission added one, and the pod is gone', { pod: undefined }, 'none'],
  ['admission added one to a pod of an unrecorded revision', { revision: 'failed' }, 'rollout'],
  ['the template loses its own toleration', { wanted: {} }, 'relocate'],
  ['the template loses it, and the pod is gone', { wanted: {}, pod: undefined }, 'relocate'],
  [
    'an unrecorded revision has another toleration',
    { revision: 'failed', pod: tolerating(OWN, ADDED, NEWER) },
    'relocate',
  ],
  ['no template is recorded', { template: undefined }, 'relocate'],
  ['the template gains a selector', { wanted: selected }, 'relocate'],
  [
    'the template gains a selector that admission added',
    { wanted: selected, pod: selected },
    'rollout',
  ],
])('%s', (_, difference, expected) => {
  expect(change({ ...admitted, ...difference })).toBe(expected);
});
