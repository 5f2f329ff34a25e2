// ServiceAccounts, Roles and RoleBindings.
import k8s from '@pulumi/kubernetes';
import type * as pulumi from '@pulumi/pulumi';
import type { Access } from '../objects/access.ts';
import type { ClusterSetup } from '../objects/index.ts';
import { unlessNew } from './workarounds/known-value.ts';
import { DISPOSABLE } from './workarounds/provider-options.ts';
import type { Settings } from './settings/index.ts';

export function declareAccess(
  name: string,
  job: 'reconcile' | 'backup',
  { from, sources }: Settings,
  access: (setup: ClusterSetup) => Access,
  parent: pulumi.Resource,
): pulumi.Resource[] {
  const account = from((setup) => access(setup).account);
  const opts = { parent, dependsOn: sources, ...DISPOSABLE };
  return [
    new k8s.core.v1.ServiceAccount(`${name}-service-account-${job}`, account, opts),
    ...declareRole(name, `-${job}`, from, access, opts),
  ];
}

/** The binding waits, because a tenant may bind only a Role whose permissions they hold. */
export function declareRole(
  name: string,
  suffix: string,
  from: Settings['from'],
  access: (setup: ClusterSetup) => Pick<Access, 'role' | 'binding'>,
  opts: pulumi.CustomResourceOptions,
) {
  const rules = from((setup) => access(setup).role);
  const binding = from((setup) => access(setup).binding);
  const role = new k8s.rbac.v1.Role(`${name}-role${suffix}`, rules, opts);
  const afterRole = { ...opts, dependsOn: role };
  // A preview sends a dry run of each object, which fails for a tenant while the Role does not
  // exist. The provider skips the dry run of an object with an unknown value.
  const subjects = binding.subjects.apply((known) => unlessNew(role, known));
  return [
    role,
    new k8s.rbac.v1.RoleBinding(
      `${name}-role-binding${suffix}`,
      { ...binding, subjects },
      afterRole,
    ),
  ] as const;
}
