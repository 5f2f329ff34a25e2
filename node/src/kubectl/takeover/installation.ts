// Finds the StatefulSet of an etcd, its pods and its Helm release.
import { gunzipSync } from 'node:zlib';
import { z } from 'zod';
import type { KubernetesObject, Secret } from '../../kubernetes/index.ts';
import { jsonRecordIn } from '../../platform/json-record.ts';
import { Problem } from '../../terminal/problem.ts';
import type { Kubectl } from '../kubectl.ts';
import { EtcdPod, hasContainer, type MemberPod, type MemberSet } from './etcd-pod.ts';

export interface HelmRelease {
  readonly name: string;
  readonly revision: number;
  /** The parent chart's key for etcd's values, or '' if etcd is not a subchart. */
  readonly alias: string;
}

export interface Installation {
  readonly name: string;
  readonly namespace: string;
  readonly set: MemberSet;
  readonly template: EtcdPod;
  /** By ordinal. */
  readonly pods: readonly (MemberPod | undefined)[];
  readonly service: ClientService | undefined;
  /** Undefined if Helm has no deployed release for it. */
  readonly release: HelmRelease | undefined;
}

interface ClientService extends KubernetesObject {
  readonly spec: {
    readonly type?: string;
    readonly ports?: readonly { readonly port: number; readonly nodePort?: number }[];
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
  return {
    name,
    namespace,
    set,
    template: new EtcdPod(set.spec.template.spec),
    pods: await readPods(kubectl, name, set.spec.replicas),
    service: await kubectl.get<ClientService>('service', name),
    release: await readRelease(kubectl, set),
  };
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

const storedRelease = z.object({
  version: z.number(),
  chart: z.object({
    metadata: z.object({
      name: z.string(),
      dependencies: z.array(z.object({ name: z.string(), alias: z.string().optional() })).nullish(),
    }),
  }),
});

/** Helm keeps each revision in a Secret, as compressed JSON that is base64-encoded once more. */
async function readRelease(kubectl: Kubectl, set: MemberSet): Promise<HelmRelease | undefined> {
  const name = set.metadata.annotations?.['meta.helm.sh/release-name'];
  if (name === undefined) return undefined;
  const secrets = await kubectl.list<Secret>('secrets', `owner=helm,name=${name},status=deployed`);
  const encoded = secrets.at(-1)?.data?.['release'];
  if (encoded === undefined) return undefined;
  const json = gunzipSync(Buffer.from(atob(encoded), 'base64')).toString();
  const release = jsonRecordIn(storedRelease, json);
  if (release === undefined) return undefined;
  const { metadata } = release.chart;
  const dependency = metadata.dependencies?.find((one) => one.name === 'etcd');
  const alias = metadata.name === 'etcd' ? '' : (dependency?.alias ?? 'etcd');
  return { name, revision: release.version, alias };
}
