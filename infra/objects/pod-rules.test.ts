// The rules that admission policies and autoscalers apply, checked on every pod of every
// configuration.
import { expect, test } from 'vitest';
import { configurations } from '../chart/testing/matrix.ts';
import {
  clusterSchema,
  type ClusterConfig,
  type ClusterConfigInput,
} from '../../node/src/operations/cluster-config/index.ts';
import { OWN_POD_FIELDS } from '../../node/src/operations/cluster-config/pod-spec.ts';
import { clusterObjects, type Manifest } from './index.ts';
import { imageCheckJob } from './jobs.ts';
import type { PodTemplate } from './manifest.ts';
import { imageOf } from './names.ts';
import { denyAll, isAllowed, type Endpoint } from './testing/network-policies.ts';

const setupOf = (config: ClusterConfig) => ({
  config,
  namespace: 'shop',
  managedBy: 'Helm' as const,
});

function templateOf(object: Manifest): PodTemplate[] {
  if (object.kind === 'CronJob') return [object.spec.jobTemplate.spec!.template];
  const hasPods =
    object.kind === 'Job' || object.kind === 'Deployment' || object.kind === 'StatefulSet';
  return hasPods ? [object.spec.template] : [];
}

/** The pods of every configuration, each changed by `change`. */
function podsWith(change: (config: ClusterConfig) => Partial<ClusterConfig> = () => ({})) {
  return PARSED.flatMap(([title, parsed]) => {
    const config = { ...parsed, ...change(parsed) };
    const objects = [...clusterObjects(config, setupOf(config)), imageCheckJob(setupOf(config))];
    return objects.flatMap((object) =>
      templateOf(object).map(({ metadata, spec }) => ({
        where: `${object.kind} ${object.metadata.name} of ${title}`,
        config,
        metadata,
        spec: spec!,
        main: spec!.containers[0]!,
      })),
    );
  });
}

const PARSED = configurations().map(
  ([title, input]) => [title, clusterSchema.parse(input)] as const,
);
const PODS = podsWith();
type Pod = (typeof PODS)[number];

function expectAll(pods: readonly Pod[], holds: (pod: Pod) => unknown): void {
  expect(pods.filter((pod) => !holds(pod)).map(({ where }) => where)).toEqual([]);
}

test('the configurations render every kind of pod', () => {
  const kinds = new Set(PODS.map(({ main }) => main.name));
  expect([...kinds].sort().join(' ')).toBe(
    'archive backup bind binnacle bootstrap check gate reconcile',
  );
});

test.each<[string, (pod: Pod) => unknown]>([
  [
    'has two different probes',
    ({ main }) =>
      main.livenessProbe &&
      main.readinessProbe &&
      main.livenessProbe.httpGet?.path !== main.readinessProbe.httpGet?.path,
  ],
  ['runs the configured image', ({ main, config }) => main.image === imageOf(setupOf(config))],
  [
    'has the pull secrets',
    ({ spec, config }) => config.image.pullSecrets.length === 0 || spec.imagePullSecrets,
  ],
  [
    'meets the restricted profile',
    ({ spec: { securityContext: pod }, main: { securityContext: own } }) =>
      pod?.runAsNonRoot &&
      ['RuntimeDefault', 'Localhost'].includes(pod.seccompProfile?.type ?? '') &&
      own?.allowPrivilegeEscalation === false &&
      own.readOnlyRootFilesystem &&
      own.capabilities?.drop?.[0] === 'ALL',
  ],
  [
    'lets the autoscaler evict it despite /tmp',
    ({ metadata }) =>
      metadata?.annotations?.['cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes'] ===
      'tmp',
  ],
  [
    'has an account of the release',
    ({ spec, config }) => spec.serviceAccountName?.startsWith(config.name),
  ],
])('every pod %s', (_, holds) => expectAll(PODS, holds));

