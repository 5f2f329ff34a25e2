// The settings of the secondary backup destination, with those that it inherits.
import type { ClusterConfig } from './shape.ts';

type Backup = ClusterConfig['backup'];

export const hasSecondary = ({ enabled, secondary }: Backup): boolean =>
  enabled && secondary.destination.kind !== 'none';

/**
 * The key is inherited, so a secondary backup is encrypted whenever the first destination's are.
 */
export function secondaryOf({ secondary, encryption, compression }: Backup) {
  const hasOwnKey = secondary.encryption.secret !== '' || secondary.encryption.keyFile !== '';
  return {
    ...secondary,
    encryption: hasOwnKey ? secondary.encryption : encryption,
    compression: secondary.compression === 'inherit' ? compression : secondary.compression,
  };
}

export function secondaryWarnings(backup: Backup): string[] {
  if (!hasSecondary(backup) || backup.secondary.destination.kind !== 'directory') return [];
  return [
    'backup.secondary.destination.kind: directory needs extraVolumes, which every pod mounts, so the members cannot start while that volume is unavailable; use kind: volume with volume.existingClaim',
  ];
}
