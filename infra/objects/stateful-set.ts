// The members' StatefulSet. The pod template does not depend on the member count, TLS mode, CA or
// backups, so those can change without a restart.
import {
  COMMON_METADATA,
  OUTLIVES_RELEASE,
} from '../../node/src/operations/kubernetes/run-time-objects.ts';
import {
  DEFAULT_PROOF_SECONDS,
  DEFAULT_START_TIMEOUT_SECONDS,
  HELD_PARTITION,
  PROOF_SECONDS,
  ROLLOUT_GATE,
  START_TIMEOUT_SECONDS,
  TEMPLATE_CHECKSUM,
  TRIAL_RESOURCES,
  USER_PARTITION,
} from '../../node/src/operations/kubernetes/rollout-fields.ts';
import { LEADER_ZONES } from '../../node/src/operations/kubernetes/leader-zones.ts';
import { hasStandby } from '../../node/src/operations/cluster-config/standby-source.ts';
import {
  ARCHIVES,
  DISCARD_SUCCESSOR,
  PROMOTE,
} from '../../node/src/operations/kubernetes/standby.ts';
import { STORAGE_GENERATION } from '../../node/src/operations/kubernetes/volume-marks.ts';
import {
  auditFlags,
  compactionFlags,
  quotaBytes,
} from '../../node/src/operations/cluster-config/index.ts';
import { AUDIT_POLICY, canonicalJson, jobHash } from './kit-json.ts';
import {
  CLIENT_PORT,
  PEER_PORT,
  PROBE_PORT,
} from '../../node/src/operations/kubernetes/addresses.ts';
import { commonOf, metadataOf, namesOf, selectorOf } from './names.ts';
import {
  certificateSource,
  containerWithoutProbes,
  env,
  loginSource,
  mount,
  podSpec,
  podTemplate,
  policySources,
  probe,
  projected,
  TLS_DIR,
  verbatim,
  withDisk,
} from './pods.ts';
import { CHECKS_BACKUPS } from '../../node/src/operations/kubernetes/bootstrap-deployment.ts';
import { withoutEmpty } from '../../node/src/operations/kubernetes/without-empty.ts';
import { memberPlacement } from './placement.ts';
import { sourceAccess } from './standby.ts';
import {
  memberResources,
  quotaSteps,
  resourcesOf,
} from '../../node/src/operations/cluster-config/sizing.ts';
import type {
  ClaimTemplate,
  Container,
  Manifest,
  PodSpec,
  PodTemplate,
  Volume,
} from './manifest.ts';
import type { ClusterSetup } from './types.ts';

const DATA_DIR = '/var/lib/binnacle';
const AUDIT_DIR = '/etc/binnacle/audit';
const BACKUP_STATUS_DIR = '/etc/binnacle/backup';
/** Time for a member to leave the cluster or transfer leadership before it exits. */
const GRACE_SECONDS = 60;