test('every pod takes the priority, the node selector and the tolerations', () => {
  const wanted = {
    priorityClassName: 'high',
    nodeSelector: { disk: 'ssd' },
    tolerations: [{ key: 'db' }],
  };
  expectAll(
    podsWith(({ placement }) => ({ placement: { ...placement, ...wanted } })),
    ({ spec }) =>
      spec.priorityClassName === 'high' &&
      spec.nodeSelector?.['disk'] &&
      spec.tolerations?.some(({ key }) => key === 'db'),
  );
});

test('every pod takes podSpec, and keeps the rest of its security context', () => {
  const podSpec = { schedulerName: 'packing', securityContext: { runAsUser: 1001, fsGroup: 0 } };
  expectAll(
    podsWith(() => ({ podSpec })),
    ({ spec: { schedulerName, securityContext } }) =>
      schedulerName === 'packing' &&
      securityContext?.runAsUser === 1001 &&
      securityContext.fsGroup === 0 &&
      securityContext.runAsNonRoot,
  );
});

test('podSpec rejects every field that the kit sets, except securityContext', () => {
  const fields = new Set(
    podsWith(() => ({ podSpec: {} })).flatMap(({ spec }) => Object.keys(spec)),
  );
  expect([...fields].filter((field) => !(field in OWN_POD_FIELDS))).toEqual(['securityContext']);
});

test('three settings let every pod meet a LimitRange and a ResourceQuota', () => {
  const resources = {
    requests: { cpu: '700m', memory: '700Mi' },
    limits: { cpu: '3', memory: '3Gi' },
  };
  expectAll(
    podsWith(({ backup }) => ({
      resources,
      reconcile: { resources },
      backup: { ...backup, resources },
    })),
    ({ main }) =>
      Object.entries(resources).every(([kind, amounts]) =>
        Object.entries(amounts).every(
          ([name, amount]) => main.resources?.[kind as 'limits']?.[name] === amount,
        ),
      ),
  );
});

test('no pod names a user or group on OpenShift, or has anti-affinity on Autopilot', () => {
  expectAll(
    podsWith(() => ({ platform: 'openshift', podSpec: {} })),
    ({ spec }) => !/runAsUser|runAsGroup|"fsGroup"/.test(JSON.stringify(spec.securityContext)),
  );
  expectAll(
    podsWith(({ placement }) => ({
      platform: 'gke-autopilot',
      placement: { ...placement, affinity: {} },
    })),
    ({ spec }) => spec.affinity === undefined,
  );
});

test.each<[string, string, number, string, boolean]>([
  ['member', 'member', 2380, 'TCP', true],
  ['member', '10.0.0.10', 5353, 'UDP', true],
  ['reconcile', 'member', 2381, 'TCP', true],
  ['reconcile', '10.0.0.1', 6443, 'TCP', true],
  ['clients', 'member', 2379, 'TCP', true],
  ['archive', '10.1.1.1', 9000, 'TCP', true],
  ['backup', '169.254.170.23', 80, 'TCP', true],
  ['member', '169.254.170.23', 80, 'TCP', false],
  ['member', '10.1.1.1', 9000, 'TCP', false],
  ['10.2.2.2', 'member', 2380, 'TCP', false],
])('under default deny, %s to %s:%d/%s is allowed: %s', (from, to, port, protocol, expected) => {
  const input: ClusterConfigInput = {
    networkPolicy: { defaultDeny: true },
    backup: {
      enabled: true,
      destination: { kind: 's3', s3: { bucket: 'example', endpoint: 'http://store:9000' } },
    },
  };
  const config = clusterSchema.parse(input);
  const own = clusterObjects(config, setupOf(config)).filter((one) => one.kind === 'NetworkPolicy');
  const at = (place: string): Endpoint => {
    const labels = {
      'app.kubernetes.io/name': 'binnacle',
      'app.kubernetes.io/instance': 'binnacle',
      'app.kubernetes.io/component': place,
    };
    return /^\d/.test(place)
      ? { ip: place }
      : { ip: '10.9.9.9', pod: { namespace: 'shop', labels } };
  };
  const connection = { from: at(from), to: at(to), port, protocol };
  expect(isAllowed([denyAll('shop'), ...own], connection)).toBe(expected);
  expect(isAllowed([denyAll('shop')], connection)).toBe(false);
});
