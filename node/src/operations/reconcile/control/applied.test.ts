import { expect, test } from 'vitest';
import {
  CONFIG_MAPS,
  STATEFUL_SETS,
  TEMPLATE_CHECKSUM,
  type ConditionReason,
  type ConditionType,
} from '../../kubernetes/index.ts';
import { testStatus } from '../../kubernetes/testing/status.ts';
import { testKit } from '../../cluster-config/testing/kit.ts';
import { MemoryApi } from '../../kubernetes/testing/memory-api.ts';
import { APPLIED, markApplied, readDeployed } from './applied.ts';

interface Case {
  readonly reasons?: Partial<Record<ConditionType, ConditionReason>>;
  readonly observedRequest?: number;
  readonly updatedReplicas?: number;
  readonly checksum?: string;
  readonly wasMarked?: boolean;
}

test.each<[string, Case, boolean]>([
  ['everything is up to date', {}, true],
  ['no backup exists yet', { reasons: { Backups: 'Deferred' } }, true],
  ['a task has not checked this deployment', { observedRequest: 0 }, false],
  ['the tasks check it again', { observedRequest: 0, wasMarked: true }, true],
  ['the StatefulSet has not been written yet', { checksum: 'old' }, false],
  ['the members wait for a restore', { reasons: { Members: 'Deferred' } }, false],
  ['the user replaces the pods', { reasons: { Rollout: 'Deferred' }, updatedReplicas: 2 }, false],
  ['the rollout has failed', { reasons: { Rollout: 'Failed' } }, false],
  ['a member fails later', { reasons: { Members: 'Progressing' }, wasMarked: true }, false],
])('the mark, if %s', async (_, given, isMarked) => {
  const { reasons = {}, observedRequest = 1, updatedReplicas = 3, checksum = 'new' } = given;
  const api = new MemoryApi();
  const { resourceVersion = '' } = api.put(CONFIG_MAPS, {
    metadata: { name: 'binnacle-config', annotations: { [TEMPLATE_CHECKSUM]: 'new' } },
  }).metadata;
  const mark = given.wasMarked ? resourceVersion : 'earlier';
  api.put(STATEFUL_SETS, {
    metadata: { name: 'binnacle', annotations: { [TEMPLATE_CHECKSUM]: checksum, [APPLIED]: mark } },
    spec: { replicas: 3 },
    status: { replicas: 3, readyReplicas: 3, updatedReplicas },
  });
  const conditions = testStatus().conditions.map((one) => {
    const reason = reasons[one.type];
    return reason ? { ...one, reason, status: 'False' as const } : one;
  });
  const deployed = await readDeployed(api, testKit());
  const status = { ...testStatus(), conditions, observedRequest };
  if (deployed) await markApplied(api, testKit(), deployed, status);
  const { annotations } = api.peek(STATEFUL_SETS, 'binnacle')!.metadata;
  expect(annotations?.[APPLIED] === resourceVersion).toBe(isMarked);
});
