// Evaluates NetworkPolicies as the Kubernetes API defines them, for clusters that do not enforce
// them.
import { BlockList, isIPv6 } from 'node:net';
import type { Manifest, NetworkPeer, NetworkPort } from '../manifest.ts';

export type Policy = Manifest<'NetworkPolicy'>;
type Labels = Readonly<Record<string, string>>;

export interface Endpoint {
  readonly ip: string;
  readonly pod?: { readonly namespace: string; readonly labels: Labels };
}

export interface Connection {
  readonly from: Endpoint;
  readonly to: Endpoint;
  readonly protocol: string;
  readonly port: number;
}

export const denyAll = (namespace: string): Policy => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata: { name: 'deny-all', namespace, labels: {} },
  spec: { podSelector: {}, policyTypes: ['Ingress', 'Egress'] },
});

/** Both the source's egress and the destination's ingress must allow a connection. */
export function isAllowed(policies: readonly Policy[], connection: Connection): boolean {
  const { from, to } = connection;
  const allows = (type: 'Egress' | 'Ingress', { pod }: Endpoint, other: Endpoint): boolean => {
    const applying = policies.filter(
      ({ metadata, spec }) =>
        metadata.namespace === pod?.namespace &&
        spec.policyTypes?.includes(type) &&
        selects(spec.podSelector, pod.labels),
    );
    const rules = applying.flatMap(({ spec }) =>
      type === 'Egress'
        ? (spec.egress ?? []).map(({ to: peers, ports }) => ({ peers, ports }))
        : (spec.ingress ?? []).map(({ from: peers, ports }) => ({ peers, ports })),
    );
    return (
      applying.length === 0 ||
      rules.some(
        ({ peers = [], ports = [] }) =>
          (peers.length === 0 || peers.some((peer) => isPeer(peer, other, pod?.namespace))) &&
          (ports.length === 0 || ports.some((port) => isPort(port, connection))),
      )
    );
  };
  return allows('Egress', from, to) && allows('Ingress', to, from);
}

const isPort = ({ port, protocol = 'TCP' }: NetworkPort, connection: Connection): boolean =>
  protocol === connection.protocol && (port === undefined || port === connection.port);

function isPeer(peer: NetworkPeer, { ip, pod }: Endpoint, namespace: string | undefined): boolean {
  if (peer.ipBlock !== undefined) {
    const [network = '', bits] = peer.ipBlock.cidr.split('/');
    const family = (address: string) => (isIPv6(address) ? 'ipv6' : 'ipv4');
    const block = new BlockList();
    block.addSubnet(network, Number(bits), family(network));
    return block.check(ip, family(ip));
  }
  if (pod === undefined) return false;
  const isInNamespace = peer.namespaceSelector
    ? selects(peer.namespaceSelector, { 'kubernetes.io/metadata.name': pod.namespace })
    : pod.namespace === namespace;
  return isInNamespace && selects(peer.podSelector, pod.labels);
}

function selects(selector: NetworkPeer['podSelector'], labels: Labels): boolean {
  const { matchLabels = {}, matchExpressions = [] } = selector ?? {};
  return (
    Object.entries(matchLabels).every(([key, value]) => labels[key] === value) &&
    matchExpressions.every(({ key, operator, values }) => {
      if (operator !== 'In') throw new Error(`the operator ${operator} is not implemented`);
      return values?.includes(labels[key] ?? '');
    })
  );
}
