// RBAC for members, the reconciler and the backup job. Each gets only the verbs it uses,
// restricted by resource name where Kubernetes allows it.
import { providedSecrets } from '../../node/src/operations/cluster-config/provided-secrets.ts';
import {
  issuedSecretName,
  reissuedSecretName,
} from '../../node/src/operations/kubernetes/kit-clients.ts';
import { progressSecret } from '../../node/src/operations/kubernetes/progress-secret.ts';
import {
  fallbackJobName,
  trialPodName,
} from '../../node/src/operations/kubernetes/rollout-fields.ts';
import { SPARE_ORDINAL, claimOfPod } from '../../node/src/operations/kubernetes/volume-marks.ts';
import { clientEntries, hasClients } from '../../node/src/operations/cluster-config/clients.ts';
import { managesCa } from '../../node/src/operations/cluster-config/tls.ts';
import {
  hasBootstrapPod,
  hasProvidedSecrets,
  hasSecondaryCheck,
} from '../../node/src/operations/cluster-config/kit-file.ts';
import { metadataOf, namesOf } from './names.ts';
import { rolloutGateName } from './stateful-set.ts';
import type { Manifest, PolicyRule } from './manifest.ts';
import type { ClusterSetup } from './types.ts';

export const RBAC = 'rbac.authorization.k8s.io';

export function rule(
  apiGroup: string,
  resource: string,
  verbs: readonly string[],
  resourceNames: readonly string[] = [],
): PolicyRule {
  return {
    apiGroups: [apiGroup],
    resources: [resource],
    ...(resourceNames.length === 0 ? {} : { resourceNames }),
    verbs,
  };
}

/** RBAC cannot restrict `create` by resource name. */
const EVENTS = rule('', 'events', ['create', 'patch']);

/** The last is the temporary member of a volume replacement. */
const ordinals = Array.from({ length: SPARE_ORDINAL + 1 }, (_, ordinal) => ordinal);

/**
 * Members look up their peers' addresses and zones, check whether their volume is being replaced,
 * and record the cluster's state and progress. They must not be able to change a pod template or
 * create a Secret, which would give them every Secret or ServiceAccount of the namespace.
 */
function memberRules(setup: ClusterSetup): PolicyRule[] {
  const { statefulSet, record, status } = namesOf(setup);
  const pods = ordinals.map((ordinal) => `${statefulSet}-${ordinal}`);
  return [
    rule('apps', 'statefulsets', ['get'], [statefulSet]),
    rule('', 'pods', ['get'], pods),
    rule('', 'persistentvolumeclaims', ['get'], pods.map(claimOfPod)),
    rule('discovery.k8s.io', 'endpointslices', ['list']),
    rule('', 'configmaps', ['create']),
    rule('', 'configmaps', ['get', 'update'], [record]),
    rule('', 'configmaps', ['get'], [status]),
    rule('', 'secrets', ['get', 'update'], [progressSecret(statefulSet)]),
    EVENTS,
  ];
}

/**
 * The reconciler reads the configuration, issues certificates, writes the TLS policy, triggers
 * mount refreshes, updates pods, and expands and replaces volumes.
 */
function reconcileRules(setup: ClusterSetup): PolicyRule[] {
  const { statefulSet, headless, config, record, policy, status, backupStatus, reconciler } =
    namesOf(setup);
  const { ca, serverTls, peerTls, clientTls, backup, secondary, archive } = namesOf(setup);
  const pods = ordinals.map((ordinal) => `${statefulSet}-${ordinal}`);
  const withTrial = [...pods, trialPodName(statefulSet)];
  const builtInCa = setup.config.tls.issuer === 'self' ? [ca] : [];
  return [
    rule('apps', 'statefulsets', ['get', 'watch', 'patch'], [statefulSet]),
    rule(
      'apps',
      'deployments',
      ['get', 'watch', 'patch'],
      [rolloutGateName(setup), reconciler, archive],
    ),
    // It ends the Jobs that a failed pod template leaves stuck, whose names are not fixed.
    rule('batch', 'jobs', ['list', 'patch']),
    rule('coordination.k8s.io', 'leases', ['create']),
    rule('coordination.k8s.io', 'leases', ['get', 'update'], [reconciler]),
    rule('', 'pods', ['get', 'patch', 'delete'], withTrial),
    // `create` is restricted by name too, because the reconciler uses server-side apply.
    rule('', 'pods', ['create'], withTrial),
    rule('', 'services', ['get'], [headless]),
    ...(setup.config.backup.enabled
      ? [
          rule('batch', 'cronjobs', ['get'], [backup, secondary]),
          // After a failed rollout, it runs their backups with the members' previous settings.
          rule('batch', 'jobs', ['create', 'delete'], [backup, secondary].map(fallbackJobName)),
          rule('apps', 'controllerrevisions', ['get']),
        ]
      : []),
    rule('', 'persistentvolumeclaims', ['get', 'patch', 'delete'], pods.map(claimOfPod)),
    rule('', 'persistentvolumeclaims', ['create']),
    rule('', 'secrets', ['create']),
    rule('', 'secrets', ['get', 'watch', 'update'], [...builtInCa, serverTls, peerTls, clientTls]),
    rule('', 'secrets', ['get', 'watch', 'update'], [`${ca}-copy`]),
    ...issuerRules(setup),
    ...clientRules(setup),
    rule('', 'configmaps', ['create']),
    rule('', 'configmaps', ['get', 'watch'], [config, record, backupStatus]),
    rule('', 'configmaps', ['get', 'watch', 'update'], [policy, `${policy}-copy`, status]),
    // Only its Events say why a claim gets no volume, or why a pod cannot mount one.
    rule('', 'events', ['create', 'patch', 'list']),
  ];
}

