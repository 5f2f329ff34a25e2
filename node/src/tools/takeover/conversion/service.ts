// The client Service, with everything that decides who can reach it.
import { CLIENT_PORT, PEER_PORT } from '../../../operations/kubernetes/index.ts';
import { pick, unknownFields, type Conversion } from '../findings.ts';
import type { Installation } from '../installation.ts';
import { ownAnnotations, ownLabels, without } from './metadata.ts';

export const BALANCER_FIELDS = [
  'externalTrafficPolicy',
  'loadBalancerClass',
  'loadBalancerIP',
  'loadBalancerSourceRanges',
] as const;

/** The API server assigns these, and keeps them in an update. */
const ASSIGNED = ['clusterIP', 'clusterIPs', 'ipFamilies', 'healthCheckNodePort'];

/** They are known with these values, which Binnacle's Service has too. */
const DEFAULTS = {
  sessionAffinity: 'None',
  internalTrafficPolicy: 'Cluster',
  ipFamilyPolicy: 'SingleStack',
  allocateLoadBalancerNodePorts: true,
};

export function convertService({ set, service }: Installation): Conversion {
  if (service === undefined) return {};
  const { spec, metadata } = service;
  const { type = 'ClusterIP', ports = [] } = spec;
  const client = ports.find(({ port }) => port === CLIENT_PORT);
  const common = set.metadata.annotations ?? {};
  const annotations = without(
    ownAnnotations(metadata.annotations),
    (key) => common[key] === metadata.annotations?.[key],
  );
  const usual = Object.entries(DEFAULTS).flatMap(([field, value]) =>
    pick(spec, [field])[field] === value ? field : [],
  );
  const assigned = spec.clusterIP === 'None' ? [] : ASSIGNED;
  const known = ['type', 'ports', 'selector', ...BALANCER_FIELDS, ...assigned, ...usual];
  // Members reach each other through the headless Service.
  const otherPorts = ports.filter(({ port }) => port !== CLIENT_PORT && port !== PEER_PORT);
  const labels = without(ownLabels(metadata.labels), (key) => key in (set.metadata.labels ?? {}));
  const renamed = (client?.name ?? 'client') === 'client' ? [] : [client?.name];
  return {
    values: {
      service: {
        type,
        annotations,
        ...pick(client ?? {}, ['nodePort', 'appProtocol']),
        ...(type !== 'ClusterIP' && pick(spec, BALANCER_FIELDS)),
      },
    },
    findings: [
      ...unknownFields('service', spec, known),
      ...unknownFields('service.labels', labels, []),
      ...renamed.map((old) => ({
        name: 'service.portName',
        text: `The port ${old} will be named client`,
      })),
      ...otherPorts.map(({ port }) => ({
        name: `service.port.${port}`,
        text: `The Service will have only the client port. Metrics are on port 2381 of the headless Service`,
      })),
    ],
  };
}
