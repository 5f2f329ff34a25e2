// RBAC for members, the reconcile job and the backup job. Each gets only the verbs it uses,
// restricted by resource name where Kubernetes allows it.
import { MAX_MEMBERS } from '../../node/src/kubernetes/addresses.ts';
import { issuedSecretName } from '../../node/src/kubernetes/kit-clients.ts';
import { clientEntries, hasClients } from '../config/clients.ts';
import { metadataOf, namesOf, type Component } from './names.ts';
import { rolloutGateName } from './stateful-set.ts';
import type { Manifest, PolicyRule } from './manifest.ts';
import type { Kit } from './types.ts';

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

const ordinals = Array.from({ length: MAX_MEMBERS }, (_, ordinal) => ordinal);

/**
 * Members drive rollouts, look up their peers' addresses and maintain the cluster state ConfigMap.
 */
function memberRules(kit: Kit): PolicyRule[] {
  const { statefulSet, record } = namesOf(kit);
  const pods = ordinals.map((ordinal) => `${statefulSet}-${ordinal}`);
  return [
    rule('apps', 'statefulsets', ['get', 'patch'], [statefulSet]),
    rule('apps', 'deployments', ['get', 'patch'], [rolloutGateName(kit)]),
    rule('', 'pods', ['get', 'delete'], pods),
    rule('', 'configmaps', ['create']),
    rule('', 'configmaps', ['get', 'update'], [record]),
    EVENTS,
  ];
}

/**
 * The job reads the configuration, issues certificates, writes the TLS policy, triggers mount
 * refreshes and expands volumes.
 */
function reconcileRules(kit: Kit): PolicyRule[] {
  const { statefulSet, config, record, policy, ca, serverTls, peerTls, clientTls } = namesOf(kit);
  const pods = ordinals.map((ordinal) => `${statefulSet}-${ordinal}`);
  const claims = pods.map((pod) => `data-${pod}`);
  const isOwn = kit.config.tls.issuer === 'self';
  const secrets = isOwn
    ? [
        rule('', 'secrets', ['create']),
        rule('', 'secrets', ['get', 'update'], [ca, serverTls, peerTls, clientTls]),
      ]
    : [rule('', 'secrets', ['get'], [serverTls, peerTls, clientTls])];
  return [
    rule('apps', 'statefulsets', ['get', 'patch'], [statefulSet]),
    rule('', 'pods', ['get', 'patch', 'delete'], pods),
    rule('', 'persistentvolumeclaims', ['get', 'patch'], claims),
    ...secrets,
    ...clientRules(kit),
    rule('', 'configmaps', ['create']),
    rule('', 'configmaps', ['get'], [config, record]),
    rule('', 'configmaps', ['get', 'update'], [policy, `${policy}-copy`]),
    EVENTS,
  ];
}

/** The job reads the login, the seed of generated passwords, and what cert-manager issues for clients. */
function clientRules(kit: Kit): PolicyRule[] {
  const { name, tls } = kit.config;
  const { login, clients } = namesOf(kit);
  // Without mutual TLS, the job needs the login to remove the last client.
  if (!hasClients(kit.config))
    return tls.mode === 'mutual' ? [] : [rule('', 'secrets', ['get'], [login])];
  const issued = clientEntries(kit.config).map(([client]) => issuedSecretName(name, client));
  return [
    rule(
      '',
      'secrets',
      ['get'],
      [login, clients, ...(tls.issuer === 'cert-manager' ? issued : [])],
    ),
    ...(tls.issuer === 'self' ? [] : [rule('', 'secrets', ['create'])]),
  ];
}

/**
 * The job records the latest backup, its verification and the backup that the cluster was restored
 * from.
 */
function backupRules(kit: Kit): PolicyRule[] {
  const { statefulSet, record, backupStatus } = namesOf(kit);
  return [
    rule('apps', 'statefulsets', ['get'], [statefulSet]),
    rule('', 'configmaps', ['create']),
    rule('', 'configmaps', ['get', 'update'], [record]),
    rule('', 'configmaps', ['get', 'patch'], [backupStatus]),
    EVENTS,
  ];
}

/** Members start the bootstrap Deployment, and it stops itself. */
function bootstrapRules(kit: Kit, hasBootstrap: boolean): PolicyRule[] {
  return hasBootstrap
    ? [rule('apps', 'deployments/scale', ['patch'], [namesOf(kit).bootstrap])]
    : [];
}

export function memberAccess(kit: Kit, hasBootstrap: boolean): Manifest[] {
  const rules = [...memberRules(kit), ...bootstrapRules(kit, hasBootstrap)];
  return account(kit, namesOf(kit).members, 'member', rules);
}

export function reconcileAccess(kit: Kit): Manifest[] {
  return account(kit, namesOf(kit).reconcile, 'reconcile', reconcileRules(kit));
}

export function backupAccess(kit: Kit, hasBootstrap: boolean): Manifest[] {
  const rules = [...backupRules(kit), ...bootstrapRules(kit, hasBootstrap)];
  return account(kit, namesOf(kit).backup, 'backup', rules);
}

/** A ServiceAccount, Role and RoleBinding with the same name. */
function account(
  kit: Kit,
  name: string,
  component: Component,
  rules: readonly PolicyRule[],
): Manifest[] {
  const metadata = metadataOf(kit, name, component);
  const { annotations } = kit.config.serviceAccount;
  return [
    {
      apiVersion: 'v1',
      kind: 'ServiceAccount',
      metadata: Object.keys(annotations).length === 0 ? metadata : { ...metadata, annotations },
      automountServiceAccountToken: false,
    },
    { apiVersion: `${RBAC}/v1`, kind: 'Role', metadata, rules },
    {
      apiVersion: `${RBAC}/v1`,
      kind: 'RoleBinding',
      metadata,
      roleRef: { apiGroup: RBAC, kind: 'Role', name },
      subjects: [{ kind: 'ServiceAccount', name, namespace: kit.namespace }],
    },
  ];
}
