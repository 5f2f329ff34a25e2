import { expect, test } from 'vitest';
import { Upgrade, lostProtections, mismatches } from './comparison.ts';
import { isMap, merged, type Values } from './findings.ts';
import { binnacleSelector } from './selectors.ts';
import {
  OWN_PODS,
  inPod,
  inPolicy,
  inService,
  installation,
  withObject,
} from './testing/installation.ts';

const apart = (topologyKey: string) => ({
  affinity: {
    podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey }] },
  },
});
const service = {
  metadata: { annotations: { internal: 'true' } },
  spec: {
    type: 'LoadBalancer',
    loadBalancerSourceRanges: ['10.0.0.0/8'],
    externalTrafficPolicy: 'Cluster',
  },
};
const web = { podSelector: { matchLabels: { app: 'web' } } };
const rules = { policyTypes: ['Ingress', 'Egress'], egress: [{ ports: [{ port: 53 }] }] };
const before = installation(
  inService(service),
  inPolicy({ ...rules, ingress: [{ from: [web, { podSelector: OWN_PODS }] }] }),
  inPod(apart('zone')),
  withObject('CronJob', 'my-etcd-snapshotter'),
  withObject('PodDisruptionBudget', 'my-etcd'),
);

const labels = binnacleSelector('my-etcd');
const args = ['--quota-backend-bytes=1000', '--keep-cluster-version'];
const AFTER: Record<string, Values> = {
  Service: merged(service, { spec: { externalTrafficPolicy: undefined } }),
  NetworkPolicy: {
    spec: {
      ...rules,
      podSelector: { matchLabels: labels },
      ingress: [{ from: [web, { podSelector: { matchLabels: labels } }] }],
    },
  },
  StatefulSet: {
    spec: {
      replicas: 3,
      template: { metadata: { labels }, spec: { ...apart('zone'), containers: [{ args }] } },
    },
  },
  'CronJob -backup': {},
  PodDisruptionBudget: {},
  'ConfigMap -config': { data: { 'kit.json': '{"tls":{"mode":"plain"}}' } },
};

function upgrade(changes: Record<string, Values | null> = {}) {
  const objects = Object.entries(AFTER).flatMap(([id, body]) => {
    const [kind = '', suffix = ''] = id.split(' ');
    if (changes[id] === null) return [];
    const { metadata, ...rest } = merged(body, changes[id] ?? {});
    return {
      kind,
      ...rest,
      metadata: { name: `my-etcd${suffix}`, ...(isMap(metadata) && metadata) },
    };
  });
  return new Upgrade('my-etcd', objects);
}

test.each<[string | undefined, Record<string, Values | null>]>([
  [undefined, {}],
  ['services', { Service: { metadata: { annotations: { internal: 'false' } } } }],
  ['services', { Service: { spec: { loadBalancerSourceRanges: [] } } }],
  ['ingress', { NetworkPolicy: { spec: { ingress: [{ ports: [{ port: 2379 }] }] } } }],
  ['ingress', { NetworkPolicy: { spec: { ingress: [{ from: [{ namespaceSelector: {} }] }] } } }],
  ['ingress', { NetworkPolicy: { spec: { ingress: [{ ports: [{ port: 2381 }] }] } } }],
  ['egress', { NetworkPolicy: { spec: { policyTypes: ['Ingress'] } } }],
  ['backups', { 'CronJob -backup': null }],
  ['disruptions', { PodDisruptionBudget: null }],
  ['placement', { StatefulSet: { spec: { template: { spec: apart('node') } } } }],
])('an upgrade loses %s with %j', (name, changes) => {
  const lost = lostProtections(before, upgrade(changes)).map((finding) => finding.name);
  expect(lost).toEqual(name === undefined ? [] : [`upgrade.${name}`]);
});

test('a Service must not become more exposed', () => {
  const lost = lostProtections(installation(), upgrade({ NetworkPolicy: null }));
  expect(lost).toMatchObject([{ name: 'upgrade.services' }]);
});

test.each<[string | undefined, Record<string, Values | null>, number]>([
  [undefined, {}, 999],
  ['writes would stop', {}, 1000],
  ['5 members', { StatefulSet: { spec: { replicas: 5 } } }, 0],
  ['would not create', { StatefulSet: null }, 0],
  [
    'TLS mode mutual',
    { 'ConfigMap -config': { data: { 'kit.json': '{"tls":{"mode":"mutual"}}' } } },
    0,
  ],
  [
    'lacks --keep',
    { StatefulSet: { spec: { template: { spec: { containers: [{ args: args.slice(0, 1) }] } } } } },
    0,
  ],
])('the members cannot continue the cluster: %s', (text, changes, databaseBytes) => {
  const found = mismatches(before, upgrade(changes), { extraFlags: args.slice(1) }, databaseBytes);
  expect(found).toEqual(text === undefined ? [] : [expect.stringContaining(text)]);
});
