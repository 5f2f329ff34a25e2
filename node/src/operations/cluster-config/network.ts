// Settings for Services and the NetworkPolicy.
import { z } from 'zod';
import {
  annotations,
  choice,
  flag,
  forTypes,
  section,
  structural,
  text,
  verbatim,
  wholeNumber,
} from './fields.ts';

const CIDR = /^[0-9a-fA-F.:]+\/\d{1,3}$/;

export const service = section({
  type: choice('ServiceType', ['ClusterIP', 'NodePort', 'LoadBalancer'])
    .default('ClusterIP')
    .describe('Type of the client Service.'),
  annotations: annotations()
    .default({})
    .describe('Annotations for the client Service, for example to configure a load balancer.'),
  nodePort: wholeNumber('a node port', 1024, 65_535)
    .optional()
    .meta(forTypes('NodePort', 'LoadBalancer'))
    .describe(
      'Node port for NodePort and LoadBalancer Services. If unset, Kubernetes allocates one.',
    ),
  loadBalancerSourceRanges: z
    .array(
      text('a CIDR range, such as 10.0.0.0/8').regex(CIDR, {
        error: 'must be a CIDR range, such as 10.0.0.0/8',
      }),
      {
        error: 'must be a list of CIDR ranges, such as [10.0.0.0/8]',
      },
    )
    .default([])
    .meta(forTypes('LoadBalancer'))
    .describe('Client CIDR ranges that the load balancer allows.'),
  loadBalancerIP: text('an IP address, such as 10.0.0.5')
    .regex(/^[0-9a-fA-F]*[.:][0-9a-fA-F.:]+$/, { error: 'must be an IP address, such as 10.0.0.5' })
    .optional()
    .meta(forTypes('LoadBalancer'))
    .describe(
      'Address to request for the load balancer. Some providers use an annotation instead.',
    ),
  loadBalancerClass: text('a load balancer class')
    .min(1, { error: 'must be a load balancer class, such as service.k8s.aws/nlb' })
    .optional()
    .meta(forTypes('LoadBalancer'))
    .describe(
      'Load balancer implementation. If unset, the default is used. Cannot be changed after the load balancer is created.',
    ),
  externalTrafficPolicy: choice('ExternalTrafficPolicy', ['Cluster', 'Local'])
    .optional()
    .meta(forTypes('NodePort', 'LoadBalancer'))
    .describe(
      'Local preserves client source IPs and routes traffic only through nodes that run a member.',
    ),
  appProtocol: text('a protocol, such as kubernetes.io/h2c')
    .min(1, { error: 'must be a protocol, such as kubernetes.io/h2c' })
    .optional()
    .describe(
      'Application protocol of the client port, for service meshes and gateways: for example kubernetes.io/h2c, grpc or tls.',
    ),
  trafficDistribution: choice('TrafficDistribution', [
    'PreferClose',
    'PreferSameZone',
    'PreferSameNode',
  ])
    .optional()
    .describe(
      'Route clients to a member in their zone or on their node, if one is ready. PreferClose needs Kubernetes 1.31, and the others 1.34.',
    ),
  ipFamilyPolicy: choice('IpFamilyPolicy', ['SingleStack', 'PreferDualStack', 'RequireDualStack'])
    .optional()
    .describe('IP family policy of the Service on a dual-stack cluster.'),
});

export const memberServices = section({
  enabled: flag()
    .meta(structural)
    .default(false)
    .describe(
      'Create a Service for each member, so that clients outside Kubernetes can reach every member.',
    ),
  type: choice('MemberServiceType', ['LoadBalancer', 'NodePort'])
    .default('LoadBalancer')
    .describe('Type of the per-member Services.'),
  annotations: annotations()
    .default({})
    .describe(
      'Annotations for the per-member Services. %POD% in a value is replaced with the pod name, for example to build DNS names.',
    ),
});

export const networkPolicy = section({
  enabled: flag()
    .meta(structural)
    .default(true)
    .describe('Create a NetworkPolicy that restricts the peer port to members and Binnacle jobs.'),
  defaultDeny: flag()
    .meta(structural)
    .default(false)
    .describe(
      'Set this if the namespace denies all traffic by default. It allows the connections that members and jobs open, and denies them any others.',
    ),
  clients: z
    .array(verbatim('a NetworkPolicy peer, such as {podSelector: {matchLabels: {app: web}}}'), {
      error: 'must be a list of NetworkPolicy peers, such as [{podSelector: {}}]',
    })
    .default([])
    .describe(
      'NetworkPolicy peers that may connect to the client port, in addition to the declared clients. Empty allows all.',
    ),
  egress: z
    .array(verbatim('an egress rule, such as {to: [{ipBlock: {cidr: 10.0.0.0/8}}]}'), {
      error: 'must be a list of egress rules, such as [{to: [{ipBlock: {cidr: 10.0.0.0/8}}]}]',
    })
    .default([])
    .describe(
      'Egress rules for members, and with defaultDeny for jobs too. Traffic to members, DNS and the API server (ports 443 and 6443) is always allowed. Without defaultDeny, empty allows all egress.',
    ),
});
