// The pod template: where the members run, as whom, and with what.
import { posix } from 'node:path';
import { PROBE_PORT, SPARE_LABEL, parseQuantity } from '../../../operations/kubernetes/index.ts';
import { autoMemory } from '../../../operations/cluster-config/index.ts';
import { tokenFiles } from '../credentials.ts';
import type { EtcdPod } from '../etcd-pod.ts';
import {
  combined,
  pick,
  unknownFields,
  valueAt,
  type Conversion,
  type Finding,
} from '../findings.ts';
import { etcdSelectorOf, isInRelease, type Installation } from '../installation.ts';
import {
  binnacleSelector,
  isFor,
  selects,
  withSelectors,
  type LabelSelector,
} from '../selectors.ts';
import { ownAnnotations, ownLabels, without } from './metadata.ts';
import { etcdQuotaBytes } from './storage.ts';

/** The user of Bitnami's image. */
const IMAGE_USER = 1001;
const GIB = 2 ** 30;

const PLACEMENT_FIELDS = ['nodeSelector', 'tolerations', 'priorityClassName'];
const SPEC_FIELDS = [
  'dnsConfig',
  'dnsPolicy',
  'hostAliases',
  'runtimeClassName',
  'schedulerName',
  'shareProcessNamespace',
];
const SPEC_DEFAULTS: readonly unknown[] = ['ClusterFirst', 'default-scheduler'];
const KNOWN_POD_FIELDS = [
  ...PLACEMENT_FIELDS,
  ...SPEC_FIELDS,
  ...['affinity', 'topologySpreadConstraints', 'imagePullSecrets', 'securityContext'],
  ...['containers', 'initContainers', 'volumes', 'serviceAccount', 'serviceAccountName'],
  // Binnacle's members need their own values for these.
  ...[
    'automountServiceAccountToken',
    'enableServiceLinks',
    'restartPolicy',
    'terminationGracePeriodSeconds',
  ],
];
const KNOWN_CONTAINER_FIELDS = [
  ...[
    'name',
    'command',
    'args',
    'env',
    'envFrom',
    'ports',
    'resources',
    'securityContext',
    'volumeMounts',
  ],
  // These belong to etcd's image.
  ...['image', 'imagePullPolicy', 'livenessProbe', 'readinessProbe', 'startupProbe'],
  ...['terminationMessagePath', 'terminationMessagePolicy', 'lifecycle'],
];
/** The other fields of a container's context are as strict as possible in Binnacle's. */
const POD_LEVEL_SECURITY = [
  'runAsUser',
  'runAsGroup',
  'seLinuxOptions',
  'seccompProfile',
  'appArmorProfile',
];
/** What Bitnami's scripts use. */
const CHART_MOUNTS =
  /^\/(tmp|snapshots|init-snapshot|opt\/bitnami\/etcd\/(conf|secrets|certs\/\w+))\/?$/;

export function convertPod(installation: Installation): Conversion {
  const { set, template } = installation;
  const { spec, container } = template;
  const { labels, annotations } = set.spec.template.metadata ?? {};
  const podSpec = Object.entries(pick(spec, SPEC_FIELDS)).filter(
    ([, value]) => !SPEC_DEFAULTS.includes(value),
  );
  const isScraped = annotations?.['prometheus.io/port'] !== undefined;
  const values = {
    image: { pullSecrets: spec.imagePullSecrets?.map(({ name }) => name) },
    resources: resourcesOf(installation),
    podSpec: { ...Object.fromEntries(podSpec), securityContext: securityContextOf(installation) },
    podLabels: without(ownLabels(labels), (key) => set.metadata.labels?.[key] === labels?.[key]),
    podAnnotations: {
      ...without(ownAnnotations(annotations), (key) => key === 'prometheus.io/scheme'),
      ...(isScraped && { 'prometheus.io/port': `${PROBE_PORT}` }),
    },
  };
  const findings = [
    ...unknownFields('pod', spec, KNOWN_POD_FIELDS),
    ...unknownFields('container', container, KNOWN_CONTAINER_FIELDS),
    ...unknownFields(
      'container.ports',
      { hostPort: container.ports?.map((one) => one.hostPort) },
      [],
    ),
    ...unknownFields('container.lifecycle', hooksOf(template), []),
    ...unknownContainers(template),
    ...unknownMounts(template),
    ...unknownAccount(installation),
  ];
  return combined([{ values, findings }, convertPlacement(installation)]);
}

