// The safety backup of a restore that replaces or deletes keys. It is an ordinary backup, whose
// manifest also lists the keys that the restore writes, so that an undo changes only those. Writes
// need not be held: a key that changes after the plan is not overwritten.
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { zstdCompressSync, zstdDecompressSync } from 'node:zlib';
import { z } from 'zod';
import type { Catalog } from '../../backup/catalog.ts';
import { decryptionKey, open, seal, type SealingKey } from '../../backup/encryption.ts';
import { BackupError } from '../../backup/errors.ts';
import { identifyCluster, save, surveyMembers } from '../../backup/index.ts';
import { instanceOf, type Manifest } from '../../backup/manifest.ts';
import { isOwnedBy } from '../../backup/owner.ts';
import { readSnapshot } from '../../backup/read-backup.ts';
import { messageOf } from '../../../foundation/base/index.ts';
import type { Client } from '../../../foundation/client/index.ts';
import type { ClusterAccess } from '../../cluster-access/index.ts';
import { parseJsonRecord } from '../../../foundation/platform/json-record.ts';
import type { SafetySpace } from '../in-place/safety-backup.ts';
import type { PrefixTarget, Restore } from '../request.ts';
import type { KeyDifference } from './difference.ts';

/** Version 0.10 would take a `before-restore` backup for that of a whole cluster. */
const REASON = 'before-overwrite';
const SEALED_AS = 'overwritten keys';

const names = z.array(z.string()).readonly();
const overwritten = z.object({
  selection: z.object({ prefixes: names, namespaces: names, kubernetesPrefix: z.string() }),
  /** latin1 */
  keys: names,
});

type Overwritten = z.output<typeof overwritten>;

/**
 * Returns the name of a backup that has the current value of every key in `writes`.
 * @throws BackupError
 */
export async function saveOverwritten(
  restore: Restore,
  target: PrefixTarget,
  { client, space }: { client: Client; space: SafetySpace },
  writes: readonly KeyDifference[],
): Promise<string> {
  const { destination, key } = restore.source;
  const { access, selection, settings, undoneKeys } = target;
  const note = (line: string): void => restore.operator.note(line);
  try {
    const earlier = undoneKeys ? undefined : await interrupted(restore, access, writes);
    const list = { selection, keys: writes.map((one) => one.key) };
    // An undo records no keys, so that repeating an interrupted one does not revert it.
    const marks = { ...space.marks, ...(!undoneKeys && { overwritten: await encode(list, key) }) };
    const saveNow = async (): Promise<Manifest> => {
      await destination.prepare();
      await space.reserve();
      const members = await surveyMembers(client);
      const minAppliedIndex = Math.max(...members.map(({ appliedIndex }) => appliedIndex));
      const options = { reason: REASON, marks, key, settings, note, minAppliedIndex };
      return space.explaining(save(access, destination, options));
    };
    const backup = earlier ?? (await saveNow());
    if (!hasValuesOf(backup, writes)) throw new Error(`${backup.name} lacks the latest writes`);
    // This checks the SHA-256. The temporary directory has no space for a second database.
    for await (const _ of readSnapshot(destination, backup, key));
    return backup.name;
  } catch (error) {
    throw new BackupError(
      'Refused',
      `nothing was restored, because the current values could not be saved: ${messageOf(error)}. A safety backup needs the root role and a writable destination. To discard the values, add --no-safety-backup`,
      { cause: error },
    );
  }
}

const hasValuesOf = ({ content }: Manifest, writes: readonly KeyDifference[]): boolean =>
  writes.every(({ modRevision }) => modRevision <= content.revision);

/** The safety backup of a restore that this one completes, so that one undo reverts both. */
async function interrupted(
  { source, catalog }: Restore,
  access: ClusterAccess,
  writes: readonly KeyDifference[],
): Promise<Manifest | undefined> {
  const last = await lastOverwrite(catalog, access);
  if (last === undefined || last.failed !== null || catalog.incomplete.has(last.name))
    return undefined;
  const list = await overwrittenKeys(last, source.key).catch(() => undefined);
  const keys = new Set(list?.keys);
  return hasValuesOf(last, writes) && writes.every(({ key }) => keys.has(key)) ? last : undefined;
}

/**
 * The newest such safety backup of the running cluster. A restore of the whole cluster begins
 * another instance, so it is never older than that.
 */
export async function lastOverwrite(
  catalog: Catalog,
  access: ClusterAccess,
): Promise<Manifest | undefined> {
  const saved = catalog.backups.filter((one) => one.overwritten && isOwnedBy(one, access));
  if (saved.length === 0) return undefined;
  const { identity } = await identifyCluster(access, catalog);
  return saved.find((one) => instanceOf(one) === identity.instance);
}

/** The names of keys are as secret as the backup. */
async function encode(list: Overwritten, key: SealingKey | undefined): Promise<string> {
  const plain = zstdCompressSync(JSON.stringify(list));
  const stored = key ? await buffer(seal(Readable.from([plain]), key, SEALED_AS)) : plain;
  return stored.toString('base64');
}

/** @throws BackupError Key, Damaged */
export async function overwrittenKeys(
  backup: Manifest,
  key: SealingKey | undefined,
): Promise<Overwritten> {
  const { name, encryption } = backup;
  const used = encryption && decryptionKey(key, encryption.keyId, name);
  try {
    const stored = Buffer.from(backup.overwritten ?? '', 'base64');
    const plain = used ? await buffer(open(Readable.from([stored]), used, SEALED_AS)) : stored;
    return parseJsonRecord(overwritten, zstdDecompressSync(plain).toString());
  } catch (error) {
    throw new BackupError(
      'Damaged',
      `cannot undo: the list of keys in the manifest of ${name} is damaged (${messageOf(error)}). Restore them with --name=${name} and --prefix`,
    );
  }
}
