// An installation as Bitnami's chart creates it, for tests.
import { EtcdPod } from '../etcd-pod.ts';
import { merged, nestedAt, valueAt, type Values } from '../findings.ts';
import type { Installation } from '../installation.ts';

export const INSTANCE = { 'app.kubernetes.io/instance': 'my' };
export const LABELS = { ...INSTANCE, 'app.kubernetes.io/name': 'etcd' };
export const OWN_PODS = { matchLabels: LABELS };

/** Each of these returns a change for `installation`. Lists are appended to. */
export const inSet = (set: Values): Values => ({ set });
export const inTemplate = (template: Values): Values =>
  nestedAt(['set', 'spec', 'template'], template);
export const inPod = (spec: Values): Values => inTemplate({ spec });
export const inContainer = (container: Values): Values => ({ container });
export const inService = (service: Values): Values => ({ service });
export const inPolicy = (spec: Values): Values => ({ policy: { spec } });

export const withEnv = (variables: Readonly<Record<string, string>>): Values =>
  inContainer({ env: Object.entries(variables).map(([name, value]) => ({ name, value })) });

export const withObject = (kind: string, name: string, body: Values = {}): Values => ({
  objects: [merged({ kind, metadata: { name } }, body)],
});

const BASE = [
  withEnv({
    ETCD_DATA_DIR: '/bitnami/etcd/data',
    ETCD_LISTEN_CLIENT_URLS: 'http://0.0.0.0:2379',
    ETCD_INITIAL_ADVERTISE_PEER_URLS: 'http://$(POD).my-etcd-headless.db.svc.example.org:2380',
  }),
  inContainer({
    name: 'etcd',
    volumeMounts: [
      { name: 'data', mountPath: '/bitnami/etcd' },
      { name: 'secrets', mountPath: '/opt/bitnami/etcd/secrets' },
      ...['token', 'client', 'peer'].map((name) => ({
        name,
        mountPath: `/opt/bitnami/etcd/certs/${name}/`,
      })),
    ],
  }),
  inPod({
    volumes: [
      { name: 'secrets', projected: { sources: [{ secret: { name: 'my-etcd' } }] } },
      ...['token', 'client', 'peer'].map((name) => ({ name, secret: { secretName: name } })),
    ],
  }),
  inTemplate({ metadata: { labels: LABELS } }),
  inSet({
    metadata: { name: 'my-etcd', labels: LABELS },
    spec: { replicas: 3, serviceName: 'my-etcd-headless', selector: OWN_PODS },
  }),
  inService({ kind: 'Service', metadata: { name: 'my-etcd' }, spec: {} }),
  {
    claim: { metadata: { name: 'data' }, spec: { resources: { requests: { storage: '8Gi' } } } },
    port: { name: 'client', port: 2379 },
    release: { name: 'my', revision: 4, path: [], values: {}, defaults: {} },
    status: { conditions: [{ type: 'Ready', status: 'True' }] },
  },
];

export function installation(...changes: Values[]): Installation {
  const append = (earlier: unknown[], later: unknown[]) => [...earlier, ...later];
  const all = (parts: Values[]) => parts.reduce((sum, part) => merged(sum, part, append), {});
  const { container, claim, port, policy, status, ...given } = all([...BASE, ...changes]);
  const own = {
    kind: 'NetworkPolicy',
    metadata: { name: 'my-etcd' },
    spec: { podSelector: OWN_PODS },
  };
  const policies = policy === undefined ? [] : [merged(own, { ...policy })];
  const whole = all([
    inPod({ containers: [container] }),
    inSet({ spec: { volumeClaimTemplates: claim === null ? [] : [claim] } }),
    inService({ spec: { ports: [port] } }),
    { objects: policies, selecting: policies, claims: [], otherPods: [] },
    given,
  ]);
  const template = valueAt(whole, ['set', 'spec', 'template']) as { spec: never }; // as built above
  const pod = { ...template, status };
  const names = { name: 'my-etcd', namespace: 'db' };
  // The objects have only the fields that a takeover reads.
  return {
    pods: [pod, pod, pod],
    ...whole,
    ...names,
    template: new EtcdPod(template.spec),
  } as never;
}
