// Objects for declared clients. The Secrets themselves are written at run time, so that private
// keys never enter a manifest.
import { clientRoleName } from '../../node/src/operations/kubernetes/kit-clients.ts';
import { clientEntries, kitClientsOf } from '../../node/src/operations/cluster-config/clients.ts';
import { RBAC, rule, boundRole, type Access } from './access.ts';
import { metadataOf, namesOf, releaseOf } from './names.ts';
import type { NetworkPeer } from './manifest.ts';
import type { ClusterSetup } from './types.ts';

/** In the client's namespace, a Role for its Secret and nothing else. */
export function clientAccess(setup: ClusterSetup, clientName: string): Omit<Access, 'account'> {
  const client = kitClientsOf(setup.config).find((each) => each.name === clientName)!;
  const name = clientRoleName(releaseOf(setup), client);
  const namespace = client.namespace || setup.namespace;
  const metadata = { ...metadataOf(setup, name, 'clients'), namespace };
  const rules = [
    // `create` is restricted by name too, because the reconciler creates the Secret by server-side
    // apply.
    rule('', 'secrets', ['get', 'watch', 'create', 'update', 'patch'], [client.secret.name]),
    rule(RBAC, 'roles', ['get'], [name]),
  ];
  return boundRole(setup, namesOf(setup).reconcile, metadata, rules);
}

/** NetworkPolicy peers that select the clients' pods. */
export function clientPeers({ config, namespace }: ClusterSetup): NetworkPeer[] {
  return clientEntries(config).map(([, { namespace: own, podLabels }]) => ({
    namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': own || namespace } },
    ...(Object.keys(podLabels).length > 0 && { podSelector: { matchLabels: podLabels } }),
  }));
}
