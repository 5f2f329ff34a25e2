// Checks the result of the user's `helm upgrade`, before the first member of etcd is stopped.
import { z } from 'zod';
import type { ConfigMap } from '../../operations/kubernetes/index.ts';
import { jsonRecordIn } from '../../foundation/platform/json-record.ts';
import { hasContainer, type MemberSet } from './etcd-pod.ts';
import type { TakeoverRecord } from './record.ts';
import { KEEP_VERSION_FLAG } from './conversion/flags.ts';

const storedPolicy = z.object({ accept: z.string() });

/** The TLS mode that the members apply, or undefined until the reconciler has set one. */
export const tlsModeIn = (policy: ConfigMap | undefined): string | undefined =>
  jsonRecordIn(storedPolicy, policy?.data?.['policy.json'] ?? '')?.accept;

export const flagsOf = ({ spec }: MemberSet): readonly string[] =>
  spec.template.spec.containers.flatMap(({ args }) => args ?? []);

/** Undefined if a pod of this StatefulSet can replace one of etcd. */
export function upgradeProblem(
  { members, tlsMode, values }: TakeoverRecord,
  set: MemberSet | undefined,
  policy: ConfigMap | undefined,
): string | undefined {
  if (set === undefined) return 'Helm has not created the StatefulSet yet';
  const again = 'Upgrade again, with the file of values';
  if (!hasContainer(set.spec.template.spec, 'binnacle'))
    return `the StatefulSet is not from Binnacle's chart. ${again}`;
  if (set.spec.replicas !== members)
    return `the StatefulSet has ${set.spec.replicas} replicas instead of ${members}. ${again}`;
  const needed = [KEEP_VERSION_FLAG, '--auth-token='].filter((flag) => values.includes(flag));
  const missing = needed.find((flag) => !flagsOf(set).some((one) => one.startsWith(flag)));
  if (missing !== undefined) return `the members lack the flag ${missing}. ${again}`;
  if (set.status?.observedGeneration !== set.metadata.generation)
    return 'the StatefulSet has not adopted the pods yet';
  const mode = tlsModeIn(policy);
  if (mode === undefined)
    return `the reconciler has not set the TLS mode yet. If this lasts, check the pod of Deployment ${set.metadata.name}-reconciler`;
  return mode === tlsMode ? undefined : `the TLS mode is ${mode} instead of ${tlsMode}. ${again}`;
}
