// The provider's wait for a StatefulSet or a Deployment cannot fail before its timeout. It therefore
// waits until the rollout has any result, and the program then stops the update if that is a failure.
import { setTimeout as sleep } from 'node:timers/promises';
import type k8s from '@pulumi/kubernetes';
import * as pulumi from '@pulumi/pulumi';
import { printable } from '../../../node/src/foundation/base/index.ts';
import type { Kubectl } from '../../../node/src/tools/kubectl/kubectl.ts';
import {
  ROLLOUT_RESULT,
  USER_PARTITION,
  gateOf,
  rolloutResultOf,
  type Deployment,
  type RolloutResult,
  type StatefulSet,
} from '../../../node/src/operations/kubernetes/index.ts';
import type { Manifest } from '../../objects/index.ts';
import { withKubectl } from './connection.ts';
import { knownValue } from './known-value.ts';
import { stopDeployment } from './stop.ts';

const WAIT_FOR = 'pulumi.com/waitFor';
const INTERVAL_MS = 2_000;
const RETRY_TIMEOUT_MINUTES = 40;

/** Not `replicas`, because a failure must end the wait too. */
export const AWAIT_RESULT = {
  [WAIT_FOR]: `jsonpath={.metadata.annotations['${ROLLOUT_RESULT}']}`,
};

/**
 * Waits until the members are available, or leaves that to the gate if they have a new template.
 * Under a partition, the revisions always differ.
 */
export function awaitMembers({ metadata, spec }: Manifest<'StatefulSet'>): Record<string, string> {
  const isAvailable = `@.availableReplicas==${spec.replicas} && @.replicas==${spec.replicas}`;
  const isCanary = metadata.annotations?.[USER_PARTITION] !== undefined;
  // The provider's parser rejects `!=`.
  const orOutdated = isCanary ? '' : ' || !(@.currentRevision==@.updateRevision)';
  return { [WAIT_FOR]: `jsonpath={[?(${isAvailable})${orOutdated}]}` };
}

/** Resolves when the rollout has succeeded, and stops the deployment if it has failed. */
export async function rolledOut(gate: k8s.apps.v1.Deployment, cluster: string): Promise<void> {
  const metadata = await knownValue(gate.metadata);
  // A preview must let the update correct the failure.
  if (metadata === undefined || pulumi.runtime.isDryRun()) return;
  const recorded = rolloutResultOf(metadata)?.failure;
  if (recorded === undefined) return;
  // The gate's outputs can be from an earlier update, and the template may have been retried since.
  const { failure } = (await withKubectl(gate, metadata.namespace, (kubectl) =>
    currentResult(kubectl, cluster),
  ).catch(() => undefined)) ?? {
    failure: `${recorded}. kubectl cannot check whether that is still the case, so add --refresh after a retry`,
  };
  if (failure !== undefined)
    await stopDeployment(printable(`The rolling update of ${cluster} failed: ${failure}`));
}

async function currentResult(
  kubectl: Kubectl,
  cluster: string,
): Promise<Pick<RolloutResult, 'failure'>> {
  for (let waitedMs = 0; waitedMs < RETRY_TIMEOUT_MINUTES * 60_000; waitedMs += INTERVAL_MS) {
    const set = await kubectl.get<StatefulSet>('statefulset', cluster);
    const name = set && gateOf(set);
    const gate = name && (await kubectl.get<Deployment>('deployment', name));
    if (!set || !gate)
      return { failure: 'its StatefulSet or rollout gate is missing; add --refresh' };
    const result = rolloutResultOf(gate.metadata);
    const isObserved = set.status?.observedGeneration === set.metadata.generation;
    if (result && isObserved && result.revision === set.status?.updateRevision) return result;
    await sleep(INTERVAL_MS);
  }
  return {
    failure: `it has not finished in ${RETRY_TIMEOUT_MINUTES} minutes; see \`${kubectl.command} describe statefulset ${cluster}\``,
  };
}