export function statefulSet(setup: ClusterSetup): Manifest<'StatefulSet'> {
  const { config } = setup;
  const { generation } = config.storage;
  const { leaderZones } = config.placement;
  const { promote, discardSuccessor } = config.standby;
  const archives = config.backup.enabled && config.backup.continuous;
  const names = namesOf(setup);
  const common = commonOf(setup);
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: metadataOf(setup, names.statefulSet, 'member', {
      ...(common && { [COMMON_METADATA]: canonicalJson(common) }),
      ...reloaderExclusions(setup),
      [ROLLOUT_GATE]: rolloutGateName(setup),
      [TEMPLATE_CHECKSUM]: templateChecksum(setup),
      ...rolloutSettings(setup),
      [TRIAL_RESOURCES]: canonicalJson(resourcesOf(config.reconcile.resources).resources ?? {}),
      ...(generation > 1 && { [STORAGE_GENERATION]: `${generation}` }),
      ...(leaderZones.length > 0 && { [LEADER_ZONES]: leaderZones.join() }),
      ...(config.backup.enabled && !config.backup.startEmpty && { [CHECKS_BACKUPS]: 'true' }),
      ...(promote !== 'none' && { [PROMOTE]: promote }),
      ...(discardSuccessor !== '' && { [DISCARD_SUCCESSOR]: discardSuccessor }),
      ...(hasStandby(config) && archives && { [ARCHIVES]: 'true' }),
    }),
    spec: {
      replicas: config.stopped ? 0 : config.members,
      serviceName: names.headless,
      podManagementPolicy: 'Parallel',
      minReadySeconds: 2,
      // This partition stops the controller from replacing pods. The reconciler replaces them
      // (node/src/operations/reconcile/rollout).
      updateStrategy: { type: 'RollingUpdate', rollingUpdate: { partition: HELD_PARTITION } },
      persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Retain', whenScaled: 'Retain' },
      selector: { matchLabels: selectorOf(setup, 'member') },
      template: memberTemplate(setup),
      ...(config.storage.ephemeral ? {} : { volumeClaimTemplates: [claimTemplate(setup)] }),
    },
  };
}

function rolloutSettings({ config }: ClusterSetup): Record<string, string> {
  const { proofSeconds, startTimeoutSeconds, partition } = config.rollout;
  return {
    ...(proofSeconds !== DEFAULT_PROOF_SECONDS && { [PROOF_SECONDS]: `${proofSeconds}` }),
    ...(startTimeoutSeconds !== DEFAULT_START_TIMEOUT_SECONDS && {
      [START_TIMEOUT_SECONDS]: `${startTimeoutSeconds}`,
    }),
    ...(partition > 0 && { [USER_PARTITION]: `${partition}` }),
  };
}

/** Members reload these objects while they run, so Reloader need not restart them. */
function reloaderExclusions(setup: ClusterSetup): Record<string, string> {
  const { config, policy, backupStatus, serverTls, peerTls, clientTls, login } = namesOf(setup);
  const configMaps = [config, policy, `${policy}-copy`, backupStatus];
  return {
    'configmaps.exclude.reloader.stakater.com/reload': configMaps.join(),
    'secrets.exclude.reloader.stakater.com/reload': [serverTls, peerTls, clientTls, login].join(),
  };
}

export const memberTemplate = (setup: ClusterSetup): PodTemplate =>
  podTemplate(setup, 'member', memberSpec(setup), {
    labels: { ...setup.config.podLabels, ...sourceAccess(setup).labels },
  });

/** Changes whenever other pods are due for an update. */
export function templateChecksum(setup: ClusterSetup): string {
  const { partition } = setup.config.rollout;
  return jobHash(memberTemplate(setup), ...(partition > 0 ? [{ partition }] : []));
}

/** Each pod template and partition has its own gate, which is created unready. */
export const rolloutGateName = (setup: ClusterSetup): string =>
  `${setup.config.name}-rollout-${templateChecksum(setup)}`;

function memberSpec(setup: ClusterSetup): PodSpec {
  const { audit, storage, sidecars, initContainers } = setup.config;
  const names = namesOf(setup);
  const volumes = [
    projected('tls', [
      certificateSource(names.serverTls, 'server'),
      certificateSource(names.peerTls, 'peer'),
      certificateSource(names.clientTls, 'client'), // for `binnacle ctl` in the pod
      loginSource(names.login),
      ...policySources(names.policy),
    ]),
    { name: 'backup-status', configMap: { name: names.backupStatus, optional: true } },
    ...(audit.path === '' ? [] : [auditPolicyVolume(names.config)]),
    ...(storage.ephemeral ? [{ name: 'data', emptyDir: { sizeLimit: storage.size } }] : []),
    ...sourceAccess(setup).mounted.map(([volume]) => volume),
  ];
  return {
    ...podSpec(setup, names.members, volumes),
    terminationGracePeriodSeconds: GRACE_SECONDS,
    ...memberPlacement(setup),
    ...withoutEmpty({ initContainers: verbatim<Container>(initContainers) }),
    containers: [memberContainer(setup), ...verbatim<Container>(sidecars)],
  };
}

