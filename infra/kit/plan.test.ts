import { expect, test } from 'vitest';
import { clusterSchema, type ClusterConfigInput } from '../../node/src/cluster-config/index.ts';
import { kitFileOf } from '../objects/kit-json.ts';
import { summarizeChange } from './plan.ts';
import { KitFileError } from '../../node/src/kubernetes/kit-reader.ts';

const told = (input: ClusterConfigInput) =>
  kitFileOf({ config: clusterSchema.parse(input), namespace: 'default', managedBy: 'Pulumi' });

test('describes a new cluster', () => {
  expect(summarizeChange(undefined, told({ members: 3 }))).toEqual([
    'a new cluster of 3 members, mutual TLS (certificates: self), no backups',
  ]);
});

test('omits unchanged settings', () => {
  expect(summarizeChange(told({}), told({}))).toEqual([]);
});

test.each<[ClusterConfigInput, ClusterConfigInput, RegExp]>([
  [{}, { tls: { caGeneration: 2 } }, /CA: generation 1 → 2; .*no restart; this is a routine rot/],
  [{}, { tls: { caGeneration: 2, oldCaIdleMinutes: 0 } }, /no restart; as after a leak/],
  [
    { tls: { mode: 'plain' } },
    { tls: { mode: 'mutual' } },
    /TLS: plain → mutual, without downtime/,
  ],
  [{ members: 3 }, { members: 5 }, /members: 3 → 5; each new member joins as a learner/],
  [{ members: 5 }, { members: 3 }, /their volumes are kept/],
  [{}, { storage: { size: '16Gi' } }, /volumes: 8Gi → 16Gi; expanded while the members run/],
  [{}, { backup: { enabled: true } }, /backups: the new settings apply/],
  [{ backup: { enabled: true } }, {}, /backups: disabled; existing backups are kept/],
])('%j → %j', (from, to, meaning) => {
  expect(summarizeChange(told(from), told(to)).join('\n')).toMatch(meaning);
});

test('a damaged configuration is not described as a new cluster', () => {
  const summary = summarizeChange(new KitFileError('kit.json', 'is not valid JSON'), told({}));
  expect(summary).toEqual([
    expect.stringMatching(/changes are unknown.*kit.json: is not valid JSON/),
  ]);
});
