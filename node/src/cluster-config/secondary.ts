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
