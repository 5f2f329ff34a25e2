// Whether a cluster's backups are encrypted, and with which keys. A command may add keys. It may
// lack one only if nothing at the destination needs that key, or if it is told to give the key up.
import { z } from 'zod';
import { loadArchive } from '../archive/catalog.ts';
import { keyUsage } from '../archive/coverage.ts';
import type { Timeline } from '../archive/timeline.ts';
import type { Catalog } from '../catalog.ts';
import { keyIdsOf, type SealingKey } from '../encryption.ts';
import { BackupError, DeniedError, isBackupError } from '../errors.ts';
import { isSafetyBackup } from '../manifest.ts';
import { ownedBy } from '../owner.ts';
import type { BackupSettings } from '../settings.ts';
import { readRule, recordRule, type Place, type Recorded, type Rule } from './rules.ts';

/** The IDs of the keys; none if backups are not encrypted. */
export const KEYS: Rule<readonly string[]> = {
  name: 'keys',
  schema: z.array(z.string()),
  stricter: (a, b) => [...new Set([...a, ...b])].sort(),
};

export interface Writer extends Pick<BackupSettings, 'allowsUnencrypted' | 'retiredKeyIds'> {
  readonly key: SealingKey | undefined;
  /**
   * A restore is given the keys of the backup that it reads. Its safety backup therefore needs only
   * one of the recorded keys, and adds none to the policy.
   */
  readonly isSafetyBackup?: boolean;
}

type Contents = Pick<Catalog, 'backups' | 'storedAtMs'> & {
  readonly timelines?: readonly Timeline[];
};

/**
 * Call it before writing data. Records the writer's keys.
 * @throws BackupError Key if the writer would loosen the policy; Destination
 */
export async function requireKeys(place: Place, contents: Contents, writer: Writer): Promise<void> {
  const { key, allowsUnencrypted, retiredKeyIds = [] } = writer;
  const { label } = place.destination;
  const recorded = await readKeys(place, writer);
  const known = KEYS.stricter(recorded?.value ?? [], lastUsedKeys(place, contents, recorded));
  if (key === undefined && known.length > 0 && allowsUnencrypted !== true)
    throw new BackupError(
      'Key',
      `cannot write to ${label} without a key: this cluster's backups there are encrypted (key ${known.join(', ')}). Set backup.encryption or --encryption-key-file. To stop encrypting, set backup.allowUnencrypted or --allow-unencrypted`,
    );
  if (key !== undefined && writer.isSafetyBackup && known.includes(key.id)) return;
  const own = keyIdsOf(key);
  const lacking = known.filter((id) => !own.includes(id) && !retiredKeyIds.includes(id));
  const [needed] = key === undefined ? [] : await stillNeeded(place, lacking);
  if (needed !== undefined)
    throw new BackupError(
      'Key',
      `cannot write to ${label}: backups there need key ${needed}, but the key file has only ${own.join(', ')}. Add the missing key as the first line of the key file. If it is lost, give up those backups with backup.retiredKeys or --retire-key=${needed}`,
    );
  if (key !== undefined && writer.isSafetyBackup) return;
  if (recorded !== undefined && own.length + known.length > 0)
    await recordRule(place, KEYS, recorded, KEYS.stricter(own, []));
}

/** Undefined if the credentials can only write, or if a damaged record does not matter. */
async function readKeys(place: Place, { key, allowsUnencrypted }: Writer) {
  try {
    return await readRule(place, KEYS);
  } catch (error) {
    if (error instanceof DeniedError) return undefined;
    if (!isBackupError(error, 'Damaged') || (key === undefined && !allowsUnencrypted)) throw error;
    place.note?.(`warning: ${error.message}`);
    return undefined;
  }
}

/** Those of data that is newer than the record: version 0.10 writes none, and one can expire. */
function lastUsedKeys(
  { owner }: Place,
  { backups, storedAtMs, timelines = [] }: Contents,
  recorded: Recorded<unknown> | undefined,
): string[] {
  const timeline = recorded?.value === undefined ? ownedBy(timelines, owner).at(-1) : undefined;
  const ofLog = timeline?.all.findLast(({ keyId }) => keyId)?.keyId;
  const last = ownedBy(backups, owner).find((one) => !(one.encryption && isSafetyBackup(one)));
  const recordedMs = recorded?.objects.at(-1)?.modifiedAtMs ?? -Infinity;
  const isLater = last && (storedAtMs?.get(last.data.object) ?? Infinity) > recordedMs;
  return [isLater ? last.encryption?.keyId : undefined, ofLog].flatMap((id) => id ?? []);
}

async function stillNeeded({ destination, owner }: Place, ids: string[]): Promise<string[]> {
  if (ids.length === 0) return [];
  const all = await loadArchive(destination);
  const backups = ownedBy(all.backups, owner);
  const usage = keyUsage({ ...all, backups, timelines: ownedBy(all.timelines, owner) });
  return ids.filter((id) => usage.has(id));
}
