// Names and labels of a cluster's objects. Members, jobs and users look objects up by these names.
import { VERSION } from '../../node/src/operations/cluster-config/index.ts';
import { mountedSecret } from '../../node/src/operations/cluster-config/kit-file.ts';
import { bootstrapName } from '../../node/src/operations/kubernetes/bootstrap-deployment.ts';
import { statusConfigMap } from '../../node/src/operations/kubernetes/reconciler-status.ts';
import type { Release } from '../../node/src/operations/kubernetes/index.ts';
import type { CommonMetadata } from '../../node/src/operations/kubernetes/run-time-objects.ts';
import { withoutEmpty } from '../../node/src/operations/kubernetes/without-empty.ts';
import type { Metadata } from './manifest.ts';
import type { ClusterSetup } from './types.ts';

/** `member` also covers objects that serve the whole cluster. */
export type Component =
  | 'member'
  | 'reconcile'
  | 'reconciler'
  | 'clients'
  | 'backup'
  | 'archive'
  | 'bootstrap'
  | 'bootstrap-secondary'
  | 'rollout'
  | 'image-check';

/** The values that determine member addresses. */
export const releaseOf = ({ config: { name, tls }, namespace }: ClusterSetup): Release => ({
  name,
  namespace,
  clusterDomain: tls.clusterDomain,
});

export function namesOf({ config: { name, tls } }: ClusterSetup) {
  const mounted = (role: string): string => mountedSecret(name, tls, role);
  return {
    statefulSet: name,
    headless: `${name}-headless`,
    client: name,
    config: `${name}-config`,
    record: `${name}-cluster`,
    policy: `${name}-tls`,
    backupStatus: `${name}-backup-status`,
    ca: `${name}-ca`,
    serverTls: mounted('server'),
    peerTls: mounted('peer'),
    clientTls: mounted('client'),
    /** What cert-manager issues. */
    issued: {
      server: `${name}-server-issued`,
      peer: `${name}-peer-issued`,
      client: `${name}-client-issued`,
      probe: `${name}-probe-issued`,
    },
    /** For the kit's tools, if they need a password. */
    login: `${name}-login`,
    members: name,
    reconcile: `${name}-reconcile`,
    reconciler: `${name}-reconciler`,
    status: statusConfigMap(name),
    clients: `${name}-clients`,
    backup: `${name}-backup`,
    secondary: `${name}-secondary`,
    archive: `${name}-archive`,
    bootstrap: bootstrapName(name),
    'bootstrap-secondary': bootstrapName(name, true),
    dashboard: `${name}-dashboard`,
  } as const;
}

/** Pod selector. Must never change, because a StatefulSet's selector is immutable. */
export function selectorOf({ config }: ClusterSetup, component: Component): Record<string, string> {
  return {
    'app.kubernetes.io/name': 'binnacle',
    'app.kubernetes.io/instance': config.name,
    'app.kubernetes.io/component': component,
  };
}

/** Omits the version label, so that upgrading only the kit does not restart members. */
export function podLabels(setup: ClusterSetup, component: Component): Record<string, string> {
  return {
    ...setup.config.commonLabels,
    ...selectorOf(setup, component),
    'app.kubernetes.io/part-of': 'binnacle',
  };
}

export function metadataOf(
  setup: ClusterSetup,
  name: string,
  component: Component = 'member',
  annotations: Metadata['annotations'] = {},
): Metadata {
  return {
    name,
    namespace: setup.namespace,
    labels: {
      ...podLabels(setup, component),
      'app.kubernetes.io/managed-by': setup.managedBy,
      'app.kubernetes.io/version': VERSION,
    },
    ...withoutEmpty({ annotations: { ...setup.config.commonAnnotations, ...annotations } }),
  };
}

/** For the objects that are created at run time. Undefined if there is none. */
export function commonOf({ config }: ClusterSetup): CommonMetadata | undefined {
  const common = withoutEmpty({
    labels: config.commonLabels,
    annotations: config.commonAnnotations,
  });
  return withoutEmpty({ common }).common;
}

/**
 * As in container runtimes, the first path segment is a registry if it contains a dot or a port.
 */
export const BEGINS_WITH_REGISTRY = /^(localhost|[^/]*[.:][^/]*)\//;

/** The image's name without a tag. */
export function repositoryOf({
  registry,
  repository,
}: Record<'registry' | 'repository', string>): string {
  const isWhole = registry === 'localhost' && BEGINS_WITH_REGISTRY.test(repository);
  const place = registry === '' || registry.endsWith('/') ? registry : `${registry}/`;
  return isWhole ? repository : `${place}${repository}`;
}

/** The full image reference. A digest takes precedence over the tag. */
export function imageOf({ config: { image } }: ClusterSetup): string {
  const { tag, digest } = image;
  const name = repositoryOf(image);
  return digest === '' ? `${name}:${tag === '' ? VERSION : tag}` : `${name}@${digest}`;
}
