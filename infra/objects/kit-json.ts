// kit.json, the jobs' configuration file, and the hash that creates a new Job when it changes.
import { createHash } from 'node:crypto';
import { jobSettingsOf } from '../../node/src/operations/cluster-config/job-settings.ts';
import { configurationId } from '../../node/src/operations/kubernetes/reconciler-status.ts';
import type { ClusterSetup } from './types.ts';

/** Members reload this file when it changes. It is written as JSON, which is valid YAML. */
export const AUDIT_POLICY = 'audit-policy.yaml';

export const kitJsonOf = ({ config, namespace }: ClusterSetup) =>
  jobSettingsOf(config, { name: config.name, namespace, storageClass: config.storage.class });

export function certificateRevisionOf({ config: { tls } }: ClusterSetup): string {
  const { mode, issuer, caGeneration, certificateGeneration, certificateLifetimeDays } = tls;
  const source = [issuer, tls.certManager.issuerName, tls.provided.clientSecret];
  return configurationId(
    [mode, source, caGeneration, certificateGeneration, certificateLifetimeDays].join(),
  );
}

/** JSON with sorted keys and no whitespace, so that the chart produces the same bytes. */
export function canonicalJson(value: unknown): string {
  return JSON.stringify(value, (_, each: unknown) =>
    typeof each === 'object' && each !== null && !Array.isArray(each)
      ? Object.fromEntries(Object.entries(each).sort(([a], [b]) => (a < b ? -1 : 1)))
      : each,
  );
}

/**
 * Eight hex digits for a Job name. Jobs are immutable, so `parts` must include everything that the
 * pod depends on, including the image.
 */
export function jobHash(...parts: readonly object[]): string {
  const text = parts.map(canonicalJson).join('\n');
  return createHash('sha256').update(text).digest('hex').slice(0, 8);
}
