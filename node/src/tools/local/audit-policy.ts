// The audit policy of a local cluster.
import type { AuditPolicy } from '../../store/server-flags/audit-policy.ts';
import type { ClusterConfig } from '../../operations/cluster-config/index.ts';
import { PRIVATE_MODE, writeAtomically } from './files.ts';
import type { Paths } from './paths.ts';

/**
 * The supervisor polls each member's status every second, so status requests are logged only if a
 * rule names them.
 */
export function localAuditPolicy(policy: AuditPolicy): AuditPolicy {
  if (policy.rules.some(({ verbs }) => verbs?.includes('status'))) return policy;
  return { rules: [{ level: 'none', verbs: ['status'] }, ...policy.rules] };
}

/** Members reload the file automatically. */
export function writeAuditPolicy(paths: Paths, { audit }: ClusterConfig): void {
  if (audit.path === '') return;
  const text = JSON.stringify(localAuditPolicy(audit.policy), undefined, 2);
  writeAtomically(paths.auditPolicy, `${text}\n`, PRIVATE_MODE);
}
