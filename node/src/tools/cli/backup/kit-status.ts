// Decides whether a command in a pod of the kit reports to the ConfigMap NAME-backup-status. Alerts
// and `doctor` take that as the state of this cluster's backups at the configured destination.
import {
  kubernetesStatus,
  namesSamePlace,
  type StatusSink,
} from '../../../operations/backup/index.ts';
import { kitDestination } from '../../../operations/backup/destinations/urls.ts';
import type { SelectedKit } from '../../../operations/cluster-config/index.ts';
import type { Flags } from '../../terminal/flags.ts';

/** Undefined if the command writes to another destination, or backs up another cluster. */
export function kitStatus(
  url: string,
  flags: Flags,
  kit: SelectedKit,
  note: (line: string) => void,
): StatusSink | undefined {
  const isOwnCluster = ['', kit.name].includes(flags.text('cluster-name'));
  // Without a configured destination, there is no failure to hide.
  if (isOwnCluster && (kit.backup === null || namesSamePlace(url, kitDestination(kit.backup))))
    return kubernetesStatus(kit, note);
  note(
    `ConfigMap ${kit.name}-backup-status is not updated, because it describes only this cluster's backups at the configured destination`,
  );
  return undefined;
}
