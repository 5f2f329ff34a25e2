// A bootstrap marker records that bootstrap.from was applied. Every backup rewrites the markers, so
// that a lifecycle rule cannot expire one while the cluster still has a backup.
import { createHash } from 'node:crypto';
import { objectsBetween, type Destination } from './destinations/destination.ts';
import { isBackupError, unlessImmutable } from './errors.ts';

const MARKER = /^(bootstrap-[0-9a-f]{16}\.json)(\.\d{8}T\d{6}Z-[0-9a-f]{6})?$/;

export function bootstrapMarker(identity: readonly string[]): string {
  const hash = createHash('sha256').update(JSON.stringify(identity)).digest('hex');
  return `bootstrap-${hash.slice(0, 16)}.json`;
}

/**
 * Each marker's objects, oldest first. Where a marker is immutable, it is renewed as a copy with a
 * backup's name appended.
 */
export async function listMarkers(destination: Destination): Promise<Map<string, string[]>> {
  const markers = new Map<string, string[]>();
  for await (const { name } of objectsBetween(
    destination.openListing(),
    'bootstrap-',
    'bootstrap.',
  )) {
    const marker = MARKER.exec(name)?.[1];
    if (marker !== undefined) markers.getOrInsert(marker, []).push(name);
  }
  return markers;
}

/**
 * A failure must not fail the backup. It is returned, and the manifest then does not vouch for the
 * markers.
 */
export async function renewMarkers(
  destination: Destination,
  backup: string,
): Promise<Error | undefined> {
  try {
    for (const [marker, objects] of await listMarkers(destination)) {
      const content = await destination.get(objects[0]!);
      if (!(await unlessImmutable(destination.put(marker, content))))
        await unlessImmutable(destination.put(`${marker}.${backup}`, content));
      for (const copy of objects.filter((name) => name !== marker))
        if (!(await unlessImmutable(destination.remove(copy)))) break;
    }
    return undefined;
  } catch (error) {
    if (isBackupError(error)) return error;
    throw error;
  }
}
