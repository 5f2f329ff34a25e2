// Which test file provokes each of doctor's states in real members. The file fails if its tests
// pass without doctor having reported one of them.
import { relative } from 'node:path';
import { afterAll, beforeEach, expect, type RunnerTestFile } from 'vitest';
import type { StateCode } from '../../node/src/tools/status/states.ts';
import { repositoryDirectory } from './paths.ts';

export const STATES_BY_FILE: Readonly<Record<string, readonly StateCode[]>> = {
  'test/chaos/advice/one-member.integration.test.ts': [
    'nospace-quota',
    'nospace-resolved',
    'limit-rejections',
    'audit-blocking',
    'cluster-replaced',
  ],
  'test/chaos/progress.integration.test.ts': ['not-advancing'],
  'test/chaos/advice/availability.integration.test.ts': [
    'start-failed',
    'waiting-for-quorum',
    'stale-disk-check',
    'writes-suspended',
    'loading',
    'installing-snapshot',
    'catching-up',
    'learner',
    'disk-stalled',
    'apply-backlog',
    'no-leader',
    'memory-full',
    'nospace-memory',
    'memory-rejections',
    'not-admitted',
  ],
  'test/chaos/advice/small-disk.integration.test.ts': ['snapshot-not-stored'],
  'test/chaos/advice/data.integration.test.ts': [
    'damaged-alone',
    'damaged',
    'rebuilding',
    'no-majority',
    'corrupt',
    'stale-disk',
    'missing-entries',
    'history-conflict',
    'diverged',
  ],
  'test/integration/kubeadm/lost-data.integration.test.ts': ['data-lost'],
  'test/integration/standby/local.integration.test.ts': [
    'standby',
    'standby-stalled',
    'stepped-down',
  ],
};

/**
 * Call this at the top level of a test file, or of a module that it imports.
 * @returns the function to call once a real doctor has reported a state
 */
export function trackStates(): (state: StateCode) => void {
  const reported = new Set<StateCode>();
  let file: RunnerTestFile | undefined;
  beforeEach(({ task }) => void (file = task.file));
  afterAll(() => {
    // A test that was skipped or has failed reports that itself.
    if (file === undefined || file.tasks.some(({ result }) => result?.state !== 'pass')) return;
    const expected = STATES_BY_FILE[relative(repositoryDirectory, file.filepath)] ?? [];
    const missing = expected.filter((state) => !reported.has(state));
    expect(missing, 'states that no test of this file has provoked').toEqual([]);
  });
  return (state) => void reported.add(state);
}
