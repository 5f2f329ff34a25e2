// Compares the objects of the upgrade with the live ones. It checks the result, whatever the user
// has edited, and whatever a parent chart adds.
import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import type { ConfigMap, KubernetesObject } from '../../operations/kubernetes/index.ts';
import { jsonRecordIn } from '../../foundation/platform/json-record.ts';
import { tlsModeOf } from './certificates.ts';
import { ownAnnotations } from './conversion/metadata.ts';
import {
  allowsAllEgress,
  clientPeers,
  forBinnacle,
  policiesFor,
} from './conversion/network-policies.ts';
import { isSnapshotter } from './conversion/objects.ts';
import { BALANCER_FIELDS } from './conversion/service.ts';
import type { MemberSet, PodSpec } from './etcd-pod.ts';
import { valueAt, type Finding } from './findings.ts';
import { isInRelease, type ClientService, type Installation } from './installation.ts';
import { NAME_LABEL, binnacleSelector, type Peer, type SelectingObject } from './selectors.ts';
import { flagsOf } from './upgrade.ts';

const EXPOSURE = ['ClusterIP', 'NodePort', 'LoadBalancer'];

export class Upgrade {
  readonly objects: readonly KubernetesObject[];
  private readonly name: string;

  constructor(name: string, objects: readonly KubernetesObject[]) {
    this.name = name;
    this.objects = objects;
  }

  /** The caller names the type of the kind. */
  find<T>(kind: string, suffix = ''): T | undefined {
    const name = this.name + suffix;
    return this.objects.find((one) => one.kind === kind && one.metadata.name === name) as T;
  }

  get set(): MemberSet | undefined {
    return this.find('StatefulSet');
  }

  get tlsMode(): string | undefined {
    const kit = this.find<ConfigMap>('ConfigMap', '-config')?.data?.['kit.json'] ?? '';
    return jsonRecordIn(z.object({ tls: z.object({ mode: z.string() }) }), kit)?.tls.mode;
  }

  get quotaBytes(): number {
    const flag = (this.set ? flagsOf(this.set) : []).find((one) =>
      one.startsWith('--quota-backend-bytes='),
    );
    return Number(flag?.split('=')[1]);
  }
}

type Check = (before: Installation, after: Upgrade) => string | false | undefined;

const CHECKS: Readonly<Record<string, Check>> = {
  services({ name, service: before }, upgrade) {
    const exposureOf = (service?: ClientService) =>
      EXPOSURE.indexOf(service?.spec.type ?? 'ClusterIP');
    const after = upgrade.find<ClientService>('Service');
    if (exposureOf(after) > exposureOf(before))
      return `Service ${name} would become a ${after?.spec.type}`;
    if (upgrade.find('Service', '-0') !== undefined)
      return 'Each member would get a Service of its own';
    const lost = [
      ...Object.entries(ownAnnotations(before?.metadata.annotations))
        .filter(([key, value]) => after?.metadata.annotations?.[key] !== value)
        .map(([key]) => key),
      ...BALANCER_FIELDS.filter((field) => {
        const [was, is = field === 'externalTrafficPolicy' ? 'Cluster' : undefined] = [
          before,
          after,
        ].map((one) => one?.spec[field]);
        return exposureOf(before) > 0 && was !== undefined && !isDeepStrictEqual(was, is);
      }),
    ];
    return lost.length > 0 && `Service ${name} would lose or change ${lost.join(', ')}`;
  },
  ingress(before, upgrade) {
    const { before: old, after } = policiesOf(before, upgrade, 'Ingress');
    const [was, is] = [old, after].map((all) => (all.length === 0 ? 'anyone' : clientPeers(all)));
    if (was === 'anyone' || is === 'anyone') {
      if (was === is) return false;
      return is === 'anyone'
        ? 'Any pod could connect to the client port'
        : 'Only some pods could still connect to the client port';
    }
    const isOwn = ({ namespaceSelector, podSelector }: Peer) =>
      !namespaceSelector && podSelector?.matchLabels?.[NAME_LABEL] === 'binnacle';
    const onlyIn = (these: readonly Peer[] = [], those: readonly Peer[] = []) =>
      these.filter((peer) => !isOwn(peer) && !those.some((one) => isDeepStrictEqual(one, peer)));
    const changed = [...onlyIn(is, was), ...onlyIn(was, is)];
    return (
      changed.length > 0 &&
      `These peers would gain or lose access to the client port: ${JSON.stringify(changed)}`
    );
  },
  egress(before, upgrade) {
    const policies = policiesOf(before, upgrade, 'Egress');
    const isClosed = (all: SelectingObject[]) => all.length > 0 && !all.some(allowsAllEgress);
    return (
      isClosed(policies.before) &&
      !isClosed(policies.after) &&
      'The members could connect to any address'
    );
  },
  backups: ({ objects }, upgrade) =>
    objects.some(isSnapshotter) &&
    !upgrade.find('CronJob', '-backup') &&
    'No more backups would be taken',
  disruptions: ({ objects }, upgrade) =>
    objects.some(({ kind }) => kind === 'PodDisruptionBudget') &&
    !upgrade.find('PodDisruptionBudget') &&
    'No PodDisruptionBudget would protect the quorum',
  placement({ template }, { set }) {
    const domainsOf = (spec?: PodSpec) =>
      spec?.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.map(
        ({ topologyKey }) => topologyKey,
      ) ?? [];
    const lost = domainsOf(template.spec).filter(
      (key) => !domainsOf(set?.spec.template.spec).includes(key),
    );
    return lost.length > 0 && `Members could share a ${lost.join(' or ')}`;
  },
};

