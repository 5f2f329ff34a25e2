// Opens the destination and the keys that standby.from names.
import { openDestination } from '../backup/destinations/open-destination.ts';
import { readKeyFile } from '../backup/encryption.ts';
import { ownerOfText } from '../backup/owner.ts';
import type { BackupLocation } from '../recovery/bootstrap-from/source.ts';
import type { StandbySource } from './follower.ts';

/** '' means not set. */
export interface SourceSettings extends BackupLocation {
  readonly cluster: string;
  readonly timeline: string;
}

/**
 * Sends no request.
 * @throws BackupError Destination if the URL is invalid
 */
export async function openSource({
  url,
  keyFile,
  cluster,
  timeline,
}: SourceSettings): Promise<StandbySource> {
  return {
    destination: await openDestination(url),
    key: () => (keyFile === '' ? Promise.resolve(undefined) : readKeyFile(keyFile)),
    owner: cluster === '' ? undefined : ownerOfText(cluster),
    timeline: timeline || undefined,
  };
}
