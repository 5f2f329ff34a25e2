// The installations that cannot be taken over while they run, each with its remedy.
import { posix } from 'node:path';
import { CLIENT_PORT, MAX_MEMBERS, isReady } from '../../kubernetes/index.ts';
import type { Kubectl } from '../kubectl.ts';
import { EtcdPod } from './etcd-pod.ts';
import { clusterDomainOf, podNames, type Installation } from './installation.ts';

export const WITH_AN_OUTAGE = 'migrate with an outage (docs/tasks/migrate-from-bitnami.md)';
const SNAPSHOT_IMPORT = 'import a snapshot into a new cluster (docs/tasks/migrate-from-etcd.md)';
const MIN_MEMBERS = 3;

type Check = (installation: Installation) => string | undefined;

const gitOps: Check = ({ set: { metadata }, release }) => {
  const keys = Object.keys({ ...metadata.labels, ...metadata.annotations });
  const tool = keys.some((key) => key.startsWith('argocd.argoproj.io/'))
    ? 'Argo CD'
    : keys.some((key) => key.includes('.toolkit.fluxcd.io/')) && 'Flux';
  if (tool !== false)
    return `${tool} manages the StatefulSet, and would revert each step. Remove the release from ${tool} without deleting its objects, or ${WITH_AN_OUTAGE}`;
  if (release !== undefined) return undefined;
  return `Helm has no deployed release for the StatefulSet, so it can neither be upgraded nor rolled back. If its last upgrade failed, roll that back first. Otherwise, ${WITH_AN_OUTAGE}`;
};

const size: Check = ({ set: { spec } }) => {
  if (spec.replicas < MIN_MEMBERS)
    return `With ${spec.replicas} of at least ${MIN_MEMBERS} members, replacing one stops the cluster. Raise replicaCount first, or ${WITH_AN_OUTAGE}`;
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
  template.volumeAt('/opt/bitnami/etcd/conf')?.configMap === undefined
    ? undefined
    : `etcd has a configuration file, so its settings cannot be checked. Move them to extraEnvVars first, or ${WITH_AN_OUTAGE}`;

const tls: Check = ({ template }) => {
  if (template.isOn('ETCD_AUTO_TLS') || template.isOn('ETCD_PEER_AUTO_TLS'))
    return `The members create their own certificates (useAutoTLS), which have no CA. Instead, ${WITH_AN_OUTAGE}`;
  const hasClientTls = template.value('ETCD_CERT_FILE') !== '';
  if (hasClientTls === (template.value('ETCD_PEER_CERT_FILE') !== '')) return undefined;
  return `Only the ${hasClientTls ? 'client' : 'peer'} port has TLS, and Binnacle uses it on both or on neither. Instead, ${WITH_AN_OUTAGE}`;
};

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

const subchartLogin: Check = ({ release, template }) =>
  release?.alias && template.secretOfVariable('ETCD_ROOT_PASSWORD') !== undefined
    ? `The parent chart reads the root password from Bitnami's Secret, which the upgrade deletes. Install Binnacle as a separate release, ${SNAPSHOT_IMPORT}, and point the parent chart at it`
    : undefined;

const readiness: Check = ({ name, pods }) => {
  const unready = podNames(name, pods.length).filter((_, ordinal) => {
    const pod = pods[ordinal];
    return pod === undefined || pod.metadata.deletionTimestamp !== undefined || !isReady(pod);
  });
  return unready.length === 0 ? undefined : `Not ready: ${unready.join(', ')}. Repair that first`;
};

const CHECKS = [
  gitOps,
  size,
  persistence,
  addresses,
  configurationFile,
  tls,
  preStopHook,
  subchartLogin,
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
