// The RBAC rules that the job needs. The deployed Role grants exactly these, and a test checks that
// the job uses no others.
import type { KitFile } from '../../cluster-config/index.ts';
import {
  authoritySecret,
  caCopySecret,
  policyConfigMap,
  policyCopyConfigMap,
  secretNames,
} from '../../rotation/names.ts';
import {
  backupClaimName,
  claimName,
  kitConfigMap,
  podName,
  recordConfigMap,
} from '../../kubernetes/object-names.ts';
import { issuerSecrets } from '../../rotation/secrets/observe.ts';
import type { Asked } from '../../kubernetes/testing/memory-api.ts';
import { LEASES, SPARE_ORDINAL, fallbackJobName, trialPodName } from '../../kubernetes/index.ts';

/** A rule of rbac.authorization.k8s.io/v1. */
export interface Rule {
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  readonly verbs: readonly string[];
  /** Omitted to allow all names. `create` cannot be restricted by name. */
  readonly resourceNames?: readonly string[];
}

export function rbacRulesOf(kit: KitFile, gate = `${kit.name}-rollout`): Rule[] {
  const ordinals = Array.from({ length: SPARE_ORDINAL + 1 }, (_, i) => i);
  const pods = [...ordinals.map((i) => podName(kit, i)), trialPodName(kit.name)];
  const leaves = Object.values(secretNames(kit));
  const cronJobs = [`${kit.name}-backup`, `${kit.name}-secondary`];
  const deployments = [gate, `${kit.name}-reconciler`, `${kit.name}-archive`];
  const isOwn = kit.tls.issuer === 'self';
  const reissues = kit.tls.issuer === 'cert-manager' ? ['delete'] : [];
  const core = (resources: string, verbs: string[], resourceNames?: string[]): Rule => ({
    apiGroups: [''],
    resources: [resources],
    verbs,
    ...(resourceNames !== undefined && { resourceNames }),
  });
  return [
    core(
      'configmaps',
      ['get', 'watch'],
      [kitConfigMap(kit), recordConfigMap(kit), `${kit.name}-backup-status`],
    ),
    core(
      'configmaps',
      ['get', 'watch', 'update'],
      [policyConfigMap(kit), policyCopyConfigMap(kit), `${kit.name}-status`],
    ),
    core('configmaps', ['create']),
    core(
      'secrets',
      ['get', 'watch', 'update'],
      [...(isOwn ? [authoritySecret(kit)] : []), ...leaves],
    ),
    core('secrets', ['get', 'watch', 'update'], [caCopySecret(kit)]),
    core('secrets', ['create']),
    ...(isOwn ? [] : [core('secrets', ['get', 'watch', ...reissues], issuerSecrets(kit))]),
    core('pods', ['get', 'patch', 'delete'], pods),
    core(
      'persistentvolumeclaims',
      ['get', 'patch', 'delete'],
      ordinals.map((i) => claimName(kit, i)),
    ),
    core('persistentvolumeclaims', ['create']),
    core('pods', ['create'], pods),
    core('services', ['get'], [`${kit.name}-headless`]),
    ...(kit.backup?.claim === undefined
      ? []
      : [core('persistentvolumeclaims', ['get', 'patch'], [backupClaimName(kit)])]),
    ...(kit.backup === null
      ? []
      : [
          { ...core('cronjobs', ['get'], cronJobs), apiGroups: ['batch'] },
          {
            ...core('jobs', ['create', 'delete'], cronJobs.map(fallbackJobName)),
            apiGroups: ['batch'],
          },
          { ...core('controllerrevisions', ['get']), apiGroups: ['apps'] },
        ]),
    core('events', ['create', 'patch', 'list']),
    { ...core('statefulsets', ['get', 'watch', 'patch'], [kit.name]), apiGroups: ['apps'] },
    { ...core('deployments', ['get', 'watch', 'patch'], deployments), apiGroups: ['apps'] },
    { ...core('jobs', ['list', 'patch']), apiGroups: ['batch'] },
    { ...core('leases', ['create']), apiGroups: [LEASES.group] },
    { ...core('leases', ['get', 'update'], [`${kit.name}-reconciler`]), apiGroups: [LEASES.group] },
  ];
}

export const allows = (rule: Rule, { verb, group, plural, name }: Asked): boolean =>
  rule.verbs.includes(verb) &&
  rule.apiGroups.includes(group) &&
  rule.resources.includes(plural) &&
  (rule.resourceNames?.includes(name) ?? true);

export const isAllowed = (kit: KitFile, request: Asked): boolean =>
  rbacRulesOf(kit).some((rule) => allows(rule, request));
