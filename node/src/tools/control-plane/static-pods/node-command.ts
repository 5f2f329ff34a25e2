// `binnacle` for a control plane node that has no Node.js. It needs only the container runtime, not
// the API server.
import { BACKUP_POD, STATE_DIR } from '../../../operations/kubeadm/index.ts';
import { CONTAINER } from './manifest.ts';

export const NODE_COMMAND = `#!/bin/sh
# Runs binnacle in this node's backup pod, or else in its etcd pod. Paths in the arguments are paths in that pod.
# The backup pod shares ${STATE_DIR} and the backup destination with the node.
set -eu
for name in ${CONTAINER} etcd; do
  container=$(crictl ps --quiet --name "^$name\\$" --label io.kubernetes.pod.namespace=kube-system)
  [ -n "$container" ] || continue
  if [ "$name" = etcd ] && [ -e /etc/kubernetes/manifests/${BACKUP_POD}.yaml ]; then
    echo 'binnacle: the backup pod is not running on this node. Check that the backup directory exists and is mounted, and see: journalctl -u kubelet | grep ${BACKUP_POD}' >&2
    case \${1-} in doctor | status) crictl exec "\${container%%[!0-9a-f]*}" binnacle "$@"; exit 1 ;; esac
  fi
  set -- "\${container%%[!0-9a-f]*}" binnacle "$@"
  if [ -t 0 ] && [ -t 1 ]; then set -- --tty "$@"; fi
  exec crictl exec --interactive "$@"
done
echo 'binnacle: neither the backup pod nor the etcd pod is running on this node; check them with: crictl ps --all' >&2
exit 1
`;
