// Services for peer discovery and for clients.
import {
  CLIENT_PORT,
  PEER_PORT,
  PROBE_PORT,
} from '../../node/src/operations/kubernetes/addresses.ts';
import { metadataOf, namesOf, selectorOf } from './names.ts';
import { withoutEmpty } from '../../node/src/operations/kubernetes/without-empty.ts';
import type { Manifest, ServicePort, Metadata } from './manifest.ts';
import type { ClusterSetup } from './types.ts';

const servicePort = (name: string, port: number, more: Partial<ServicePort> = {}): ServicePort => ({
  name,
  port,
  protocol: 'TCP',
  targetPort: name,
  ...more,
});

const clientPort = ({ config }: ClusterSetup): ServicePort =>
  servicePort('client', CLIENT_PORT, withoutEmpty({ appProtocol: config.service.appProtocol }));

function service(metadata: Metadata, spec: Manifest<'Service'>['spec']): Manifest<'Service'> {
  return { apiVersion: 'v1', kind: 'Service', metadata, spec };
}

/** DNS names for members, including unready ones, which need them to become ready. */
export function headlessService(setup: ClusterSetup): Manifest<'Service'> {
  // AKS Automatic denies a second Service with the same selector and port. An added label would not
  // do: `podLabels` can change every other one, and running pods would lose their DNS names.
  const { 'app.kubernetes.io/name': _, ...selector } = selectorOf(setup, 'member');
  return service(metadataOf(setup, namesOf(setup).headless), {
    clusterIP: 'None',
    publishNotReadyAddresses: true,
    selector,
    ports: [clientPort(setup), servicePort('peer', PEER_PORT), servicePort('metrics', PROBE_PORT)],
  });
}

/** A single client address that routes to ready members. */
export function clientService(setup: ClusterSetup): Manifest<'Service'> {
  const { type, annotations, nodePort, appProtocol, ...others } = setup.config.service;
  const more = withoutEmpty({ nodePort, appProtocol });
  return service(metadataOf(setup, namesOf(setup).client, 'member', annotations), {
    type,
    selector: selectorOf(setup, 'member'),
    ports: [servicePort('client', CLIENT_PORT, more)],
    ...withoutEmpty(others),
  });
}

/** One address per member, so that clients outside Kubernetes can fail over between members. */
export function memberService(setup: ClusterSetup, ordinal: number): Manifest<'Service'> {
  const { type, annotations } = setup.config.memberServices;
  const pod = `${namesOf(setup).statefulSet}-${ordinal}`;
  const named = Object.entries(annotations).map(([key, value]): [string, string] => [
    key,
    value.replaceAll('%POD%', pod),
  ]);
  return service(metadataOf(setup, pod, 'member', Object.fromEntries(named)), {
    type,
    // Clients do their own load balancing, so an address must reach only its own member.
    externalTrafficPolicy: 'Local',
    selector: { ...selectorOf(setup, 'member'), 'statefulset.kubernetes.io/pod-name': pod },
    ports: [clientPort(setup)],
  });
}
