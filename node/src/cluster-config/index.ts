// Validates the cluster configuration, shared by cluster.yaml (`npm start`), the Pulumi stacks and the
// chart's values. Its keys are in shape.ts, and unknown keys are errors.
import { z } from 'zod';
import { auditPathProblem } from './audit.ts';
import { podBackupProblems } from './backup-checks.ts';
import { contradictions } from './checks.ts';
import { withoutNulls } from './fields.ts';
import { clusterShape, type ClusterConfig } from './shape.ts';

export { auditFlags } from './audit.ts';
export { warningsOf } from './checks.ts';
export { PORT_STEP } from './local.ts';
export { quantityValue, quotaBytes } from './quantity.ts';
export { compactionFlags } from './store.ts';
export { clusterShape, type ClusterConfig } from './shape.ts';
export { VERSION } from './version.ts';

/** Adds the checks for conflicting keys. */
export const clusterSchema = clusterShape.superRefine((value, context) => {
  for (const { path, message } of contradictions(value))
    context.addIssue({ code: 'custom', path: [...path], message });
});

/** The configuration as users write it, with every key optional. */
export type ClusterConfigInput = z.input<typeof clusterSchema>;

const kubernetesSchema = (namespace: string) =>
  clusterShape.superRefine((config, context) => {
    const report = (path: readonly (string | number)[], message: string): void =>
      context.addIssue({ code: 'custom', path: [...path], message });
    for (const { path, message } of contradictions(config, namespace)) report(path, message);
    for (const [path, message] of podBackupProblems(config)) report(path.split('.'), message);
    const message = auditPathProblem(
      config.audit.path,
      config.extraVolumes,
      config.extraVolumeMounts,
    );
    if (message !== undefined) report(['audit', 'path'], message);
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