/**
 * The reconciler reads what the issuer supplies. It deletes a Secret of cert-manager to have it
 * reissued.
 */
function issuerRules(setup: ClusterSetup): PolicyRule[] {
  const { name, tls } = setup.config;
  const { ca, issued } = namesOf(setup);
  const { name: bundle, kind } = tls.trustBundle;
  const rules =
    bundle === '' ? [] : [rule('', `${kind.toLowerCase()}s`, ['get', 'watch'], [bundle])];
  if (hasProvidedSecrets(tls))
    rules.push(rule('', 'secrets', ['get', 'watch'], providedSecrets(tls.provided)));
  if (tls.issuer !== 'cert-manager') return rules;
  const clients = clientEntries(setup.config).map(([client]) => client);
  const deployed = clients.map((client) => issuedSecretName(name, client));
  const copies = clients.map((client) => reissuedSecretName(name, client));
  const own = [...(managesCa(tls) ? [ca] : []), ...Object.values(issued)];
  rules.push(rule('', 'secrets', ['get', 'watch', 'delete'], [...own, ...deployed, ...copies]));
  if (clients.length === 0) return rules;
  return [
    ...rules,
    rule('cert-manager.io', 'certificates', ['get'], deployed),
    // `create` is restricted by name too, because the reconciler uses server-side apply.
    rule('cert-manager.io', 'certificates', ['get', 'create', 'patch'], copies),
  ];
}

/** The reconciler reads the login and the seed of generated passwords. */
function clientRules(setup: ClusterSetup): PolicyRule[] {
  const { login, clients } = namesOf(setup);
  if (hasClients(setup.config)) return [rule('', 'secrets', ['get', 'watch'], [login, clients])];
  // Without mutual TLS, the reconciler needs the login to remove the last client.
  return setup.config.tls.mode === 'mutual' ? [] : [rule('', 'secrets', ['get', 'watch'], [login])];
}

/**
 * The job records the latest backup, its verification and the backup that the cluster was restored
 * from.
 */
function backupRules(setup: ClusterSetup): PolicyRule[] {
  const { statefulSet, record, backupStatus } = namesOf(setup);
  return [
    rule('apps', 'statefulsets', ['get'], [statefulSet]),
    rule('', 'configmaps', ['create']),
    rule('', 'configmaps', ['get', 'update'], [record]),
    rule('', 'configmaps', ['get', 'patch'], [backupStatus]),
    rule('', 'secrets', ['get'], [progressSecret(statefulSet)]),
    EVENTS,
  ];
}

/** Members start the bootstrap Deployment, and it stops itself. */
function bootstrapRules(setup: ClusterSetup): PolicyRule[] {
  return hasBootstrapPod(setup.config)
    ? [rule('apps', 'deployments/scale', ['patch'], [namesOf(setup).bootstrap])]
    : [];
}

export function memberAccess(setup: ClusterSetup): Access {
  const rules = [...memberRules(setup), ...bootstrapRules(setup)];
  return account(setup, namesOf(setup).members, 'member', rules);
}

export function reconcileAccess(setup: ClusterSetup): Access {
  return account(setup, namesOf(setup).reconcile, 'reconcile', reconcileRules(setup));
}

/** The bootstrap pod starts the check of the second destination, which stops itself. */
function secondaryCheckRules(setup: ClusterSetup): PolicyRule[] {
  return hasSecondaryCheck(setup.config)
    ? [rule('apps', 'deployments/scale', ['patch'], [namesOf(setup)['bootstrap-secondary']])]
    : [];
}

export function backupAccess(setup: ClusterSetup): Access {
  const rules = [...backupRules(setup), ...bootstrapRules(setup), ...secondaryCheckRules(setup)];
  return account(setup, namesOf(setup).backup, 'backup', rules);
}

/** A ServiceAccount, Role and RoleBinding with the same name. */
export interface Access {
  readonly account: Manifest<'ServiceAccount'>;
  readonly role: Manifest<'Role'>;
  readonly binding: Manifest<'RoleBinding'>;
}

function account(
  setup: ClusterSetup,
  name: string,
  component: 'member' | 'reconcile' | 'backup',
  rules: readonly PolicyRule[],
): Access {
  const metadata = metadataOf(setup, name, component);
  const { serviceAccount } = setup.config;
  const annotations = {
    ...serviceAccount.annotations,
    ...serviceAccount[`${component}Annotations`],
  };
  return {
    account: {
      apiVersion: 'v1',
      kind: 'ServiceAccount',
      metadata: metadataOf(setup, name, component, annotations),
      automountServiceAccountToken: false,
    },
    ...boundRole(setup, name, metadata, rules),
  };
}

/** A Role for a ServiceAccount of the cluster's namespace. */
export function boundRole(
  { namespace }: ClusterSetup,
  accountName: string,
  metadata: Manifest['metadata'],
  rules: readonly PolicyRule[],
): Omit<Access, 'account'> {
  return {
    role: { apiVersion: `${RBAC}/v1`, kind: 'Role', metadata, rules },
    binding: {
      apiVersion: `${RBAC}/v1`,
      kind: 'RoleBinding',
      metadata,
      roleRef: { apiGroup: RBAC, kind: 'Role', name: metadata.name },
      subjects: [{ kind: 'ServiceAccount', name: accountName, namespace }],
    },
  };
}