function convertPlacement(installation: Installation): Conversion {
  const { name, set, template } = installation;
  const { labels } = set.spec.template.metadata ?? {};
  const after = { ...ownLabels(labels), ...binnacleSelector(name) };
  // However a rule names etcd's pods, it is about the members once they have other labels.
  const isOwn = (selector: LabelSelector) =>
    isFor(selector, etcdSelectorOf(installation)) ||
    (selects(selector, labels) && !selects(selector, after));
  const members = { matchLabels: binnacleSelector(name) };
  // The temporary member of a volume replacement shares a node with the one that it stands in for.
  const withoutSpare = {
    ...members,
    matchExpressions: [{ key: SPARE_LABEL, operator: 'DoesNotExist' }],
  };
  const { affinity, topologySpreadConstraints } = template.spec;
  const placement = {
    ...pick(template.spec, PLACEMENT_FIELDS),
    affinity: withSelectors(affinity, isOwn, withoutSpare),
    topologySpreadConstraints: withSelectors(topologySpreadConstraints, isOwn, members),
  };
  return { values: { placement } };
}

/**
 * The user stays, because Kubernetes does not change the owner of hostPath and NFS volumes. etcd can
 * then also open the data again: Bitnami's image deletes data that it cannot start on.
 */
function securityContextOf({ template: { spec, container }, pods: [pod] }: Installation) {
  const given = {
    ...spec.securityContext,
    ...pick(container.securityContext ?? {}, POD_LEVEL_SECURITY),
  };
  // OpenShift assigns the same user to every pod of a namespace.
  if (pod?.metadata.annotations?.['openshift.io/scc'] !== undefined) return given;
  const status = pod?.status?.containerStatuses?.find(({ name }) => name === 'etcd');
  const runAsUser = given.runAsUser ?? valueAt(status, ['user', 'linux', 'uid']) ?? IMAGE_USER;
  return { ...given, runAsUser, ...(runAsUser === 0 && { runAsNonRoot: false }) };
}

/** Bitnami's presets are too small for Binnacle, so only amounts above its defaults are kept. */
function resourcesOf(installation: Installation) {
  const { requests = {}, limits = {} } = installation.template.container.resources ?? {};
  const auto = autoMemory(Math.ceil(etcdQuotaBytes(installation) / (4 * GIB)));
  const atLeast = (amount: string | undefined, least: string) =>
    (parseQuantity(amount ?? '') ?? 0) >= (parseQuantity(least) ?? 0) ? amount : undefined;
  const memoryLimit = atLeast(limits['memory'], auto.limits);
  const isAboveLimit = memoryLimit === undefined && atLeast(requests['memory'], auto.limits);
  return {
    requests: {
      cpu: atLeast(requests['cpu'], '100m'),
      memory: atLeast(requests['memory'], auto.requests),
    },
    limits: { cpu: atLeast(limits['cpu'], '1'), memory: isAboveLimit || memoryLimit },
  };
}

/** Bitnami's own hook is disabled, or else it is an obstacle. */
function hooksOf({ container: { lifecycle = {} } }: EtcdPod): object {
  const isBitnamis = lifecycle.preStop?.exec?.command.join(' ').includes('prestop.sh');
  return isBitnamis ? { ...lifecycle, preStop: undefined } : lifecycle;
}

const unknownContainers = ({ spec, container }: EtcdPod): Finding[] =>
  [...(spec.initContainers ?? []), ...spec.containers]
    // It only gives the data to the user, who stays the same.
    .filter((one) => one !== container && one.name !== 'volume-permissions')
    .map(({ name }) => ({
      name: `container/${name}`,
      text: "It may depend on etcd's image or paths. To keep it, add it to sidecars or initContainers in the file of values",
    }));

function unknownMounts(pod: EtcdPod): Finding[] {
  const files = ['DATA_DIR', 'ROOT_PASSWORD_FILE', 'CERT_FILE', 'PEER_CERT_FILE'].map((name) =>
    pod.value(`ETCD_${name}`),
  );
  const paths = [...files, ...tokenFiles(pod).map(([, path]) => path)].filter(
    (path) => path !== '',
  );
  const used = paths.map((path) => pod.mountAt(posix.dirname(path)));
  return (pod.container.volumeMounts ?? [])
    .filter((mount) => !used.includes(mount) && !CHART_MOUNTS.test(mount.mountPath))
    .map(({ name, mountPath }) => ({
      name: `volume/${name}`,
      text: `It is mounted at ${mountPath}. To keep it, add it to extraVolumes and extraVolumeMounts in the file of values`,
    }));
}

function unknownAccount(installation: Installation): Finding[] {
  const { serviceAccountName: name = 'default' } = installation.template.spec;
  if (
    name === 'default' ||
    isInRelease(installation, { kind: 'ServiceAccount', metadata: { name } })
  )
    return [];
  const text =
    'Members get a ServiceAccount of their own, without the permissions and pull Secrets of this one';
  return [{ name: `ServiceAccount/${name}`, text }];
}
