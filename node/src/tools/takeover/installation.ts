// Finds the StatefulSet of an etcd, its Helm release, and the objects around it.
import type { KubernetesObject, PersistentVolumeClaim } from '../../operations/kubernetes/index.ts';
import { Problem } from '../terminal/problem.ts';
import { readable, type Kubectl } from '../kubectl/index.ts';
import {
  hasContainer,
  type EtcdPod,
  type Labels,
  type MemberPod,
  type MemberSet,
} from './etcd-pod.ts';
import { readRelease, type HelmRelease } from './release.ts';
import { SELECTING_KINDS, type SelectingObject } from './selectors.ts';
import { readEtcdPod } from './variables.ts';

/** What a release of etcd's chart can have. Without a Helm release, they are found by their labels. */
const CHART_KINDS = [
  `${SELECTING_KINDS},serviceaccounts,secrets,configmaps,cronjobs`,
  'podmonitors',
  'prometheusrules',
];

export interface Installation {
  readonly name: string;
  readonly namespace: string;
  readonly set: MemberSet;
  readonly template: EtcdPod;
  /** By ordinal. */
  readonly pods: readonly (MemberPod | undefined)[];
  readonly otherPods: readonly MemberPod[];
  readonly claims: readonly PersistentVolumeClaim[];
  readonly service: ClientService | undefined;
  /** Undefined if Helm has no deployed release for it. */
  readonly release: HelmRelease | undefined;
  /** What the upgrade changes or deletes. */
  readonly objects: readonly KubernetesObject[];
  /** Everything in the namespace that has a selector, as the API server has it now. */
  readonly selecting: readonly SelectingObject[];
}

export interface ClientService extends KubernetesObject {
  readonly spec: {
    readonly type?: string;
    readonly clusterIP?: string;
    readonly sessionAffinity?: string;
    readonly externalTrafficPolicy?: string;
    readonly internalTrafficPolicy?: string;
    readonly loadBalancerClass?: string;
    readonly loadBalancerIP?: string;
    readonly loadBalancerSourceRanges?: readonly string[];
    readonly ports?: readonly {
      name?: string;
      port: number;
      nodePort?: number;
      appProtocol?: string;
    }[];
  };
}

/** @throws Problem if there is no such etcd */
export async function readInstallation(kubectl: Kubectl, name: string): Promise<Installation> {
  const { namespace } = kubectl;
  const set = await kubectl.get<MemberSet>('statefulset', name);
  if (set === undefined)
    throw new Problem(
      `There is no StatefulSet ${name} in namespace ${namespace}. To list them: ${kubectl.command} get statefulsets`,
    );
  if (!hasContainer(set.spec.template.spec, 'etcd'))
    throw new Problem(
      `StatefulSet ${name} has no container named etcd, so it is not from Bitnami's etcd chart.`,
    );
  const releaseName = set.metadata.annotations?.['meta.helm.sh/release-name'];
  const release = releaseName ? await readRelease(kubectl, releaseName, name) : undefined;
  const names = podNames(name, set.spec.replicas);
  const pods = await kubectl.list<MemberPod>('pods', '');
  return {
    name,
    namespace,
    set,
    template: await readEtcdPod(kubectl, set.spec.template.spec),
    pods: names.map((one) => pods.find(({ metadata }) => metadata.name === one)),
    otherPods: pods.filter(({ metadata }) => !names.includes(metadata.name ?? '')),
    claims: await readClaims(kubectl, name),
    service: await kubectl.get<ClientService>('service', name),
    release,
    objects: release?.objects ?? (await objectsWith(kubectl, set.spec.selector.matchLabels ?? {})),
    selecting: await kubectl.list<SelectingObject>(SELECTING_KINDS, ''),
  };
}

async function objectsWith(kubectl: Kubectl, selector: Labels): Promise<KubernetesObject[]> {
  const labels = ['app.kubernetes.io/name', 'app.kubernetes.io/instance']
    .map((key) => `${key}=${selector[key]}`)
    .join();
  const lists = CHART_KINDS.map((kinds) => kubectl.list<KubernetesObject>(kinds, labels));
  return (await Promise.all(lists)).flat();
}

/** Includes those of members that were scaled away. */
export async function readClaims(kubectl: Kubectl, name: string): Promise<PersistentVolumeClaim[]> {
  const claims = await kubectl.list<PersistentVolumeClaim>('persistentvolumeclaims', '');
  return claims.filter(({ metadata }) =>
    new RegExp(`^data-${name}-\\d+$`).test(metadata.name ?? ''),
  );
}

/**
 * The objects of all namespaces that can select these pods from there. Undefined if the user may
 * not list their NetworkPolicies.
 */
export async function readOtherSelectors(kubectl: Kubectl): Promise<SelectingObject[] | undefined> {
  const everywhere = ['--all-namespaces', '-l', ''];
  const { stdout } = await kubectl.try(['auth', 'can-i', 'list', 'networkpolicies', '-A']);
  if (!stdout.startsWith('yes')) return undefined;
  const kinds = ['networkpolicies', 'podmonitors', 'servicemonitors'];
  const lists = kinds.map((kind) => readable<SelectingObject>(kubectl, [kind, ...everywhere]));
  return (await Promise.all(lists))
    .flat()
    .filter(
      ({ kind, metadata }) => kind !== 'NetworkPolicy' || metadata.namespace !== kubectl.namespace,
    );
}

export const podNames = (name: string, members: number): string[] =>
  Array.from({ length: members }, (_, ordinal) => `${name}-${ordinal}`);

/** By ordinal. Pods are found by name, because their labels change during a takeover. */
export async function readPods(
  kubectl: Kubectl,
  name: string,
  members: number,
): Promise<(MemberPod | undefined)[]> {
  const pods = await kubectl.list<MemberPod>('pods', 'statefulset.kubernetes.io/pod-name');
  return podNames(name, members).map((one) => pods.find(({ metadata }) => metadata.name === one));
}

/** The cluster domain in the members' peer URLs, or undefined if they are not Binnacle's. */
export function clusterDomainOf({ name, namespace, template }: Installation): string | undefined {
  const url = template.value('ETCD_INITIAL_ADVERTISE_PEER_URLS');
  const [, domain] = url.split(`.${name}-headless.${namespace}.svc.`);
  return /^([^,:]+):2380$/.exec(domain ?? '')?.[1];
}

export const isInRelease = ({ objects }: Installation, { kind, metadata }: KubernetesObject) =>
  objects.some((one) => one.kind === kind && one.metadata.name === metadata.name);

export const etcdSelectorOf = ({ set }: Installation): Labels =>
  set.spec.selector.matchLabels ?? {};
