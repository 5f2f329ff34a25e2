// The PodDisruptionBudget, which keeps node drains from costing the quorum.
import k8s from '@pulumi/kubernetes';
import type * as pulumi from '@pulumi/pulumi';
import { disruptionBudget } from '../objects/disruption.ts';
import type { Settings } from './settings/index.ts';

export function declareDisruptionBudget(
  name: string,
  { from }: Settings,
  opts: pulumi.CustomResourceOptions,
): k8s.policy.v1.PodDisruptionBudget {
  const budget = from(disruptionBudget);
  return new k8s.policy.v1.PodDisruptionBudget(`${name}-pod-disruption-budget`, budget, opts);
}
