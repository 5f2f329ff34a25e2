// The backup pod of a control plane node. It has a manifest of its own, which `kubeadm upgrade`
// leaves alone, and keeps running while the member is stopped.
import { posix } from 'node:path';
import {
  BACKUP_POD,
  CREDENTIALS_FILE,
  KUBERNETES_DIR,
  NODE_FILES_DIR,
  STATE_DIR,
} from '../../../operations/kubeadm/index.ts';
import { urlOf } from '../../../operations/backup/destinations/urls.ts';
import {
  destinationOf,
  memberResources,
  resourcesOf,
  type ClusterConfig,
} from '../../../operations/cluster-config/index.ts';

export const CONTAINER = 'backup-agent';

export interface StaticPodOptions {
  readonly config: ClusterConfig;
  readonly image: string;
  /** kubeadm's certificatesDir. */
  readonly certificatesDir: string;
}

export function backupPod(options: StaticPodOptions): object {
  const { config, image } = options;
  const mounts = hostMounts(options);
  const container = {
    name: CONTAINER,
    image,
    imagePullPolicy: config.image.pullPolicy,
    command: ['binnacle', 'backup-agent', ...agentFlags(config)],
    workingDir: STATE_DIR,
    ...(config.extraEnv.length > 0 && { env: config.extraEnv }),
    ...resourcesOf(memberResources(config)),
    securityContext: {
      // Only root can read kubeadm's keys.
      runAsUser: 0,
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      capabilities: { drop: ['ALL'], add: ['DAC_OVERRIDE'] },
    },
    terminationMessagePolicy: 'FallbackToLogsOnError',
    volumeMounts: [
      ...mounts.map(({ name, path, readOnly }) => ({
        name,
        mountPath: path,
        readOnly,
        // The pod follows the node when the file system is mounted or unmounted later.
        ...(name === 'destination' && { mountPropagation: 'HostToContainer' }),
      })),
      { name: 'tmp', mountPath: '/tmp' },
      ...config.extraVolumeMounts,
    ],
  };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: BACKUP_POD,
      namespace: 'kube-system',
      labels: { 'app.kubernetes.io/name': 'binnacle', 'app.kubernetes.io/component': 'backup' },
    },
    spec: {
      hostNetwork: true,
      // The cluster's DNS depends on the API server.
      dnsPolicy: 'Default',
      priorityClassName: 'system-node-critical',
      securityContext: { seccompProfile: { type: 'RuntimeDefault' } },
      containers: [container],
      volumes: [
        ...mounts.map(({ name, path }) => ({
          name,
          hostPath: { path, type: name === 'destination' ? 'Directory' : 'DirectoryOrCreate' },
        })),
        { name: 'tmp', emptyDir: {} },
        ...config.extraVolumes,
      ],
    },
  };
}

export function agentFlags({ name, backup }: ClusterConfig): string[] {
  const { schedule, retention, compression, encryption, verify, continuous, archive } = backup;
  const place = destinationOf(backup.destination, name, '');
  return [
    `--destination=${urlOf(place)}`,
    `--cluster-name=${name}`,
    `--schedule=${schedule}`,
    `--keep=${retention.count}`,
    `--keep-days=${retention.days}`,
    ...(encryption.keyFile === '' ? [] : [`--encryption-key-file=${encryption.keyFile}`]),
    ...(backup.allowShorterRetention ? ['--allow-shorter-retention'] : []),
    ...(backup.allowUnencrypted ? ['--allow-unencrypted'] : []),
    ...(backup.retiredKeys ?? []).map((id) => `--retire-key=${id}`),
    ...(compression === 'none' ? [] : [`--compression=${compression}`]),
    ...(verify ? [] : ['--skip-verify']),
    ...(continuous
      ? ['--continuous', `--interval=${archive.interval}`, `--window=${archive.recoveryWindow}`]
      : []),
  ];
}

export const isWithin = (path: string, directory: string): boolean =>
  !`${posix.relative(directory, path)}/`.startsWith('../');

/**
 * Each directory has the same path in the pod as on the node. Directories are mounted, not files,
 * so that the pod sees renewed certificates and rotated keys.
 */
function hostMounts({ config, certificatesDir }: StaticPodOptions) {
  const { destination, encryption } = config.backup;
  const wanted = [
    ['state', STATE_DIR, false],
    ['destination', destination.path, false],
    ['node-files', posix.join(certificatesDir, 'etcd', NODE_FILES_DIR), false],
    ['etcd-certs', posix.join(certificatesDir, 'etcd'), true],
    ['manifests', posix.join(KUBERNETES_DIR, 'manifests'), true],
    ['credentials', posix.dirname(posix.join(KUBERNETES_DIR, CREDENTIALS_FILE)), true],
    ['keys', encryption.keyFile && posix.dirname(encryption.keyFile), true],
  ] as const;
  const mounted = config.extraVolumeMounts.map(({ mountPath }) => String(mountPath));
  return wanted.flatMap(([name, path, readOnly]) => {
    if (path === '' || mounted.some((directory) => isWithin(path, directory))) return [];
    mounted.push(path);
    return [{ name, path, readOnly }];
  });
}
