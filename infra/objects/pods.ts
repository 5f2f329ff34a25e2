// The definition that every pod is built from: the restricted security profile, the image, probes,
// priority and mounts.
import { PROBE_PORT } from '../../node/src/operations/kubernetes/addresses.ts';
import {
  quantityValue,
  type ClusterConfig,
} from '../../node/src/operations/cluster-config/index.ts';
import { imageOf, namesOf, podLabels, type Component } from './names.ts';
import {
  DISK,
  databaseDisk,
  memberResources,
} from '../../node/src/operations/cluster-config/sizing.ts';
import type {
  Container,
  CronJobSpec,
  EnvVar,
  JobSpec,
  Metadata,
  PodSecurityContext,
  PodSpec,
  PodTemplate,
  Probe,
  SecurityContext,
  Volume,
  VolumeMount,
  VolumeProjection,
} from './manifest.ts';
import type { ClusterSetup } from './types.ts';
import { withoutEmpty } from '../../node/src/operations/kubernetes/without-empty.ts';

/** The image's user. */
const USER_ID = 65_532;
/** Readable by the pod's fsGroup. */
export const SECRET_MODE = 0o440;

export const KIT_DIR = '/etc/binnacle/kit';
export const TLS_DIR = '/etc/binnacle/tls';
export const POLICY_FILE = 'policy.json';

/** Casts user-supplied objects, which the API server validates. */
export const verbatim = <T>(objects: readonly object[]) => objects as readonly T[];

const CONTAINER_SECURITY: SecurityContext = {
  allowPrivilegeEscalation: false,
  capabilities: { drop: ['ALL'] },
  readOnlyRootFilesystem: true,
};

const FIXED_USER: PodSecurityContext = {
  fsGroup: USER_ID,
  runAsGroup: USER_ID,
  runAsUser: USER_ID,
};

const POD_SECURITY: PodSecurityContext = {
  fsGroupChangePolicy: 'OnRootMismatch',
  runAsNonRoot: true,
  seccompProfile: { type: 'RuntimeDefault' },
};

function podSecurity({ config }: ClusterSetup): PodSecurityContext {
  const isFixed = config.podSecurityContext.fixedUser && config.platform !== 'openshift';
  // The configuration's checks ensure a mapping, and the API server validates its fields.
  const chosen = config.podSpec['securityContext'] as PodSecurityContext | undefined;
  return { ...POD_SECURITY, ...(isFixed ? FIXED_USER : {}), ...chosen };
}

/**
 * Resources for a pod that stores a database on the node's disk. Some cloud providers give a pod
 * only the ephemeral storage that it requests. A limit that would evict the pod is raised, with a
 * warning. One is always set, because a smaller LimitRange default would make the pod invalid.
 * @param limitFloor the minimum default limit
 */
export function withDisk(config: ClusterConfig, limitFloor = ''): ClusterConfig['resources'] {
  const { requests, limits } = memberResources(config);
  const least = databaseDisk(config);
  const enough = (amount: string | number) =>
    quantityValue(amount) < quantityValue(least) ? least : amount;
  const request = requests[DISK] ?? least;
  const limit =
    quantityValue(request) > quantityValue(limitFloor || least) ? request : limitFloor || least;
  return {
    requests: { ...requests, [DISK]: request },
    limits: { ...limits, [DISK]: enough(limits[DISK] ?? limit) },
  };
}

export function env(name: string, value: string): EnvVar {
  return { name, value };
}

export const KIT_ENV = env('BINNACLE_KIT_FILE', `${KIT_DIR}/kit.json`);

export const kitVolume = (setup: ClusterSetup): Volume => ({
  name: 'kit',
  configMap: { name: namesOf(setup).config },
});

function fieldEnv(name: string, fieldPath: string): EnvVar {
  return { name, valueFrom: { fieldRef: { fieldPath } } };
}

const POD_ENV: readonly EnvVar[] = [
  fieldEnv('POD_NAME', 'metadata.name'),
  fieldEnv('POD_NAMESPACE', 'metadata.namespace'),
];

/**
 * Keeps the last variable of each name, as Kubernetes does. Server-side apply rejects duplicates.
 */
function withoutRepeats(variables: readonly EnvVar[]): EnvVar[] {
  return variables.filter(
    ({ name }, index) => variables.findLastIndex((other) => other.name === name) === index,
  );
}

/** A pod spec without its containers. */
export function podSpec(
  setup: ClusterSetup,
  serviceAccountName: string,
  volumes: readonly Volume[],
): Omit<PodSpec, 'containers'> {
  const { image, placement, extraVolumes } = setup.config;
  return {
    ...setup.config.podSpec,
    serviceAccountName,
    automountServiceAccountToken: true,
    enableServiceLinks: false,
    securityContext: podSecurity(setup),
    ...withoutEmpty({
      // Server-side apply rejects duplicate names.
      imagePullSecrets: [
        ...new Set(image.pullSecrets.map((each) => (typeof each === 'string' ? each : each.name))),
      ].map((name) => ({ name })),
      priorityClassName: placement.priorityClassName,
      nodeSelector: placement.nodeSelector,
      tolerations: placement.tolerations.map(withoutEmpty),
    }),
    volumes: [...volumes, { name: 'tmp', emptyDir: {} }, ...verbatim<Volume>(extraVolumes)],
  };
}

