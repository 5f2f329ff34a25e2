// The keys of cluster.yaml that apply to a local cluster.

const FIXED = 'Rejected after the cluster is created';
const RESTART = 'Members restart one at a time';
const BACKUPS = 'Used by the next `binnacle backup` without a destination';
const LOCATION = 'Used by the next `binnacle backup` or `restore`. The archiver restarts';

/** The effect of a change, by key or section. The first match applies. */
export const LOCAL_KEYS: Readonly<Record<string, string>> = {
  name: FIXED,
  members: 'Members join or leave one at a time',
  'local.trustBundle':
    'Members restart one at a time when it is set or removed. Changes of the file apply immediately',
  local: FIXED,
  autoCompaction: RESTART,
  extraFlags: RESTART,
  'storage.quota': RESTART,
  'storage.dataCheck': RESTART,
  'audit.policy': 'Members reload the policy',
  audit: RESTART,
  'tls.mode': FIXED,
  'tls.caGeneration': 'An increase rotates the CA',
  'tls.certificateGeneration': 'An increase reissues all certificates',
  'tls.extraSans': 'New names apply immediately, and removals at the next renewal',
  'tls.caLifetimeDays': 'Applies when the CA is renewed or rotated',
  'tls.certificateLifetimeDays':
    'A decrease applies immediately, and an increase at the next renewal',
  'backup.continuous': 'The archiver starts or stops',
  'backup.archive': 'The archiver restarts',
  'backup.destination': LOCATION,
  'backup.encryption': LOCATION,
  'backup.allowShorterRetention': LOCATION,
  'backup.allowUnencrypted': LOCATION,
  'backup.retiredKeys': LOCATION,
  'backup.compression': LOCATION,
  'backup.retention': BACKUPS,
  'backup.verify': BACKUPS,
  'backup.startEmpty': 'Used at the first start',
  bootstrap: 'Used at a start when no member has data',
  'standby.from': 'Members restart',
  'standby.promote': 'The members are promoted',
  'standby.discardSuccessor': 'Used by a forced promotion',
  'standby.stepDownFor': 'The archiver restarts, and the cluster steps down',
  clients: 'The user, role, limits and files of the client are updated',
};

/** The keys in those sections that describe Kubernetes objects. */
const OF_KUBERNETES = [
  /\.(credentialsSecret|destination\.volume|encryption\.secret)\b/,
  /^clients\.[^.]+\.(namespace|commonName|podLabels|secret\.(name|mountPath))\b/,
];

/** Undefined for a key that applies only to Kubernetes. */
export function localEffectOf(key: string): string | undefined {
  if (OF_KUBERNETES.some((pattern) => pattern.test(key))) return undefined;
  return Object.entries(LOCAL_KEYS).find(([own]) => `${key}.`.startsWith(`${own}.`))?.[1];
}
