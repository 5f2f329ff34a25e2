import { expect, test } from 'vitest';
import { parseReconcilerStatus } from '../../operations/kubernetes/index.ts';
import { testStatus } from '../../operations/kubernetes/testing/status.ts';
import { reconcilerFindings, staleness } from './reconciler.ts';

const status = testStatus({ Rollout: ['Progressing', '1 of 3'], Volumes: ['Failed', 'too small'] });
const probedMs = Date.parse(status.lastProbeTime);
const found = (text: string, nowMs = probedMs) =>
  reconcilerFindings(parseReconcilerStatus(text), { cluster: 'db', kubectl: 'kubectl', nowMs }).map(
    ({ severity, what }) => `${severity} ${what}`,
  );

test('progress is a note, and a failure a warning', () => {
  expect(found(JSON.stringify(status), probedMs + 3 * 60_000)).toEqual([
    'note rollout: 1 of 3',
    'warning volumes: too small',
  ]);
});

test('a cause that stops several tasks is reported once', () => {
  const failed = testStatus({ Rollout: ['Failed', 'no access'], Volumes: ['Failed', 'no access'] });
  expect(found(JSON.stringify(failed))).toEqual(['warning rollout, volumes: no access']);
});

test('an old status, or one of another configuration, is not believed', () => {
  expect(found(JSON.stringify(status), probedMs + 3_600_000)).toEqual([
    expect.stringContaining('warning the reconciler has not checked the cluster for'),
  ]);
  expect(staleness(status, probedMs, 'other')).toContain('has not seen the current configuration');
});

test.each(['', 'null', '{}', JSON.stringify({ ...status, conditions: [{ type: 1 }] })])(
  '%j is not a status',
  (text) => {
    expect(found(text)).toEqual(['warning the reconciler has published no status']);
  },
);
