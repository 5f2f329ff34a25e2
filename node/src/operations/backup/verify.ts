// `binnacle backup verify`: restores a backup into a temporary member and compares its content with
// the source's.
import { formatId, messageOf } from '../../foundation/base/index.ts';
import { isEtcdError } from '../../foundation/client/index.ts';
import { openClient, type ClusterAccess } from '../cluster-access/index.ts';
import { updateManifest } from './manifest-store.ts';
import type { Destination } from './destinations/destination.ts';
import type { SealingKey } from './encryption.ts';
import { BackupError, isBackupError } from './errors.ts';
import { isHashConclusive, type ContentMark, type Manifest, type Verified } from './manifest.ts';
import { readBack, readSnapshot } from './read-backup.ts';
import type { Receipt } from './receipt.ts';
import { contentMark, stalledLast, surveyMembers, withProgress } from './source.ts';
import { withTemporaryMember, type TemporaryMember } from './temporary-member.ts';

export interface VerifyOptions {
  readonly key?: SealingKey | undefined;
  /**
   * The source cluster, if it is still reachable. Writes made during the snapshot are then compared
   * too.
   */
  readonly source?: ClusterAccess | undefined;
  /** From `save`, if this process has saved the backup. */
  readonly receipt?: Receipt;
  /** Aborted when this process is told to stop. The same signal may stop the temporary member. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * Marks the backup as verified and returns the updated manifest.
 * @throws BackupError Damaged if the backup is bad, after marking it as failed; other codes if
 * verification could not run
 */
export async function verify(
  destination: Destination,
  manifest: Manifest,
  options: VerifyOptions = {},
): Promise<Manifest> {
  try {
    const verified = await examine(destination, manifest, options);
    return await updateManifest(destination, { ...manifest, verified, failed: null });
  } catch (error) {
    const isBad = isBackupError(error, 'Damaged') || isBackupError(error, 'NotFound');
    if (!isBad) throw error;
    if (options.signal?.aborted === true) {
      throw new BackupError('Member', 'the verification was interrupted', { cause: error });
    }
    const failed = { at: new Date().toISOString(), reason: messageOf(error) };
    const unmarked = await updateManifest(destination, {
      ...manifest,
      verified: null,
      failed,
    }).then(
      () => '',
      (reason: unknown) =>
        `. It could not be marked as failed, so a restore may still select it: ${messageOf(reason)}`,
    );
    const message = `${manifest.name} failed verification: ${messageOf(error)}${unmarked}`;
    throw new BackupError('Damaged', message, { cause: error });
  }
}

/**
 * Verifies a backup without writing to the destination.
 * @throws BackupError Damaged or NotFound if the backup is bad
 */
export async function examine(
  destination: Destination,
  manifest: Manifest,
  { key, source, receipt }: VerifyOptions,
): Promise<Verified> {
  const startedMs = performance.now();
  const snapshot = receipt?.has(manifest.data.object)
    ? readBack(destination, manifest, key, receipt)
    : readSnapshot(destination, manifest, key);
  const { held, comparedWithSource } = await withTemporaryMember(snapshot, async (member) => {
    const held = await compare(member, manifest);
    const compared = source !== undefined && (await compareWithSource(source, manifest, held));
    await assertWritable(member);
    return { held, comparedWithSource: compared };
  });
  const tookMs = Math.round(performance.now() - startedMs);
  return { ...held, at: new Date().toISOString(), tookMs, comparedWithSource };
}

/**
 * Compares the restored data with the manifest, and returns its fingerprint at its newest revision.
 */
async function compare(
  { client, endpoint }: TemporaryMember,
  { content, newestRevision }: Manifest,
): Promise<ContentMark> {
  const held = await contentMark(client, endpoint);
  if (held.revision < content.revision || held.compactRevision > content.revision) {
    throw new BackupError('Damaged', `it does not contain revision ${content.revision}`);
  }
  let same =
    held.revision === content.revision
      ? held
      : await contentMark(client, endpoint, content.revision);
  // A hash that was kept from a compaction covers other records, so it cannot be compared.
  if (same.compactRevision !== held.compactRevision)
    same = { ...same, compactRevision: held.compactRevision, hash: content.hash };
  for (const field of ['compactRevision', 'hash', 'keys'] as const) {
    if (same[field] === content[field]) continue;
    // A compaction up to revision 1 removes nothing, so the copy does not notice it.
    if (field === 'compactRevision' && Math.max(same[field], content[field]) <= 1) continue;
    if (field === 'hash' && !isHashConclusive(content)) continue;
    throw new BackupError(
      'Damaged',
      `at revision ${content.revision} ${LABELS[field]} ${same[field]}, but the source had ${content[field]}`,
    );
  }
  if (held.revision > newestRevision) {
    throw new BackupError(
      'Damaged',
      `it contains revision ${held.revision}, but the source had only reached ${newestRevision}`,
    );
  }
  return held;
}

const LABELS = {
  compactRevision: 'the compacted revision is',
  hash: 'the hash is',
  keys: 'the number of keys is',
} as const;

/**
 * Returns false if no comparison is possible because the source is unreachable or has been
 * compacted since.
 */
async function compareWithSource(
  source: ClusterAccess,
  manifest: Manifest,
  held: ContentMark,
): Promise<boolean> {
  using client = openClient(source);
  try {
    const members = await withProgress(await surveyMembers(client), source);
    const member = members
      .sort(stalledLast)
      .find(({ status }) => formatId(status.header.clusterId) === manifest.cluster.id);
    if (member === undefined) return false;
    // This member's hash of this revision is in the manifest, and has just been compared.
    const isKnown =
      formatId(member.id) === manifest.member.id && held.revision === manifest.content.revision;
    if (isKnown && held.hash === manifest.content.hash) return true;
    const revision = held.revision === held.compactRevision ? 0 : held.revision;
    const there = await contentMark(client, member.endpoint, revision);
    if (there.revision !== held.revision || there.compactRevision !== held.compactRevision)
      return false;
    if (there.hash === held.hash && there.keys === held.keys) return true;
    if (there.keys === held.keys && !isHashConclusive(there)) return false;
  } catch {
    return false;
  }
  throw new BackupError(
    'Damaged',
    `it differs from the source cluster at revision ${held.revision}`,
  );
}

/**
 * A restored member must also accept writes, unless it inherited an active alarm from the source.
 */
async function assertWritable({ client }: TemporaryMember): Promise<void> {
  try {
    await client.put('binnacle/verify', 'ok');
  } catch (error) {
    if (isEtcdError(error, 'NoSpace') || isEtcdError(error, 'Corrupt')) return;
    // This process may have less memory than the members, which is not the backup's fault.
    if (messageOf(error).includes('low on memory')) return;
    throw new BackupError('Damaged', `the restored member rejects writes: ${messageOf(error)}`);
  }
}
