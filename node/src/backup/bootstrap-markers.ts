// A bootstrap marker records that bootstrap.from was applied. Every backup rewrites the markers, so that a lifecycle rule cannot
// expire one while the cluster still has a backup.
import { createHash } from 'node:crypto';
import { objectsBetween, type Destination } from './destinations/destination.ts';
import { isBackupError } from './errors.ts';

const MARKER = /^bootstrap-[0-9a-f]{16}\.json$/;

export function bootstrapMarker(identity: readonly string[]): string {
  const hash = createHash('sha256').update(JSON.stringify(identity)).digest('hex');
  return `bootstrap-${hash.slice(0, 16)}.json`;
}

/** A failure must not fail the backup. It is returned, and the manifest then does not vouch for the markers. */
export async function renewMarkers(destination: Destination): Promise<Error | undefined> {
  try {
    const markers = objectsBetween(destination.openListing(), 'bootstrap-', 'bootstrap.');
    for await (const { name } of markers)
      if (MARKER.test(name)) await destination.put(name, await destination.get(name));
    return undefined;
  } catch (error) {
    if (isBackupError(error)) return error;
    throw error;
  }
}
