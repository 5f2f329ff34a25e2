// The NetworkPolicies. Only members and the kit's jobs can reach the peer port.
import type { DestinationConfig } from '../../node/src/operations/cluster-config/destination.ts';
import { standbySourceOf } from '../../node/src/operations/cluster-config/standby-source.ts';
import {
  CLIENT_PORT,
  PEER_PORT,
  PROBE_PORT,
} from '../../node/src/operations/kubernetes/addresses.ts';
import { clientPeers } from './clients.ts';
import { metadataOf, namesOf, selectorOf } from './names.ts';
import type { Manifest, NetworkPeer, NetworkPort } from './manifest.ts';
import type { ClusterSetup } from './types.ts';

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

const ownLabels = ({ config }: ClusterSetup) => ({
  'app.kubernetes.io/name': 'binnacle',
  'app.kubernetes.io/instance': config.name,
});

const ownPods = (setup: ClusterSetup): NetworkPeer => ({
  podSelector: { matchLabels: ownLabels(setup) },
});

const egressOf = (setup: ClusterSetup): Rules => [
  { to: [ownPods(setup)] },
  { ports: NEEDED },
  ...setup.config.networkPolicy.egress,
];

const endpointOf = ({ kind, ...places }: DestinationConfig): string | undefined =>
  kind === 's3' || kind === 'azure' || kind === 'gcs' ? places[kind].endpoint : undefined;

function destinationRules(destinations: readonly DestinationConfig[]): Rules {
  const ports = destinations.flatMap((destination) => {
    const endpoint = endpointOf(destination) ?? '';
    if (!URL.canParse(endpoint)) return [];
    const { port, protocol } = new URL(endpoint);
    return Number(port || (protocol === 'http:' ? 80 : 443));
  });
  return [{ ports: on(...new Set([443, ...ports])) }, CREDENTIALS];
}

/** The members of a standby read their source's object storage themselves. */
function sourceRules({ config }: ClusterSetup): Rules {
  const { destination } = standbySourceOf(config);
  return endpointOf(destination) === undefined ? [] : destinationRules([destination]);
}

function policy(metadata: Manifest['metadata'], spec: Spec): Manifest<'NetworkPolicy'> {
  return { apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata, spec };
}

export function networkPolicy(setup: ClusterSetup): Manifest<'NetworkPolicy'> {
  const { clients, egress, defaultDeny } = setup.config.networkPolicy;
  const toSource = sourceRules(setup);
  const isClosed = egress.length > 0 || (defaultDeny && toSource.length > 0);
  return policy(metadataOf(setup, namesOf(setup).members), {
    podSelector: { matchLabels: selectorOf(setup, 'member') },
    policyTypes: isClosed ? ['Ingress', 'Egress'] : ['Ingress'],
    ingress: [
      { from: [ownPods(setup)], ports: on(PEER_PORT) },
      clients.length === 0
        ? { ports: on(CLIENT_PORT) }
        : { from: [ownPods(setup), ...clients, ...clientPeers(setup)], ports: on(CLIENT_PORT) },
      { ports: on(PROBE_PORT) },
    ],
    ...(isClosed && { egress: [...egressOf(setup), ...toSource] }),
  });
}

export const hasEgressPolicies = ({ networkPolicy: wanted }: ClusterSetup['config']): boolean =>
  wanted.enabled && wanted.defaultDeny;

/** The connections that every pod opens. */
export function egressPolicy(setup: ClusterSetup): Manifest<'NetworkPolicy'> {
  return policy(metadataOf(setup, `${setup.config.name}-egress`), {
    podSelector: { matchLabels: ownLabels(setup) },
    policyTypes: ['Egress'],
    egress: egressOf(setup),
  });
}

/** The way to the backup destinations, which members do not need. */
export function destinationPolicy(setup: ClusterSetup): Manifest<'NetworkPolicy'> {
  const { backup, bootstrap } = setup.config;
  const sections = [...(backup.enabled ? [backup, backup.secondary] : []), bootstrap.from];
  const values = ['backup', 'archive', 'bootstrap', 'bootstrap-secondary'];
  return policy(metadataOf(setup, namesOf(setup).backup, 'backup'), {
    podSelector: {
      matchLabels: ownLabels(setup),
      matchExpressions: [{ key: 'app.kubernetes.io/component', operator: 'In', values }],
    },
    policyTypes: ['Egress'],
    egress: destinationRules(sections.map(({ destination }) => destination)),
  });
}
