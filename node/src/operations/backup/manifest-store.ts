// Reads, updates and deletes stored manifests. Where a manifest cannot be replaced, each update is
// a numbered amendment next to it.
import { messageOf } from '../../foundation/base/index.ts';
import type { Destination } from './destinations/destination.ts';
import { BackupError, isBackupError, unlessImmutable } from './errors.ts';
import {
  amendmentObject,
  manifestObject,
  manifestText,
  objectsOf,
  parseManifest,
  type Manifest,
} from './manifest.ts';

/** A number is taken if another process has amended the manifest, or if a response was lost. */
const MAX_TAKEN_NUMBERS = 20;

/**
 * Returns the manifest, the reason it is unusable, or undefined if it has been deleted since the
 * listing. An amendment cannot change how the data is read, so nobody can make a locked backup
 * unrestorable by adding one.
 */
export async function loadManifest(
  destination: Pick<Destination, 'get'>,
  { name, amendments = [] }: Pick<Manifest, 'name' | 'amendments'>,
): Promise<Manifest | string | undefined> {
  const original = await read(destination, manifestObject(name));
  if (typeof original !== 'object' || amendments.length === 0) return original;
  for (const number of amendments.toReversed()) {
    const amended = await read(destination, amendmentObject(name, number));
    if (typeof amended !== 'object') continue;
    const { failed, archive } = amended;
    // A later amendment that is unreadable may have recorded a failure.
    const verified = number === amendments.at(-1) ? amended.verified : null;
    return { ...original, verified, failed, ...(archive && { archive }), amendments };
  }
  return { ...original, verified: null, amendments };
}

async function read(destination: Pick<Destination, 'get'>, object: string) {
  try {
    return parseManifest(Buffer.from(await destination.get(object)).toString('utf8'), object);
  } catch (error) {
    if (isBackupError(error, 'NotFound')) return undefined;
    if (isBackupError(error, 'Damaged')) return messageOf(error);
    throw error;
  }
}

/**
 * Replaces the manifest where it can, so that only immutable destinations collect amendments.
 * @throws BackupError Destination
 */
export async function updateManifest<T extends Manifest>(
  destination: Destination,
  manifest: T,
): Promise<T> {
  const { name } = manifest;
  const put = (object: string) =>
    unlessImmutable(destination.put(object, Buffer.from(manifestText(manifest))));
  const amendments = [...(manifest.amendments ?? [])];
  if (amendments.length === 0 && (await put(manifestObject(name)))) return manifest;
  for (let attempt = 0; attempt < MAX_TAKEN_NUMBERS; attempt++) {
    const number = (amendments.at(-1) ?? 0) + 1;
    amendments.push(number);
    if (await put(amendmentObject(name, number))) return { ...manifest, amendments };
  }
  throw new BackupError(
    'Destination',
    `cannot update the manifest of ${name}: ${destination.label} rejects new objects as immutable. Check its retention policy`,
  );
}

/**
 * Returns false, and leaves the backup intact, while its manifest is locked.
 * @throws BackupError Destination
 */
export async function removeBackup(destination: Destination, backup: Manifest): Promise<boolean> {
  for (const [i, object] of objectsOf(backup).entries())
    if (!(await unlessImmutable(destination.remove(object))) && i === 0) return false;
  return true;
}
