// API paths of the resource types in use.
import type {
  Certificate,
  ConfigMap,
  ControllerRevision,
  CoreEvent,
  CronJob,
  Deployment,
  EndpointSlice,
  Job,
  KubernetesObject,
  Lease,
  PersistentVolumeClaim,
  Pod,
  Secret,
  StatefulSet,
} from './types.ts';

/** A namespaced resource type whose objects have the shape `T`. */
export interface Resource<T extends KubernetesObject> {
  /** '' for the core group. */
  readonly group: string;
  readonly version: string;
  readonly kind: string;
  /** The plural name used in the path. */
  readonly plural: string;
  /** Such as `scale`. */
  readonly subresource?: string;
  /** Never set. It only ties `T` to the resource. */
  readonly shape?: T;
}

export function resource<T extends KubernetesObject>(
  group: string,
  version: string,
  kind: string,
  plural: string,
): Resource<T> {
  return { group, version, kind, plural };
}

export const CONFIG_MAPS = resource<ConfigMap>('', 'v1', 'ConfigMap', 'configmaps');
export const SECRETS = resource<Secret>('', 'v1', 'Secret', 'secrets');
export const PODS = resource<Pod>('', 'v1', 'Pod', 'pods');
export const SERVICES = resource<KubernetesObject>('', 'v1', 'Service', 'services');
export const ENDPOINT_SLICES = resource<EndpointSlice>(
  'discovery.k8s.io',
  'v1',
  'EndpointSlice',
  'endpointslices',
);
export const EVENTS = resource<CoreEvent>('', 'v1', 'Event', 'events');
export const PERSISTENT_VOLUME_CLAIMS = resource<PersistentVolumeClaim>(
  '',
  'v1',
  'PersistentVolumeClaim',
  'persistentvolumeclaims',
);
export const DEPLOYMENTS = resource<Deployment>('apps', 'v1', 'Deployment', 'deployments');
export const STATEFUL_SETS = resource<StatefulSet>('apps', 'v1', 'StatefulSet', 'statefulsets');
export const CONTROLLER_REVISIONS = resource<ControllerRevision>(
  'apps',
  'v1',
  'ControllerRevision',
  'controllerrevisions',
);
export const JOBS = resource<Job>('batch', 'v1', 'Job', 'jobs');
export const CRON_JOBS = resource<CronJob>('batch', 'v1', 'CronJob', 'cronjobs');
export const LEASES = resource<Lease>('coordination.k8s.io', 'v1', 'Lease', 'leases');
export const CERTIFICATES = resource<Certificate>(
  'cert-manager.io',
  'v1',
  'Certificate',
  'certificates',
);
export const RBAC_ROLES = resource<KubernetesObject>(
  'rbac.authorization.k8s.io',
  'v1',
  'Role',
  'roles',
);

/** The path of a resource's collection in a namespace. */
export function collectionPath(
  { group, version, plural }: Resource<KubernetesObject>,
  namespace: string,
): string {
  const root = group === '' ? `/api/${version}` : `/apis/${group}/${version}`;
  return `${root}/namespaces/${encodeURIComponent(namespace)}/${plural}`;
}