/** Exposes only the audit policy from the ConfigMap. */
function auditPolicyVolume(name: string): Volume {
  return { name: 'audit', configMap: { name, items: [{ key: AUDIT_POLICY, path: AUDIT_POLICY }] } };
}

function memberContainer(setup: ClusterSetup): Container {
  const port = (name: string, containerPort: number) => ({ name, containerPort, protocol: 'TCP' });
  const { variables, envFrom, mounted } = sourceAccess(setup);
  return {
    ...containerWithoutProbes(setup, 'binnacle', {
      args: memberArgs(setup),
      variables: [env('BINNACLE_TLS_DIR', TLS_DIR), ...variables],
      mounts: [
        mount('data', DATA_DIR, false),
        mount('tls', TLS_DIR),
        mount('backup-status', BACKUP_STATUS_DIR),
        ...(setup.config.audit.path === '' ? [] : [mount('audit', AUDIT_DIR)]),
        ...mounted.map(([, where]) => where),
      ],
    }),
    ...withoutEmpty({ envFrom }),
    ports: [port('client', CLIENT_PORT), port('peer', PEER_PORT), port('metrics', PROBE_PORT)],
    ...resourcesOf(
      setup.config.storage.ephemeral
        ? withDisk(setup.config, setup.config.storage.size)
        : memberResources(setup.config),
    ),
    // Allow 30 minutes per step to join or receive certificates. A restart would not help.
    startupProbe: probe('startup', {
      periodSeconds: 2,
      failureThreshold: 900 * quotaSteps(setup.config),
      timeoutSeconds: 2,
    }),
    livenessProbe: probe('live', { periodSeconds: 10, failureThreshold: 6, timeoutSeconds: 5 }),
    readinessProbe: probe('ready', { periodSeconds: 2, failureThreshold: 2, timeoutSeconds: 2 }),
  };
}

function memberArgs(setup: ClusterSetup): string[] {
  const { config } = setup;
  const names = namesOf(setup);
  const compaction = compactionFlags(config);
  return [
    '--discovery-mode=kubernetes',
    `--kubernetes-statefulset=${names.statefulSet}`,
    `--kubernetes-service=${names.headless}`,
    `--kubernetes-cluster-domain=${config.tls.clusterDomain}`,
    `--data-dir=${DATA_DIR}/data`,
    `--tls-dir=${TLS_DIR}`,
    `--backup-status-file=${BACKUP_STATUS_DIR}/status.json`,
    `--quota-backend-bytes=${quotaBytes(config.storage.quota)}`,
    `--auto-compaction-mode=${compaction.mode}`,
    `--auto-compaction-retention=${compaction.retention}`,
    ...(config.storage.autoDefragment ? [] : ['--auto-defragment=false']),
    ...(config.storage.dataCheck ? [] : ['--data-check=false']),
    ...auditFlags(config.audit, `${AUDIT_DIR}/${AUDIT_POLICY}`),
    ...config.extraFlags,
  ];
}

/** The template is immutable, so the reconciler expands and replaces volumes. */
function claimTemplate(setup: ClusterSetup): ClaimTemplate {
  const { size, templateSize, templateClass, labels, annotations } = setup.config.storage;
  const storageClassName = templateClass ?? setup.config.storage.class;
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: {
      name: 'data',
      labels: { ...labels, ...selectorOf(setup, 'member') },
      annotations: { ...annotations, ...OUTLIVES_RELEASE },
    },
    spec: {
      accessModes: ['ReadWriteOnce'],
      ...withoutEmpty({ storageClassName }),
      resources: { requests: { storage: templateSize ?? size } },
      volumeMode: 'Filesystem',
    },
  };
}
