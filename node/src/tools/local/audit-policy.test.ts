import { expect, test } from 'vitest';
import { DEFAULT_AUDIT_POLICY, type AuditPolicy } from '../../store/server-flags/audit-policy.ts';
import { localAuditPolicy } from './audit-policy.ts';

test('status polling is not recorded by default', () => {
  expect(localAuditPolicy(DEFAULT_AUDIT_POLICY).rules).toEqual([
    { level: 'none', verbs: ['status'] },
    ...DEFAULT_AUDIT_POLICY.rules,
  ]);
});

test('a policy that names status is left as it is', () => {
  const policy: AuditPolicy = { rules: [{ level: 'metadata', verbs: ['put', 'status'] }] };
  expect(localAuditPolicy(policy)).toEqual(policy);
});
