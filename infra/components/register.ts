// Registers Kubernetes objects as Pulumi resources, with the provider options that each kind needs.
import kubernetes from '@pulumi/kubernetes';
import * as pulumi from '@pulumi/pulumi';
import type { KubernetesObject } from '../objects/index.ts';
import type { PendingObject } from './resolve.ts';

/** The constructors differ only in their argument types, which the API server validates. */
type ObjectClass = new (
  name: string,
  args: pulumi.Inputs,
  options: pulumi.CustomResourceOptions,
) => pulumi.CustomResource;

const { core, apps, batch, policy, networking, rbac } = kubernetes;

/** Lazy, because the SDK loads a module for each class that is accessed. */
const CLASSES: Readonly<Record<string, () => unknown>> = {
  ServiceAccount: () => core.v1.ServiceAccount,
  Role: () => rbac.v1.Role,
  RoleBinding: () => rbac.v1.RoleBinding,
  ConfigMap: () => core.v1.ConfigMap,
  Service: () => core.v1.Service,
  PersistentVolumeClaim: () => core.v1.PersistentVolumeClaim,
  StatefulSet: () => apps.v1.StatefulSet,
  Deployment: () => apps.v1.Deployment,
  Job: () => batch.v1.Job,
  CronJob: () => batch.v1.CronJob,
  PodDisruptionBudget: () => policy.v1.PodDisruptionBudget,
  NetworkPolicy: () => networking.v1.NetworkPolicy,
};

interface KindOptions {
  readonly options?: pulumi.CustomResourceOptions;
  /** Annotations that control the provider. */
  readonly annotations?: Readonly<Record<string, string>>;
}

const KINDS: Readonly<Record<string, KindOptions>> = {
  StatefulSet: {
    options: {
      // The field is immutable, so the provider would replace the StatefulSet and stop every
      // member. The reconcile job expands volumes instead.
      ignoreChanges: ['spec.volumeClaimTemplates'],
      // A rolling update waits for each member to catch up before the next.
      customTimeouts: { create: '20m', update: '40m' },
    },
    // The configuration overrides manual changes, such as `kubectl scale`.
    annotations: { 'pulumi.com/patchForce': 'true' },
  },
  // These pods wait for the members, and the bootstrap Deployment scales itself to zero.
  Deployment: { annotations: { 'pulumi.com/skipAwait': 'true' } },
  Job: {
    options: { customTimeouts: { create: '20m' } },
    // The next deployment recreates a failed Job.
    annotations: { 'pulumi.com/replaceUnready': 'true' },
  },
  PersistentVolumeClaim: {
    // Backups outlive the cluster, and a claim must never be replaced by an empty one.
    options: {
      retainOnDelete: true,
      ignoreChanges: ['spec.storageClassName', 'spec.accessModes', 'spec.volumeName'],
    },
    annotations: {
      // Many StorageClasses bind a volume only when its first pod starts.
      'pulumi.com/skipAwait': 'true',
      // An existing claim is adopted and set to the configured size.
      'pulumi.com/patchForce': 'true',
    },
  },
};

/**
 * The provider can take a StatefulSet's status from before an update for its result. The leader scales
 * the gate to zero only when the rollout has finished.
 */
export const GATE_KEY = 'deployment-rollout';
const GATE: KindOptions = {
  options: { customTimeouts: { create: '40m', update: '40m' } },
  annotations: { 'pulumi.com/waitFor': 'jsonpath={.spec.replicas}=0' },
};

/**
 * Objects with a hash in their name. A failed update would otherwise leave the previous one in
 * place, and reverting to it would fail with "already exists". See job-name.ts for the reconcile Job.
 */
const DELETED_FIRST = new Set([GATE_KEY, 'job-backup-bind', 'job-image']);

/** Delays a resource until it resolves, with further dependencies if there are any. */
export type Precondition = Promise<readonly pulumi.Resource[] | void>;

export interface RegisterOptions {
  readonly parent: pulumi.ComponentResource;
  /** The component name, which prefixes the resource names. */
  readonly name: string;
  readonly dependsOn?: readonly pulumi.Resource[];
  readonly after?: Precondition;
  readonly ignoreChanges?: readonly string[];
}

/** The resource is named after the object's key, so a changed key needs an alias. A test pins the names. */
export function register(
  pending: PendingObject,
  { parent, name, dependsOn = [], after, ignoreChanges }: RegisterOptions,
): pulumi.CustomResource {
  const { key, outline } = pending;
  const { kind, apiVersion } = outline;
  const special = key === GATE_KEY ? GATE : (KINDS[kind] ?? {});
  const body = pending.object.apply((object) => annotated(object, special));
  const args = sectionsOf(pending, body);
  const options: pulumi.CustomResourceOptions = {
    parent,
    dependsOn: afterCheck(after, dependsOn),
    // Never false, which would override the provider's own choice.
    ...(DELETED_FIRST.has(key) && { deleteBeforeReplace: true }),
    ...special.options,
    ...(ignoreChanges && { ignoreChanges: [...ignoreChanges] }),
  };
  const known = CLASSES[kind];
  const resourceName = `${name}-${key}`;
  if (known === undefined)
    return new kubernetes.apiextensions.CustomResource(
      resourceName,
      { ...args, apiVersion, kind },
      options,
    );
  const Class = known() as ObjectClass; // see ObjectClass
  return new Class(resourceName, args, options);
}

/** The SDK waits for a promise of dependencies before it registers the dependent resource. */
export function afterCheck(
  after: Precondition | undefined,
  dependsOn: readonly pulumi.Resource[],
): pulumi.Resource[] | Promise<pulumi.Resource[]> {
  return after === undefined
    ? [...dependsOn]
    : after.then((more) => [...dependsOn, ...(more ?? [])]);
}

/** Registers workloads after the accounts, RBAC objects and volumes that they use. */
export function registerInOrder(
  objects: readonly PendingObject[],
  options: RegisterOptions,
): { readonly kind: string; readonly resource: pulumi.CustomResource }[] {
  const isJob = ({ outline: { kind } }: PendingObject): boolean =>
    kind === 'Job' || kind === 'CronJob' || kind === 'Deployment';
  const make = (pending: PendingObject, dependsOn: readonly pulumi.Resource[]) => ({
    kind: pending.outline.kind,
    resource: register(pending, { ...options, dependsOn }),
  });
  const before = objects.filter((each) => !isJob(each)).map((each) => make(each, []));
  const needed = before.map(({ resource }) => resource);
  return [...before, ...objects.filter(isJob).map((each) => make(each, needed))];
}

function annotated(object: KubernetesObject, { annotations }: KindOptions): KubernetesObject {
  if (annotations === undefined) return object;
  const { metadata } = object;
  return {
    ...object,
    metadata: { ...metadata, annotations: { ...metadata.annotations, ...annotations } },
  };
}

/** The resource's arguments (metadata, spec, data, …), one Output each. */
function sectionsOf(
  { outline }: PendingObject,
  body: pulumi.Output<KubernetesObject>,
): Record<string, pulumi.Output<unknown>> {
  const sections = Object.keys(outline).filter((key) => key !== 'apiVersion' && key !== 'kind');
  return Object.fromEntries(
    sections.map((section) => [section, body.apply((each) => each[section])]),
  );
}
