// Validates the cluster configuration, shared by cluster.yaml (`npm start`), the Pulumi stacks and
// the chart's values. Its keys are in shape.ts, and unknown keys are errors.
import { z } from 'zod';
import { auditPathProblem } from './audit.ts';
import { podBackupProblems } from './backup-checks.ts';
import { contradictions, type Finding } from './checks.ts';
import { withoutNulls } from './fields.ts';
import { clusterShape, type ClusterConfig } from './shape.ts';

export { auditFlags } from './audit.ts';
export { warningsOf } from './checks.ts';
export type * from './kit-types.ts';
export { PORT_STEP } from './local.ts';
export { quantityValue, quotaBytes } from './quantity.ts';
export { hasStandby } from './standby-source.ts';
export { compactionFlags } from './store.ts';
export { clusterShape, type ClusterConfig } from './shape.ts';
export { VERSION } from './version.ts';

const checkedBy = (check: (config: ClusterConfig) => Finding[]) =>
  clusterShape.superRefine((config, context) => {
    for (const [key, message] of check(config)) {
      const path = typeof key === 'string' ? key.split('.') : key;
      context.addIssue({ code: 'custom', path, message });
    }
  });

/** Adds the checks for conflicting keys. */
export const clusterSchema = checkedBy(contradictions);

/** The configuration as users write it, with every key optional. */
export type ClusterConfigInput = z.input<typeof clusterSchema>;

const kubernetesSchema = (namespace: string) =>
  checkedBy((config) => {
    const found = [...contradictions(config, namespace), ...podBackupProblems(config, namespace)];
    const { audit, extraVolumes, extraVolumeMounts } = config;
    const message = auditPathProblem(audit.path, extraVolumes, extraVolumeMounts);
    return message === undefined ? found : [...found, ['audit.path', message]];
  });

/**
 * Like `checkConfig`, plus the checks that apply only to pods.
 * @param namespace the cluster's, if it is known
 */
export function checkKubernetesConfig(
  value: unknown,
  namespace = '',
): z.ZodSafeParseResult<ClusterConfig> {
  return kubernetesSchema(namespace).safeParse(withoutNulls(value ?? {}));
}

/** Null sections and keys are treated as unset. */
export function checkConfig(value: unknown): z.ZodSafeParseResult<ClusterConfig> {
  return clusterSchema.safeParse(withoutNulls(value ?? {}));
}
export { parseKitFile, readKitFile } from './kit-reader.ts';
export { hasClients, kitClientsOf } from './clients.ts';
export { destinationOf, type DestinationConfig } from './destination.ts';
export { defaultKitFile } from './kit-file.ts';
export { when, type KeyProblem } from './backup-checks.ts';
export { memberResources, resourcesOf } from './sizing.ts';
export { standbySourceOf } from './standby-source.ts';
export { clientWarnings } from './client-checks.ts';
export { localEffectOf } from './local-keys.ts';
export { noEffectWarnings, valueAt } from './no-effect.ts';
export { OWN_FLAGS, OWN_PREFIXES } from './checks.ts';
export { VALUE_TARGETS, isBitnamiValue } from './other-charts.ts';
export { autoMemory } from './quantity.ts';
