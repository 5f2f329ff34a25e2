// Keeps one of a cluster's two destinations from deleting the other's backups. One place can have
// any number of names, so the contents decide: the name of a backup has a random part, and a
// destination that holds the other's last backup is taken for the same place.
//
// Everything that deletes by retention or for space checks this first. The archiver need not,
// because it deletes only base backups and the log, which the second destination never writes.
import { messageOf } from '../../foundation/base/index.ts';
import { CONFIG_MAPS, KubernetesApi, type ObjectName } from '../kubernetes/index.ts';
import { jsonRecordIn } from '../../foundation/platform/json-record.ts';
import { SECONDARY_STATUS_FILE, STATUS_FILE } from '../../foundation/wire/backup-status-files.ts';
import { storedBackupStatus } from '../../foundation/wire/backup-status.ts';
import { listBackupObjects } from './catalog.ts';
import type { Destination } from './destinations/destination.ts';
import { namesSamePlace } from './destinations/place.ts';
import type { BackupSettings, OtherDestination } from './settings.ts';

/**
 * Why nothing may be deleted at the destination, and what to do. Undefined if deleting is safe.
 * @param readEntry returns the status that the other destination's Jobs have recorded
 * @throws BackupError Destination
 */
export async function whyNotDelete(
  destination: Destination,
  { url, other }: Pick<BackupSettings, 'url' | 'other'>,
  readEntry: (configMap: ObjectName, key: string) => Promise<string | undefined> = fromApiServer,
): Promise<string | undefined> {
  if (other === undefined) return undefined;
  const key = other.isSecondary ? SECONDARY_STATUS_FILE : STATUS_FILE;
  const unknown = (why: string): string =>
    `it is unknown whether ${settingOf(other)} is the same place: ${why}`;
  let text: string | undefined;
  try {
    text = await readEntry(other.statusConfigMap, key);
  } catch (error) {
    return unknown(`cannot read ConfigMap ${other.statusConfigMap.name}: ${messageOf(error)}`);
  }
  if (text === undefined) return undefined;
  const status = jsonRecordIn(storedBackupStatus, text);
  const command = `\`kubectl binnacle backup${other.isSecondary ? ' --secondary' : ''}\``;
  if (status === undefined) return unknown(`its status is damaged. Run ${command}`);

  // This destination has replaced the other one, as in a swap, and so has inherited its backups.
  const recordedAt = status.destination ?? other.url;
  if (namesSamePlace(recordedAt, url) && !namesSamePlace(recordedAt, other.url)) return undefined;

  const names = [status.lastBackup, status.lastVerified?.name].flatMap((name) => name ?? []);
  // Older records have the name only of a verified backup.
  if (names.length === 0 && (status.backups ?? 0) > 0)
    return unknown(`its status names no backup. Run ${command}`);
  const objects = await listBackupObjects(destination.openListing());
  const found = names.find((name) => objects.some((object) => object.name.startsWith(name)));
  if (found === undefined) return undefined;
  return `${destination.label} contains ${found}, the last backup of ${settingOf(other)}, so both seem to be the same place. Give one of them another bucket, prefix or claim. If they already differ, run ${command}`;
}

const settingOf = ({ isSecondary }: OtherDestination): string =>
  isSecondary ? 'backup.secondary.destination' : 'backup.destination';

async function fromApiServer(configMap: ObjectName, key: string): Promise<string | undefined> {
  const api = KubernetesApi.forJob();
  return (await api.find(CONFIG_MAPS, configMap).finally(() => api.close()))?.data?.[key];
}
