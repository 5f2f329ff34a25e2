// The NetworkPolicy for members. Only members and the kit's jobs can reach the peer port.
import { CLIENT_PORT, PEER_PORT, PROBE_PORT } from '../../node/src/kubernetes/addresses.ts';
import { clientPeers } from './clients.ts';
import { metadataOf, namesOf, selectorOf } from './names.ts';
import type { Manifest, NetworkPeer, NetworkPort } from './manifest.ts';
import type { Kit } from './types.ts';

const on = (port: number): NetworkPort[] => [{ port, protocol: 'TCP' }];

/** DNS and the API server, which no pod selector can match. */
const NEEDED: NetworkPort[] = [{ port: 53, protocol: 'UDP' }, ...on(53), ...on(443), ...on(6443)];

export function networkPolicy(kit: Kit): Manifest<'NetworkPolicy'> {
  const ownPods: NetworkPeer = {
    podSelector: {
      matchLabels: {
        'app.kubernetes.io/name': 'binnacle',
        'app.kubernetes.io/instance': kit.config.name,
      },
    },
  };
  const { clients, egress } = kit.config.networkPolicy;
  const isClosed = egress.length > 0;
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: metadataOf(kit, namesOf(kit).members),
    spec: {
      podSelector: { matchLabels: selectorOf(kit, 'member') },
      policyTypes: isClosed ? ['Ingress', 'Egress'] : ['Ingress'],
      ingress: [
        { from: [ownPods], ports: on(PEER_PORT) },
        clients.length === 0
          ? { ports: on(CLIENT_PORT) }
          : { from: [ownPods, ...clients, ...clientPeers(kit)], ports: on(CLIENT_PORT) },
        { ports: on(PROBE_PORT) },
      ],
      ...(isClosed && { egress: [{ to: [ownPods] }, { ports: NEEDED }, ...egress] }),
    },
  };
}
