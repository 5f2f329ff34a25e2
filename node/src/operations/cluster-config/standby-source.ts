// The source that standby.from names, with the settings that it inherits from backup.
import type { ClusterConfig } from './shape.ts';

export const hasStandby = ({ standby }: Pick<ClusterConfig, 'standby'>): boolean =>
  standby.from.destination.kind !== 'none';

/** Mirrors binnacle.standbySource in the chart. */
export function standbySourceOf({ backup, standby }: Pick<ClusterConfig, 'backup' | 'standby'>) {
  const { destination, encryption } = standby.from;
  const hasOwnKey = encryption.secret !== '' || encryption.keyFile !== '';
  const hasBackups = backup.enabled || backup.continuous;
  return {
    destination: destination.kind === 'backup' ? backup.destination : destination,
    encryption: hasOwnKey || !hasBackups ? encryption : backup.encryption,
  };
}
