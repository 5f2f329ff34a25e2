// The installations that cannot be taken over, each with its remedy.
import { posix } from 'node:path';
import { CLIENT_PORT, MAX_MEMBERS, isReady } from '../../operations/kubernetes/index.ts';
import type { Kubectl } from '../kubectl/index.ts';
import { EtcdPod } from './etcd-pod.ts';
import type { Finding } from './findings.ts';
import { clusterDomainOf, podNames, type Installation } from './installation.ts';

const SNAPSHOT_IMPORT = 'import a snapshot into a new cluster (docs/tasks/migrate-from-etcd.md)';

type Check = (installation: Installation) => string | undefined;

/** The command cannot see whether a tool is paused, so the user must say so. */
export function toolFindings({ set: { metadata }, release }: Installation): Finding[] {
  const keys = Object.keys({ ...metadata.labels, ...metadata.annotations });
  const tool = keys.some((key) => key.startsWith('argocd.argoproj.io/'))
    ? 'Argo CD'
    : keys.some((key) => key.includes('.toolkit.fluxcd.io/')) && 'Flux';
  if (tool === false && release !== undefined) return [];
  const text = `${tool || 'Another tool than Helm'} manages the StatefulSet, and could revert each step. Pause it, and deploy the file of values with it when this command says so`;
  return [{ name: 'tool', text }];
}

const failedRelease: Check = ({ set, release }) =>
  release === undefined && set.metadata.annotations?.['meta.helm.sh/release-name'] !== undefined
    ? 'Helm has no deployed release for the StatefulSet. If its last upgrade failed, roll that back first'
    : undefined;

const size: Check = ({ set: { spec } }) => {
  if (spec.replicas === 0) return 'etcd is stopped. Start it first';
  if (spec.replicas <= MAX_MEMBERS) return undefined;
  return `Binnacle supports at most ${MAX_MEMBERS} members. Lower replicaCount first`;
};

const persistence: Check = ({ set, template }) => {
  if (!set.spec.volumeClaimTemplates?.some(({ metadata }) => metadata.name === 'data'))
    return `The members have no persistent volumes, so a replaced pod loses its data. Instead, ${SNAPSHOT_IMPORT}`;
  const { dir, base } = posix.parse(template.value('ETCD_DATA_DIR'));
  const mount = template.mountAt(dir);
  const isInPlace = base === 'data' && mount?.name === 'data' && !mount.subPath;
  if (isInPlace && template.value('ETCD_WAL_DIR') === '') return undefined;
  return `Not all data is in the directory "data" of each member's volume. Instead, ${SNAPSHOT_IMPORT}`;
};

const addresses: Check = (installation) => {
  const { name, set, service } = installation;
  const hasPort = service?.spec.ports?.some(({ port }) => port === CLIENT_PORT) === true;
  const listensThere = installation.template
    .value('ETCD_LISTEN_CLIENT_URLS')
    .endsWith(`:${CLIENT_PORT}`);
  const hasNames = set.spec.serviceName === `${name}-headless` && clusterDomainOf(installation);
  if (hasPort && listensThere && hasNames) return undefined;
  return `The addresses differ from Binnacle's, which are the Services ${name} and ${name}-headless with the ports 2379 and 2380. Instead, ${SNAPSHOT_IMPORT}`;
};

const configurationFile: Check = ({ template }) =>
  template.volumeAt('/opt/bitnami/etcd/conf')?.configMap || template.value('ETCD_CONFIG_FILE')
    ? 'etcd has a configuration file, so its settings cannot be checked. Move them to extraEnvVars first'
    : undefined;

/** Running pods count too, because they keep the hook that they were created with. */
const preStopHook: Check = ({ template, pods }) => {
  const all = [template, ...pods.flatMap((pod) => (pod ? [new EtcdPod(pod.spec)] : []))];
  const removesMember = (pod: EtcdPod): boolean =>
    /prestop\.sh|member\s+remove/.test(
      pod.container.lifecycle?.preStop?.exec?.command.join(' ') ?? '',
    ) && !pod.isOn('ETCD_DISABLE_PRESTOP');
  if (!all.some(removesMember)) return undefined;
  return "A pod's preStop hook removes its member from the cluster. Upgrade the release with removeMemberOnContainerTermination=false first, and wait until every pod has restarted";
};

const readiness: Check = ({ name, pods }) => {
  const unready = podNames(name, pods.length).filter((_, ordinal) => {
    const pod = pods[ordinal];
    return pod === undefined || pod.metadata.deletionTimestamp !== undefined || !isReady(pod);
  });
  return unready.length === 0 ? undefined : `Not ready: ${unready.join(', ')}. Repair that first`;
};

const CHECKS = [
  failedRelease,
  size,
  persistence,
  addresses,
  configurationFile,
  preStopHook,
  readiness,
];

export const obstaclesOf = (installation: Installation): string[] =>
  CHECKS.flatMap((check) => check(installation) ?? []);

const PERMISSIONS = [
  ['delete', 'statefulsets'],
  ['patch', 'pods'],
  ['delete', 'pods'],
  ['create', 'pods', '--subresource=portforward'],
  ['patch', 'services'],
  ['patch', 'poddisruptionbudgets'],
  ['patch', 'networkpolicies'],
  ['create', 'secrets'],
  ['create', 'configmaps'],
  ['delete', 'configmaps'],
  ['delete', 'rolebindings'],
];

/** A denial halfway would leave the pods without a StatefulSet. */
export async function missingPermissions(kubectl: Kubectl): Promise<string[]> {
  const missing: string[] = [];
  for (const permission of PERMISSIONS) {
    const { stdout } = await kubectl.try(['auth', 'can-i', ...permission]);
    if (!stdout.startsWith('yes')) missing.push(permission.join(' '));
  }
  if (missing.length === 0) return [];
  return [`You may not ${missing.join(', ')}. Use an account with the namespace's admin role`];
}
