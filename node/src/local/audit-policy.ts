// The audit policy of a local cluster.
import type { AuditPolicy } from '../server-flags/audit-policy.ts';

/**
 * The supervisor polls each member's status every second, so status requests are logged only if a
 * rule names them.
 */
export function localAuditPolicy(policy: AuditPolicy): AuditPolicy {
  if (policy.rules.some(({ verbs }) => verbs?.includes('status'))) return policy;
  return { rules: [{ level: 'none', verbs: ['status'] }, ...policy.rules] };
}
