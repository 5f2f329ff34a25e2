// Which clients reach the members, and how.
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
    .describe('Type of the Service for clients.'),
  annotations: annotations()
    .default({})
    .describe('Annotations of it, which load balancers are configured with.'),
  nodePort: wholeNumber('a port of the nodes', 1024, 65_535)
    .optional()
    .meta(forTypes('NodePort', 'LoadBalancer'))
    .describe(
      'Port on the nodes, for NodePort and LoadBalancer; Kubernetes chooses one without it.',
    ),
  loadBalancerSourceRanges: z
    .array(
      text('a range, such as 10.0.0.0/8').regex(CIDR, { error: 'must be 10.0.0.0/8 or like it' }),
      {
        error: 'must be a list of ranges, such as [10.0.0.0/8]',
      },
    )
    .default([])
    .meta(forTypes('LoadBalancer'))
    .describe('Addresses that a load balancer lets in.'),
  loadBalancerClass: text('the class of a load balancer')
    .min(1, { error: 'must be the class of a load balancer, such as service.k8s.aws/nlb' })
    .optional()
    .meta(forTypes('LoadBalancer'))
    .describe(
      "Who makes the load balancer; the cluster's default without it. Fixed once there is one.",
    ),
  externalTrafficPolicy: choice('ExternalTrafficPolicy', ['Cluster', 'Local'])
    .optional()
    .meta(forTypes('NodePort', 'LoadBalancer'))
    .describe("Local: members see the clients' own addresses, and only nodes with a member serve."),
  appProtocol: text('a protocol, such as kubernetes.io/h2c')
    .min(1, { error: 'must be a protocol, such as kubernetes.io/h2c' })
    .optional()
    .describe(
      'What speaks on the client port, for meshes and gateways that want to know: kubernetes.io/h2c, grpc, tls.',
    ),
  ipFamilyPolicy: choice('IpFamilyPolicy', ['SingleStack', 'PreferDualStack', 'RequireDualStack'])
    .optional()
    .describe(
      'Whether the Service has an address of IPv4 and one of IPv6, where the cluster has both.',
    ),
});

export const memberServices = section({
  enabled: flag()
    .meta(structural)
    .default(false)
    .describe(
      'Whether each member has a Service of its own, by which clients outside Kubernetes reach all of them.',
    ),
  type: choice('MemberServiceType', ['LoadBalancer', 'NodePort'])
    .default('LoadBalancer')
    .describe('Type of these Services.'),
  annotations: annotations()
    .default({})
    .describe(
      'Annotations of them; %POD% in a value is the name of the pod, as names in DNS need it.',
    ),
});

export const networkPolicy = section({
  enabled: flag()
    .meta(structural)
    .default(true)
    .describe("Whether the peer port is closed to all but members and the kit's jobs."),
  clients: z
    .array(
      verbatim('a peer of a NetworkPolicy, such as {podSelector: {matchLabels: {app: web}}}'),
      {
        error: 'must be a list of peers of a NetworkPolicy, such as [{podSelector: {}}]',
      },
    )
    .default([])
    .describe(
      'The clients that may reach the client port, as peers of a NetworkPolicy; empty: all.',
    ),
  egress: z
    .array(verbatim('a rule for egress, such as {to: [{ipBlock: {cidr: 10.0.0.0/8}}]}'), {
      error: 'must be a list of rules for egress, such as [{to: [{ipBlock: {cidr: 10.0.0.0/8}}]}]',
    })
    .default([])
    .describe(
      'What members may reach besides each other, DNS and the API server (ports 443 and 6443), as rules of a NetworkPolicy; empty: everything.',
    ),
});
