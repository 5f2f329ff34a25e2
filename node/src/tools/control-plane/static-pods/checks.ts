// Settings that cannot work in a static pod, which has no Secrets, ConfigMaps or claims.
import { posix } from 'node:path';
import {
  when,
  type ClusterConfig,
  type KeyProblem,
} from '../../../operations/cluster-config/index.ts';
import { agentFlags, isWithin } from './manifest.ts';

/**
 * Mounting the node's directory here would hide the image's own files, or the pod's temporary
 * directory.
 */
const SYSTEM_DIRECTORY = new RegExp(
  '^/(?:etc|var|var/lib|tmp|usr|usr/local|' +
    // For these, any subdirectory too.
    '(?:usr/lib|usr/local/bin|lib|lib64|proc|sys|dev)(?:/.*)?)?$',
);
/** kubeadm reset empties these. */
const EMPTIED = [
  '/var/lib/etcd',
  '/var/lib/kubelet',
  '/etc/kubernetes/manifests',
  '/etc/kubernetes/pki',
];
const API_OBJECT =
  /"(?:secret|secretKeyRef|configMap|configMapKeyRef|persistentVolumeClaim|projected)":/;
const CREDENTIAL_FORMATS = {
  s3: 'in the format of ~/.aws/credentials',
  azure: 'as NAME=VALUE lines',
  gcs: 'as a service account key in JSON',
};

export function staticPodProblems(config: ClusterConfig): KeyProblem[] {
  const { enabled, destination, encryption } = config.backup;
  if (!enabled) return [['backup.enabled', 'must be true; there is nothing else to generate']];
  // The kubelet expands $ in arguments.
  const unusable = agentFlags(config).find((flag) => /[$\p{C}\u2028\u2029]/u.test(flag));
  return [
    ...when(
      destination.kind === 'volume',
      'backup.destination.kind',
      'a static pod cannot use a PersistentVolumeClaim; set kind: s3, azure or gcs, or kind: directory with a path on the node',
    ),
    ...(['s3', 'azure', 'gcs'] as const).flatMap((kind) =>
      when(
        destination[kind].credentialsSecret !== '',
        `backup.destination.${kind}.credentialsSecret`,
        `a static pod cannot read a Secret; put the credentials in /etc/kubernetes/binnacle/credentials on each node, ${CREDENTIAL_FORMATS[kind]}`,
      ),
    ),
    ...when(
      encryption.secret !== '',
      'backup.encryption.secret',
      'a static pod cannot read a Secret; set encryption.keyFile to a file on each node, such as /etc/kubernetes/binnacle/backup.key',
    ),
    ...directoryProblems('backup.destination.path', destination.path),
    ...directoryProblems(
      'backup.encryption.keyFile',
      encryption.keyFile && posix.dirname(encryption.keyFile),
    ),
    ...(['extraEnv', 'extraVolumes'] as const).flatMap((key) =>
      when(
        API_OBJECT.test(JSON.stringify(config[key])),
        key,
        'a static pod cannot refer to a Secret, a ConfigMap or a claim; use plain values and files on the node',
      ),
    ),
    ...when(
      unusable !== undefined,
      'backup',
      `${JSON.stringify(unusable)} contains $ or a control character, which a pod's command line cannot pass on; rename it`,
    ),
  ];
}

function directoryProblems(key: string, directory: string): KeyProblem[] {
  if (directory === '') return [];
  if (!posix.isAbsolute(directory)) return [[key, 'must be an absolute path on the node']];
  const emptied = EMPTIED.find((parent) => isWithin(directory, parent));
  return [
    ...when(
      emptied !== undefined,
      key,
      `is in ${emptied}, which kubeadm reset empties; use another directory`,
    ),
    ...when(
      SYSTEM_DIRECTORY.test(posix.resolve(directory)),
      key,
      `${directory} cannot be mounted in the pod; use a directory of its own`,
    ),
  ];
}