function policiesOf(before: Installation, upgrade: Upgrade, direction: 'Ingress' | 'Egress') {
  const live = forBinnacle(before.selecting, before);
  const labels = { ...before.set.spec.template.metadata?.labels, ...binnacleSelector(before.name) };
  const kept = live.filter((one) => !isInRelease(before, one));
  // Only NetworkPolicies are read.
  const rendered = upgrade.objects.filter(
    ({ kind }) => kind === 'NetworkPolicy',
  ) as SelectingObject[];
  const selectedBefore = policiesFor(
    before.selecting,
    before.set.spec.template.metadata?.labels,
    direction,
  );
  return {
    before: forBinnacle(selectedBefore, before),
    after: policiesFor(
      [...kept, ...rendered],
      upgrade.set?.spec.template.metadata?.labels ?? labels,
      direction,
    ),
  };
}

/** The protections that the upgrade would remove. */
export function lostProtections(before: Installation, after: Upgrade): Finding[] {
  return Object.entries(CHECKS).flatMap(([name, check]) => {
    const text = check(before, after);
    return text ? { name: `upgrade.${name}`, text: `${text}. Correct the file of values` } : [];
  });
}

/**
 * The differences with which the members could not continue the cluster.
 * @param values as they were generated
 */
export function mismatches(
  before: Installation,
  after: Upgrade,
  values: object,
  databaseBytes: number,
): string[] {
  const { name, set, template } = before;
  if (after.set === undefined)
    return [
      `The upgrade would not create StatefulSet ${name}. Check the key and the name in the file of values`,
    ];
  const flags = flagsOf(after.set);
  const wanted = z.array(z.string()).parse(valueAt(values, ['extraFlags']));
  const missing = wanted
    .map((flag) => flag.split('=')[0] ?? '')
    .filter((flag) => !flags.some((one) => one.split('=')[0] === flag));
  const mib = (bytes: number) => `${Math.ceil(bytes / 2 ** 20)}MiB`;
  return [
    after.set.spec.replicas !== set.spec.replicas &&
      `The values have ${after.set.spec.replicas} members instead of ${set.spec.replicas}`,
    after.tlsMode !== tlsModeOf(template) &&
      `The values have the TLS mode ${after.tlsMode} instead of ${tlsModeOf(template)}`,
    missing.length > 0 && `extraFlags lacks ${missing.join(', ')}`,
    !(databaseBytes < after.quotaBytes) &&
      `The database has ${mib(databaseBytes)}, so writes would stop at the quota of ${mib(after.quotaBytes)}. Defragment it, or raise storage.size and storage.quota`,
  ].filter((text) => text !== false);
}
