// The NetworkPolicies. Only members and the kit's jobs can reach the peer port.
import { CLIENT_PORT, PEER_PORT, PROBE_PORT } from '../../node/src/kubernetes/addresses.ts';
import { clientPeers } from './clients.ts';
import { kitFileOf } from './kit-json.ts';
import { metadataOf, namesOf, selectorOf } from './names.ts';
import type { Manifest, NetworkPeer, NetworkPort } from './manifest.ts';
import type { Kit } from './types.ts';

type Spec = Manifest<'NetworkPolicy'>['spec'];
type Rules = NonNullable<Spec['egress']>;

const on = (...ports: number[]): NetworkPort[] => ports.map((port) => ({ port, protocol: 'TCP' }));

/** DNS and the API server, which no pod selector can match. OpenShift's DNS pods listen on 5353. */
const NEEDED: NetworkPort[] = [
  { port: 53, protocol: 'UDP' },
  { port: 5353, protocol: 'UDP' },
  ...on(53, 5353, 443, 6443),
];

/** Where EKS and GKE give pods their cloud credentials. GKE redirects port 80 to 988. */
const CREDENTIALS: Rules[number] = {
  to: [{ ipBlock: { cidr: '169.254.0.0/16' } }, { ipBlock: { cidr: 'fd00:ec2::23/128' } }],
  ports: on(80, 988),
};

const ownLabels = ({ config }: Kit) => ({
  'app.kubernetes.io/name': 'binnacle',
  'app.kubernetes.io/instance': config.name,
});

const ownPods = (kit: Kit): NetworkPeer => ({ podSelector: { matchLabels: ownLabels(kit) } });

const egressOf = (kit: Kit): Rules => [
  { to: [ownPods(kit)] },
  { ports: NEEDED },
  ...kit.config.networkPolicy.egress,
];

function policy(metadata: Manifest['metadata'], spec: Spec): Manifest<'NetworkPolicy'> {
  return { apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata, spec };
}

export function networkPolicy(kit: Kit): Manifest<'NetworkPolicy'> {
  const { clients, egress } = kit.config.networkPolicy;
  const isClosed = egress.length > 0;
  return policy(metadataOf(kit, namesOf(kit).members), {
    podSelector: { matchLabels: selectorOf(kit, 'member') },
    policyTypes: isClosed ? ['Ingress', 'Egress'] : ['Ingress'],
    ingress: [
      { from: [ownPods(kit)], ports: on(PEER_PORT) },
      clients.length === 0
        ? { ports: on(CLIENT_PORT) }
        : { from: [ownPods(kit), ...clients, ...clientPeers(kit)], ports: on(CLIENT_PORT) },
      { ports: on(PROBE_PORT) },
    ],
    ...(isClosed && { egress: egressOf(kit) }),
  });
}

export const hasEgressPolicies = ({ networkPolicy: wanted }: Kit['config']): boolean =>
  wanted.enabled && wanted.defaultDeny;

/** The connections that every pod opens. */
export function egressPolicy(kit: Kit): Manifest<'NetworkPolicy'> {
  return policy(metadataOf(kit, `${kit.config.name}-egress`), {
    podSelector: { matchLabels: ownLabels(kit) },
    policyTypes: ['Egress'],
    egress: egressOf(kit),
  });
}

/** The way to the backup destinations, which members do not need. */
export function destinationPolicy(kit: Kit): Manifest<'NetworkPolicy'> {
  const { backup, bootstrap } = kitFileOf(kit);
  const ports = [backup?.destination, bootstrap?.destination].flatMap((destination) => {
    const endpoint =
      destination !== undefined && 'endpoint' in destination ? destination.endpoint : '';
    if (!URL.canParse(endpoint)) return [];
    const { port, protocol } = new URL(endpoint);
    return Number(port || (protocol === 'http:' ? 80 : 443));
  });
  const values = ['backup', 'archive', 'bootstrap'];
  return policy(metadataOf(kit, namesOf(kit).backup, 'backup'), {
    podSelector: {
      matchLabels: ownLabels(kit),
      matchExpressions: [{ key: 'app.kubernetes.io/component', operator: 'In', values }],
    },
    policyTypes: ['Egress'],
    egress: [{ ports: on(...new Set([443, ...ports])) }, CREDENTIALS],
  });
}
