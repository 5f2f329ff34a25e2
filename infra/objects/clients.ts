// Objects for declared clients. The Secrets themselves are written at run time, so that private keys
// never enter a manifest.
import { clientRoleName } from '../../node/src/kubernetes/kit-clients.ts';
import type { ClusterConfig } from '../../node/src/cluster-config/index.ts';
import { clientEntries, hasClients, kitClientsOf } from '../../node/src/cluster-config/clients.ts';
import { hasStrictSpread } from '../../node/src/cluster-config/pods.ts';
import { followsIssuer } from '../../node/src/cluster-config/tls.ts';
import { RBAC, rule, type Access } from './access.ts';
import { reconcilePodSpec } from './jobs.ts';
import { metadataOf, namesOf, releaseOf, selectorOf } from './names.ts';
import { podTemplate } from './pods.ts';
import type { Manifest, NetworkPeer } from './manifest.ts';
import type { Kit } from './types.ts';

/** In the client's namespace, a Role for its Secret and nothing else. */
export function clientAccess(kit: Kit, clientName: string): Omit<Access, 'account'> {
  const client = kitClientsOf(kit.config).find((each) => each.name === clientName)!;
  const name = clientRoleName(releaseOf(kit), client);
  const namespace = client.namespace || kit.namespace;
  const metadata = { ...metadataOf(kit, name, 'clients'), namespace };
  const rules = [
    // `create` is restricted by name too, because the job creates the Secret by server-side apply.
    rule('', 'secrets', ['get', 'create', 'update', 'patch'], [client.secret.name]),
    rule(RBAC, 'roles', ['get'], [name]),
  ];
  return {
    role: { apiVersion: `${RBAC}/v1`, kind: 'Role', metadata, rules },
    binding: {
      apiVersion: `${RBAC}/v1`,
      kind: 'RoleBinding',
      metadata,
      roleRef: { apiGroup: RBAC, kind: 'Role', name },
      subjects: [
        { kind: 'ServiceAccount', name: namesOf(kit).reconcile, namespace: kit.namespace },
      ],
    },
  };
}

/** Whether anything can come up that must not wait for the daily job. */
export const needsClientsDeployment = (config: ClusterConfig): boolean =>
  hasClients(config) ||
  followsIssuer(config.tls) ||
  hasStrictSpread(config.placement) ||
  config.storage.generation > 1;

/** Corrects drift, copies renewed certificates and unblocks waiting members within seconds. */
export function clientsDeployment(kit: Kit): Manifest<'Deployment'> {
  const pod = reconcilePodSpec(kit, ['reconcile', '--watch-clients']);
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: metadataOf(kit, namesOf(kit).clients, 'clients'),
    spec: {
      replicas: 1,
      selector: { matchLabels: selectorOf(kit, 'clients') },
      template: podTemplate(kit, 'clients', pod),
    },
  };
}

/** NetworkPolicy peers that select the clients' pods. */
export function clientPeers({ config, namespace }: Kit): NetworkPeer[] {
  return clientEntries(config).map(([, { namespace: own, podLabels }]) => ({
    namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': own || namespace } },
    ...(Object.keys(podLabels).length > 0 && { podSelector: { matchLabels: podLabels } }),
  }));
}