/** By default, a pod on a failed node is replaced only after five minutes. */
export function leavingFailedNodes(pod: PodSpec): PodSpec {
  const brief = ['not-ready', 'unreachable'].map((taint) => ({
    key: `node.kubernetes.io/${taint}`,
    operator: 'Exists',
    effect: 'NoExecute',
    tolerationSeconds: 10,
  }));
  return { ...pod, tolerations: [...brief, ...(pod.tolerations ?? [])] };
}

interface ContainerOptions {
  readonly args: readonly string[];
  readonly variables: readonly EnvVar[];
  readonly mounts: readonly VolumeMount[];
}

export function probe(path: string, timing: Probe): Probe {
  return { httpGet: { path: `/probe/${path}`, port: PROBE_PORT }, ...timing };
}

/** A container of a job or Deployment. Verifying a backup can keep the process busy for a while. */
export function container(setup: ClusterSetup, name: string, options: ContainerOptions): Container {
  const variables = [env('BINNACLE_PROBE_PORT', `${PROBE_PORT}`), ...options.variables];
  return {
    ...containerWithoutProbes(setup, name, { ...options, variables }),
    livenessProbe: probe('live', { periodSeconds: 30, failureThreshold: 20, timeoutSeconds: 10 }),
    readinessProbe: probe('ready', { periodSeconds: 5, failureThreshold: 12, timeoutSeconds: 5 }),
  };
}

export function containerWithoutProbes(
  setup: ClusterSetup,
  name: string,
  { args, variables, mounts }: ContainerOptions,
): Container {
  const { image, extraEnv, extraVolumeMounts } = setup.config;
  return {
    name,
    image: imageOf(setup),
    imagePullPolicy: image.pullPolicy,
    args,
    env: withoutRepeats([...verbatim<EnvVar>(extraEnv), ...POD_ENV, ...variables]),
    volumeMounts: [
      ...mounts,
      mount('tmp', '/tmp', false),
      ...verbatim<VolumeMount>(extraVolumeMounts),
    ],
    securityContext: CONTAINER_SECURITY,
    terminationMessagePolicy: 'FallbackToLogsOnError',
  };
}

/**
 * A source for the projected volume at TLS_DIR that puts a Secret's certificate in a subdirectory.
 */
export function certificateSource(secret: string, directory: string): VolumeProjection {
  const items = ['tls.crt', 'tls.key', 'ca.crt'].map((key) => ({
    key,
    path: `${directory}/${key}`,
  }));
  return { secret: { name: secret, optional: true, items } };
}

/** Username and password for the kit's tools, for when no client certificate identifies them. */
export function loginSource(secret: string): VolumeProjection {
  const items = ['username', 'password'].map((key) => ({ key, path: `login/${key}` }));
  return { secret: { name: secret, optional: true, items } };
}

/** The TLS policy, its copy, and the state of the declared clients. */
export function policySources(configMap: string, isOptional = true): VolumeProjection[] {
  const source = (name: string, key: string, path: string, optional: boolean) => ({
    configMap: { name, optional, items: [{ key, path }] },
  });
  return [
    source(configMap, 'clients.json', 'clients.json', true),
    source(`${configMap}-copy`, POLICY_FILE, 'policy-copy.json', true),
    source(configMap, POLICY_FILE, POLICY_FILE, isOptional),
  ];
}

export function projected(name: string, sources: readonly VolumeProjection[]): Volume {
  return { name, projected: { defaultMode: SECRET_MODE, sources } };
}

export const mount = (name: string, mountPath: string, isReadOnly = true): VolumeMount =>
  isReadOnly ? { name, mountPath, readOnly: true } : { name, mountPath };

/** The cluster autoscaler does not remove a node whose pods have other emptyDir volumes. */
const EVICTABLE = { 'cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes': 'tmp' };

export function podTemplate(
  setup: ClusterSetup,
  component: Component,
  spec: PodSpec,
  own: Partial<Pick<Metadata, 'labels' | 'annotations'>> = {},
): PodTemplate {
  const labels = { ...podLabels(setup, component), ...own.labels };
  const annotations = { ...EVICTABLE, ...setup.config.podAnnotations, ...own.annotations };
  return { metadata: { labels, annotations }, spec };
}

/**
 * A CronJob spec in UTC that runs one job at a time. It has no starting deadline, so a run that
 * was missed while Kubernetes was stopped is made up for.
 * @param ifStillRunning if the previous run is still active, Forbid lets it continue and Replace
 * terminates it
 */
export function cronSpec(
  schedule: string,
  failedJobs: number,
  ifStillRunning: 'Forbid' | 'Replace',
  job: JobSpec,
): CronJobSpec {
  return {
    schedule,
    timeZone: 'Etc/UTC',
    concurrencyPolicy: ifStillRunning,
    successfulJobsHistoryLimit: 1,
    failedJobsHistoryLimit: failedJobs,
    jobTemplate: { spec: job },
  };
}
