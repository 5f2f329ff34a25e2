// The ServiceAccount, Role and RoleBinding of a job.
import k8s from '@pulumi/kubernetes';
import type * as pulumi from '@pulumi/pulumi';
import type { Access } from '../objects/access.ts';
import type { ClusterSetup } from '../objects/index.ts';
import { DISPOSABLE } from './provider-options.ts';
import type { Settings } from './settings/index.ts';

export function declareAccess(
  name: string,
  job: 'reconcile' | 'backup',
  { from, sources }: Settings,
  access: (setup: ClusterSetup) => Access,
  parent: pulumi.Resource,
): pulumi.Resource[] {
  const account = from((setup) => access(setup).account);
  const role = from((setup) => access(setup).role);
  const binding = from((setup) => access(setup).binding);
  const opts = { parent, dependsOn: sources, ...DISPOSABLE };
  return [
    new k8s.core.v1.ServiceAccount(`${name}-service-account-${job}`, account, opts),
    new k8s.rbac.v1.Role(`${name}-role-${job}`, role, opts),
    new k8s.rbac.v1.RoleBinding(`${name}-role-binding-${job}`, binding, opts),
  ];
}
