// What a member needs to know about a kubeadm control plane node.
export {
  BACKUP_POD,
  CREDENTIALS_FILE,
  STATE_DIR,
  STATUS_FILE,
  nodeBackup,
  type NodeBackup,
} from './backup-settings.ts';
export {
  NODE_FILES_DIR,
  readNodeRecord,
  type NodeFiles,
  type NodeRecord,
  type RecordedMember,
} from './node-files.ts';
export { KUBERNETES_DIR } from './pod-flags.ts';
