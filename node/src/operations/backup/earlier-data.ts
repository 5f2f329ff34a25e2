// A new cluster must not start empty where one of its name was backed up: clients would take the
// empty store for the truth.
import { loadArchive } from './archive/catalog.ts';
import type { Destination } from './destinations/destination.ts';
import { openDestination } from './destinations/open-destination.ts';
import { NoDestinationError } from './errors.ts';
import { heldBy } from './manifest.ts';
import { ownedBy, ownerText, type Owner } from './owner.ts';

/**
 * Describes the data that the destination has under the cluster's name, if there is any. It writes
 * nothing, and needs no key.
 * @throws BackupError Destination if that is unknown
 */
export async function earlierDataAt(url: string, owner: Owner): Promise<string | undefined> {
  const destination = await openDestination(url);
  return earlierData(destination, owner).finally(() => destination.close());
}

/** @throws as `earlierDataAt` */
export async function earlierData(
  destination: Destination,
  owner: Owner,
): Promise<string | undefined> {
  const catalog = await loadArchive(destination, { budget: 0 }).catch((error: unknown) => {
    if (!(error instanceof NoDestinationError)) throw error;
  });
  if (catalog === undefined) return undefined;
  const has = `${destination.label} has`;
  // The first write has revision 2.
  const backup = ownedBy(catalog.backups, owner).find((one) => heldBy(one).revision > 1);
  if (backup !== undefined) return `${has} backup ${backup.name} of ${ownerText(owner)}`;
  const timeline = ownedBy(catalog.timelines, owner).findLast(({ end }) => end.revision > 1);
  if (timeline !== undefined) return `${has} timeline ${timeline.id} of ${ownerText(owner)}`;
  const [unreadable] = catalog.unreadable;
  return (
    unreadable && `${has} ${unreadable.object}, which cannot be read and may be this cluster's`
  );
}
