// The flags that select a state to look at. The kubectl plugin accepts the same ones.
import { boolFlag, intFlag, repeatableFlag, textFlag, type FlagSpec } from './flags.ts';

export const TIMELINE = textFlag(
  'timeline',
  '',
  "Use this timeline of the archive. 'binnacle backup list' shows the timelines.",
);

export const SOURCE_CLUSTER = textFlag(
  'source-cluster',
  '',
  'Use the backups and archive of this cluster, given as NAME or, on Kubernetes, NAMESPACE/NAME.',
);

export const KEY_FILE = repeatableFlag(
  'encryption-key-file',
  'File with 32-byte AES-256-GCM keys: raw, or one per line in hex or base64. May be repeated. The last key encrypts; all decrypt.',
);

export const SELECTION_FLAGS: readonly FlagSpec[] = [
  repeatableFlag('prefix', 'Select only the keys with this prefix. May be repeated.'),
  repeatableFlag(
    'kubernetes-namespace',
    'Select only the keys under which kube-apiserver stores this namespace and its objects. May be repeated.',
  ),
  textFlag('kubernetes-prefix', '/registry', 'The --etcd-prefix of kube-apiserver.'),
];

const SELECTORS: readonly FlagSpec[] = [
  boolFlag('latest', 'Use the latest archived point or, without an archive, the newest backup.'),
  textFlag('name', '', 'Use the backup with this name.'),
  textFlag(
    'time',
    '',
    'Use the state at this time, such as 2026-11-21T07:00:00Z, or this long ago, such as 10m. Without an archive, use the newest backup at or before it.',
  ),
  intFlag(
    'revision',
    '',
    'Use the state at this revision. Without an archive, use the newest backup at or below it.',
  ),
  TIMELINE,
  SOURCE_CLUSTER,
];

export const POINT_NAMES = SELECTORS.map(({ name }) => name);

export const POINT_FLAGS: readonly FlagSpec[] = [
  ...SELECTORS,
  boolFlag('allow-unverified', 'Use an unverified backup without verifying it first.'),
];

/** They select the second state of a comparison. */
export const TO_FLAGS: readonly FlagSpec[] = SELECTORS.map((spec) => ({
  ...spec,
  name: `to-${spec.name}`,
  usage: `Like --${spec.name}, for the second state.`,
}));

export const VALUES = boolFlag(
  'values',
  'Also print how each value differs. Kubernetes objects are shown as YAML, including Secrets.',
);

export const TITLE: FlagSpec = {
  ...textFlag('title', '', 'Set by the kubectl plugin.'),
  isHidden: true,
};
