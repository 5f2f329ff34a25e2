// The next steps that `binnacle util snapshot restore` prints.
import { shellWord } from '../../../foundation/base/index.ts';
import { commandLineFor } from '../../../foundation/platform/called-as.ts';
import type {
  RestoreOptions,
  RestoredSnapshot,
} from '../../../operations/recovery/offline/restore-snapshot.ts';

const DEFAULT_PEER_URL = 'http://localhost:2380';

export function restoredText(
  { bumpRevision }: RestoreOptions,
  { revision, hasUncheckedUsers }: RestoredSnapshot,
): string {
  const raised = `The revision was raised to ${revision}, so watches restart. Leases cannot be renewed, and expire.\n`;
  const users =
    'Users and passwords are those of the snapshot. Revoke again what was revoked since.\n';
  return (bumpRevision > 0 ? raised : '') + (hasUncheckedUsers ? users : '');
}

export function nextText(options: RestoreOptions, member = commandLineFor()): string {
  const { name, dataDir, walDir, initialCluster, advertisePeerUrls } = options;
  const peerUrls = advertisePeerUrls.join(',');
  const others = new Set(initialCluster.split(',').map((pair) => pair.split('=')[0]?.trim() ?? ''));
  others.delete(name);
  const flags = [
    ['name', name],
    ['data-dir', dataDir],
    ...(walDir === '' ? [] : [['wal-dir', walDir]]),
    ...(peerUrls === DEFAULT_PEER_URL
      ? []
      : [
          ['listen-peer-urls', peerUrls],
          ['initial-advertise-peer-urls', peerUrls],
          ['initial-cluster', initialCluster],
        ]),
  ];
  const line = flags.map(([flag = '', value = '']) => `--${flag} ${shellWord(value)}`).join(' ');
  return [
    `Restored into ${dataDir}. Start the member with its usual client flags and:`,
    `  ${member} ${line}`,
    ...(others.size === 0
      ? []
      : [
          `First restore the same file for ${[...others].join(', ')}, each with its own --name,`,
          '--initial-advertise-peer-urls and --data-dir, and the same --initial-cluster and token.',
        ]),
    '',
  ].join('\n');
}
