// Who may connect to the members, and where they may connect to. Policies add up, so the chart's
// must not allow more than the one that it replaces, nor open a port that other policies close.
import { CLIENT_PORT } from '../../../operations/kubernetes/index.ts';
import type { Labels } from '../etcd-pod.ts';
import type { Conversion } from '../findings.ts';
import { etcdSelectorOf, isInRelease, type Installation } from '../installation.ts';
import {
  binnacleSelector,
  isFor,
  selects,
  withSelectors,
  type Peer,
  type Rule,
  type SelectingObject,
} from '../selectors.ts';

type Direction = 'Ingress' | 'Egress';

/** The policies that restrict a pod with these labels. */
export const policiesFor = (
  objects: readonly SelectingObject[],
  labels: Labels | undefined,
  direction: Direction,
): SelectingObject[] =>
  objects.filter(
    ({ kind, spec: { podSelector = {}, policyTypes = ['Ingress'] } }) =>
      kind === 'NetworkPolicy' && policyTypes.includes(direction) && selects(podSelector, labels),
  );

const coversClientPort = ({ ports }: Rule): boolean =>
  !ports?.length ||
  ports.some(({ port = CLIENT_PORT, endPort = port, protocol = 'TCP' }) => {
    const isInRange = Number(port) <= CLIENT_PORT && CLIENT_PORT <= Number(endPort);
    return protocol === 'TCP' && (port === 'client' || isInRange);
  });

/** The peers that these policies allow to reach the client port. */
export function clientPeers(policies: readonly SelectingObject[]): readonly Peer[] | 'anyone' {
  const rules = policies.flatMap(({ spec }) => spec.ingress ?? []).filter(coversClientPort);
  return rules.some(({ from }) => !from?.length)
    ? 'anyone'
    : rules.flatMap(({ from = [] }) => from);
}

export const allowsAllEgress = ({ spec }: SelectingObject): boolean =>
  spec.egress?.some(({ to, ports }) => !to?.length && !ports?.length) === true;

/** A copy in which the selectors of etcd's pods select Binnacle's. */
export const forBinnacle = <T>(part: T, installation: Installation): T =>
  withSelectors(part, (selector) => isFor(selector, etcdSelectorOf(installation)), {
    matchLabels: binnacleSelector(installation.name),
  });

export function convertNetworkPolicies(installation: Installation): Conversion {
  const { name, selecting, set } = installation;
  const labels = set.spec.template.metadata?.labels;
  const isOwn = (policy: SelectingObject) => isInRelease(installation, policy);
  const [ingress = [], egress = []] = (['Ingress', 'Egress'] as const).map((direction) =>
    policiesFor(selecting, labels, direction),
  );
  const members = { podSelector: { matchLabels: binnacleSelector(name) } };
  const peers = ingress.length === 0 ? 'anyone' : clientPeers(ingress.filter(isOwn));
  // An empty list would allow anyone.
  const clients = peers === 'anyone' ? [] : peers.length > 0 ? peers : [members];
  const ownEgress = egress.filter(isOwn);
  const rules = ownEgress.flatMap(({ spec }) => spec.egress ?? []);
  const isClosed = ownEgress.length > 0 && !ownEgress.some(allowsAllEgress);
  // Unlike etcd, the members and their jobs need the API server.
  const defaultDeny = egress.some((policy) => !isOwn(policy) && !allowsAllEgress(policy));
  const networkPolicy = {
    clients,
    ...(isClosed && { egress: rules.length > 0 ? rules : [{ to: [members] }] }),
    ...(defaultDeny && { defaultDeny }),
  };
  const note = 'The pods may also connect to DNS and to the ports of the API server';
  return {
    values: { networkPolicy: forBinnacle(networkPolicy, installation) },
    notes: isClosed || defaultDeny ? [note] : [],
  };
}
