// The RBAC rules that the job needs. The deployed Role grants exactly these, and a test checks that
// the job uses no others.
import type { KitFile } from '../../kubernetes/index.ts';
import {
  authoritySecret,
  backupClaimName,
  claimName,
  kitConfigMap,
  podName,
  policyConfigMap,
  policyCopyConfigMap,
  recordConfigMap,
  secretNames,
} from '../names.ts';
import { issuerSecrets } from '../objects.ts';
import { MAX_MEMBERS } from '../../kubernetes/index.ts';

/** A rule of rbac.authorization.k8s.io/v1. */
export interface Rule {
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  readonly verbs: readonly string[];
  /** Omitted to allow all names. `create` cannot be restricted by name. */
  readonly resourceNames?: readonly string[];
}

export function rbacRulesOf(kit: KitFile): Rule[] {
  const ordinals = Array.from({ length: MAX_MEMBERS }, (_, i) => i);
  const leaves = Object.values(secretNames(kit));
  const isOwn = kit.tls.issuer === 'self';
  const reissues = kit.tls.issuer === 'cert-manager' ? ['delete'] : [];
  const core = (resources: string, verbs: string[], resourceNames?: string[]): Rule => ({
    apiGroups: [''],
    resources: [resources],
    verbs,
    ...(resourceNames !== undefined && { resourceNames }),
  });
  return [
    core('configmaps', ['get'], [kitConfigMap(kit), recordConfigMap(kit)]),
    core('configmaps', ['get', 'update'], [policyConfigMap(kit), policyCopyConfigMap(kit)]),
    core('configmaps', ['create']),
    core('secrets', ['get', 'update'], [...(isOwn ? [authoritySecret(kit)] : []), ...leaves]),
    core('secrets', ['create']),
    ...(isOwn ? [] : [core('secrets', ['get', ...reissues], issuerSecrets(kit))]),
    core(
      'pods',
      ['get', 'patch', 'delete'],
      ordinals.map((i) => podName(kit, i)),
    ),
    core(
      'persistentvolumeclaims',
      ['get', 'patch'],
      ordinals.map((i) => claimName(kit, i)),
    ),
    ...(kit.backup?.claim === undefined
      ? []
      : [
          core('persistentvolumeclaims', ['create']),
          core('persistentvolumeclaims', ['get', 'patch'], [backupClaimName(kit)]),
        ]),
    core('events', ['create', 'patch']),
    {
      apiGroups: ['apps'],
      resources: ['statefulsets'],
      verbs: ['get', 'patch'],
      resourceNames: [kit.name],
    },
  ];
}
