// Compares the desired objects with those in the Kubernetes cluster.
import { hasController } from '../objects/types.ts';
import type { KitFile } from '../../node/src/kubernetes/index.ts';
import { Problem } from '../../node/src/terminal/problem.ts';
import type { JsonObject, KubernetesObject } from '../objects/index.ts';
import type { Kubectl } from '../../node/src/kubectl/kubectl.ts';
import { KitFileError, parseKitFile } from '../../node/src/kubernetes/kit-reader.ts';

/** Kinds that can be pruned. Claims are never pruned, because they hold data. */
const REMOVABLE = [
  'job',
  'cronjob',
  'service',
  'configmap',
  'serviceaccount',
  'role',
  'rolebinding',
  'poddisruptionbudget',
  'networkpolicy',
  'statefulset',
  'deployment',
];
/** Custom resources, which may not be installed. */
const OPERATORS = ['servicemonitor', 'prometheusrule', 'certificate', 'issuer'];

/** `StatefulSet binnacle`. A client's objects can be in any namespace, so their keys include it. */
export function keyOfObject({ kind, metadata: { name, namespace } }: KubernetesObject): string {
  return `${kind} ${name.includes(':') ? `${namespace}/` : ''}${name}`;
}

/** The deployed kit.json, why it is invalid, or undefined if its ConfigMap does not exist. */
export async function deployedKitFile(
  kubectl: Kubectl,
  cluster: string,
): Promise<KitFile | KitFileError | undefined> {
  const found = await kubectl.get<{ data?: Record<string, string> }>(
    'configmap',
    `${cluster}-config`,
  );
  if (found === undefined) return undefined;
  try {
    return parseKitFile(found.data?.['kit.json'] ?? '', `ConfigMap ${cluster}-config, kit.json`);
  } catch (error) {
    if (error instanceof KitFileError) return error;
    throw error;
  }
}

/** The desired objects that already exist, by key. */
export async function existingObjects(
  kubectl: Kubectl,
  wanted: readonly KubernetesObject[],
): Promise<Map<string, KubernetesObject>> {
  const args = ['get', '--ignore-not-found', '-o', 'json', '-f', '-'];
  const { code, stdout, stderr } = await kubectl.within('').try(args, listOf(wanted));
  if (code !== 0) {
    const kind = /no matches for kind "(?<kind>\w+)"/.exec(stderr)?.groups?.['kind'];
    if (kind !== undefined)
      throw new Problem(
        `The cluster has no ${kind} resource type. Install the operator that provides it, or disable the feature in the configuration.`,
      );
    throw new Problem(`kubectl get: ${stderr.trim()}`);
  }
  if (stdout.trim() === '') return new Map();
  // A single object or a List.
  const found = JSON.parse(stdout) as KubernetesObject & { items?: KubernetesObject[] };
  return new Map((found.items ?? [found]).map((object) => [keyOfObject(object), object]));
}

/** The objects that the kit created for this cluster. */
export async function owned(kubectl: Kubectl, cluster: string): Promise<KubernetesObject[]> {
  const labels = [
    'app.kubernetes.io/name=binnacle',
    `app.kubernetes.io/instance=${cluster}`,
    'app.kubernetes.io/managed-by=Pulumi',
  ].join(',');
  const found = await kubectl.list<KubernetesObject>(REMOVABLE.join(','), labels);
  for (const kind of OPERATORS) found.push(...(await kubectl.list<KubernetesObject>(kind, labels)));
  const deployed = await deployedKitFile(kubectl, cluster);
  const clients = deployed instanceof KitFileError ? [] : (deployed?.clients ?? []);
  for (const namespace of new Set(clients.map((client) => client.namespace))) {
    if (namespace === '' || namespace === kubectl.namespace) continue;
    const there = kubectl.within(namespace);
    found.push(...(await there.list<KubernetesObject>('role,rolebinding', labels)));
  }
  // Objects with an owner are garbage-collected with it.
  return found.filter(
    ({ metadata }) =>
      !hasController(metadata) &&
      // A client's Role names its cluster's namespace, and another cluster may have the same
      // labels.
      (metadata.name.split(':')[1] ?? kubectl.namespace) === kubectl.namespace,
  );
}

/** Owned objects that are no longer in the configuration. */
export async function obsolete(
  kubectl: Kubectl,
  wanted: readonly KubernetesObject[],
  cluster: string,
): Promise<KubernetesObject[]> {
  const keys = new Set(wanted.map(keyOfObject));
  return (await owned(kubectl, cluster)).filter((object) => !keys.has(keyOfObject(object)));
}

/** Immutable spec fields by kind. The reconciler expands member volumes instead. */
const FIXED_FIELDS: Readonly<Record<string, string>> = {
  StatefulSet: 'volumeClaimTemplates',
  PersistentVolumeClaim: 'storageClassName',
};

/** The desired object, with its immutable field copied from the live one. */
export function keepFixed(
  now: KubernetesObject | undefined,
  wanted: KubernetesObject,
): KubernetesObject {
  const field = FIXED_FIELDS[wanted.kind];
  if (now === undefined || field === undefined) return wanted;
  const kept = (now['spec'] as JsonObject)[field];
  return { ...wanted, spec: { ...(wanted['spec'] as JsonObject), [field]: kept } };
}

export const listOf = (objects: readonly KubernetesObject[]): string =>
  JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects });
