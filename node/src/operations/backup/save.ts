// `binnacle backup save`: streams a member's snapshot to a destination, then writes the manifest.
import { setTimeout as sleep } from 'node:timers/promises';
import { formatId, messageOf } from '../../foundation/base/index.ts';
import type { Client } from '../../foundation/client/index.ts';
import { openClient, type ClusterAccess } from '../cluster-access/index.ts';
import { DigestedStream } from '../../foundation/platform/index.ts';
import { renewMarkers } from './bootstrap-markers.ts';
import { loadCatalogIfAllowed, type Catalog } from './catalog.ts';
import { compress } from './compression.ts';
import { isStored, type Destination } from './destinations/destination.ts';
import { seal, type SealingKey } from './encryption.ts';
import { BackupError, ImmutableError, isBackupError, unlessImmutable } from './errors.ts';
import { identify, type Identified } from './identify.ts';
import {
  dataObject,
  isSafetyBackup,
  manifestObject,
  manifestText,
  newBackupName,
  type Manifest,
} from './manifest.ts';
import { requireKeys } from './policy/keys.ts';
import { hasOnlyDefaults } from './policy/retention.ts';
import { readSnapshot, type StoredSnapshot } from './read-backup.ts';
import type { Receipt } from './receipt.ts';
import { DEFAULT_SETTINGS, type BackupSettings } from './settings.ts';
import { pinnedSnapshot } from './snapshot-stream.ts';
import {
  chooseMember,
  contentMark,
  surveyMembers,
  withProgress,
  type SourceMember,
} from './source.ts';
import { isStalled, unlessStalled } from './stalled-source.ts';
import { withTemporaryMember } from './temporary-member.ts';

/** If a member fails during the copy, another one is tried. */
const MAX_ATTEMPTS = 3;
/** Time for a lagging member to catch up, or for another member to become available. */
const LAG_TIMEOUT_MS = 30_000;
const LAG_PAUSE_MS = 50;

export interface SaveOptions {
  readonly reason: Manifest['reason'];
  readonly restore?: Manifest['restore'];
  /** Links the cluster to all others that have used its name at the destination. */
  readonly accepts?: boolean | undefined;
  readonly marks?: Pick<
    Manifest,
    'isRepair' | 'isManual' | 'prunesWhenFull' | 'hasDefaultRetention' | 'overwritten'
  >;
  /** The default is `DEFAULT_SETTINGS`. */
  readonly settings?: BackupSettings | undefined;
  /** Encrypts the data before it leaves this process. */
  readonly key?: SealingKey | undefined;
  readonly note?: (line: string) => void;
  /** Only a member that has applied this Raft index is used as the source. */
  readonly minAppliedIndex?: number;
  /** Only one of these members is used as the source. */
  readonly memberIds?: readonly string[];
  /** Pass it to `verify` too. */
  readonly receipt?: Receipt;
  /** Called before the copy starts. */
  readonly reserve?: (databaseBytes: number) => Promise<void>;
}

/**
 * Tries one member at a time. Resolves when a copy is complete and durable at the destination.
 * @throws BackupError
 */
export async function save(
  access: ClusterAccess,
  destination: Destination,
  options: SaveOptions,
): Promise<Manifest> {
  await destination.prepare();
  using client = openClient(access);
  const failed = new Set<bigint>();
  for (let attempt = 1; ; attempt++) {
    const members = await withProgress(await membersWith(client, options), access);
    const member = chooseMember(members, failed) ?? chooseMember(members);
    if (member === undefined) throw new BackupError('Source', 'only learners are reachable');
    options.note?.(
      `copying ${member.name} (${member.role}, revision ${member.status.header.revision})`,
    );
    try {
      const catalog = await loadCatalogIfAllowed(destination);
      const cluster = await identify(client, catalog, access, options.accepts);
      const marks = await obeyPolicy(destination, access, catalog, options);
      if (cluster.replaces)
        options.note?.(
          `warning: this cluster lacks the data of the earlier backup ${cluster.replaces}, so the backups of the two clusters are kept apart`,
        );
      await options.reserve?.(member.status.dbSize);
      const other = chooseMember(members, new Set([...failed, member.id]));
      // Waiting for the only source is better than failing.
      const givesUp = async () => other?.isStalled === false && isStalled(member.endpoint, access);
      const how = { ...options, now: new Date(), snapshotBytes: member.status.dbSize };
      const pinned = await unlessStalled(pinnedSnapshot(client, member), givesUp);
      const stored = await upload(pinned.bytes, destination, how).finally(() => pinned.cancel());
      const copied = { ...stored, content: pinned.content, newestRevision: pinned.newestRevision };
      return await publish(copied, member, access, destination, { ...options, marks, cluster });
    } catch (error) {
      // The destination has already done its own retries.
      if (isBackupError(error)) throw error;
      const message = `copying ${member.name} failed: ${messageOf(error)}`;
      if (attempt === MAX_ATTEMPTS) throw new BackupError('Source', message, { cause: error });
      failed.add(member.id);
      options.note?.(`copying ${member.name} failed (${messageOf(error)}); retrying`);
    }
  }
}

/**
 * Returns the marks for the new backup.
 * @throws BackupError Key, Destination
 */
async function obeyPolicy(
  destination: Destination,
  owner: ClusterAccess,
  catalog: Catalog,
  { key, note, marks, ...options }: SaveOptions,
): Promise<NonNullable<SaveOptions['marks']>> {
  const settings = options.settings ?? DEFAULT_SETTINGS;
  const place = { destination, owner, note };
  await requireKeys(place, catalog, { ...settings, key, isSafetyBackup: isSafetyBackup(options) });
  const hasDefaultRetention = await hasOnlyDefaults(place, settings);
  return { ...marks, ...(hasDefaultRetention && { hasDefaultRetention }) };
}

async function membersWith(
  client: Client,
  { minAppliedIndex = 0, memberIds }: SaveOptions,
): Promise<SourceMember[]> {
  const deadlineMs = performance.now() + LAG_TIMEOUT_MS;
  for (;;) {
    const members = await surveyMembers(client);
    const current = members.filter(
      ({ id, appliedIndex }) =>
        appliedIndex >= minAppliedIndex && (memberIds?.includes(formatId(id)) ?? true),
    );
    if (chooseMember(current) !== undefined) return current;
    if (performance.now() > deadlineMs)
      throw new BackupError('Source', 'no reachable member has applied all acknowledged writes');
    await sleep(LAG_PAUSE_MS);
  }
}

/**
 * Saves a snapshot as a backup. It is unverified, so a restore uses it only by name.
 * @throws BackupError
 */
export async function importSnapshot(
  snapshot: AsyncIterable<Uint8Array>,
  access: ClusterAccess,
  destination: Destination,
  options: Omit<SaveOptions, 'reason'>,
): Promise<Manifest> {
  await destination.prepare();
  const catalog = await loadCatalogIfAllowed(destination);
  const reason = 'imported';
  const marks = await obeyPolicy(destination, access, catalog, { ...options, reason });
  const stored = await upload(snapshot, destination, { ...options, now: new Date() });
  const copy = readSnapshot(destination, stored, options.key);
  return withTemporaryMember(copy, async ({ client, endpoint }) => {
    const [member] = await surveyMembers(client);
    const content = await contentMark(client, endpoint);
    if (!(await isStored(destination, stored.data.object)))
      throw new BackupError(
        'NotFound',
        `${stored.data.object} was pruned during the import. Import it again`,
      );
    const found = { ...stored, content, newestRevision: content.revision };
    return publish(found, member!, access, destination, { ...options, marks, reason });
  });
}

interface UploadOptions extends Pick<SaveOptions, 'key' | 'settings' | 'receipt'> {
  readonly now: Date;
  /** An estimate, for progress reporting. */
  readonly snapshotBytes?: number;
}

async function upload(
  snapshot: AsyncIterable<Uint8Array>,
  destination: Destination,
  { key, settings, receipt, now, snapshotBytes }: UploadOptions,
): Promise<StoredSnapshot & Pick<Manifest, 'savedAt'>> {
  const name = newBackupName(now);
  const { compression } = settings ?? DEFAULT_SETTINGS;
  const isCompressed = compression === 'zstd';
  const object = dataObject(name, key !== undefined, isCompressed);
  const plain = new DigestedStream(snapshot, () => {
    if (!plain.endsWithOwnDigest) throw new Error('the snapshot does not match its checksum');
  });
  let encoded: AsyncIterable<Uint8Array> = receipt?.record(name, plain) ?? plain;
  if (isCompressed) encoded = compress(encoded);
  if (key !== undefined) encoded = seal(encoded, key, name);
  const stored = isCompressed || key !== undefined ? new DigestedStream(encoded) : plain;
  const expectedBytes = isCompressed ? undefined : snapshotBytes;
  await destination
    .write(object, receipt?.record(object, stored) ?? stored, expectedBytes)
    .catch(async (error: unknown) => {
      // The name is new, so the object is from a last request whose response was lost.
      const isRepeat = error instanceof ImmutableError && plain.endsWithOwnDigest;
      if (!isRepeat || !(await isStored(destination, object))) throw error;
    });
  return {
    name,
    savedAt: now.toISOString(),
    data: { object, bytes: stored.bytes, sha256: stored.sha256 },
    snapshot: { bytes: plain.bytes, sha256: plain.sha256 },
    ...(isCompressed && { compression }),
    encryption: key === undefined ? null : { kind: 'AES-256-GCM-chunked', keyId: key.id },
  };
}

async function publish(
  copied: StoredSnapshot & Pick<Manifest, 'savedAt' | 'content' | 'newestRevision'>,
  member: SourceMember,
  access: ClusterAccess,
  destination: Destination,
  { reason, restore, marks, note, cluster }: SaveOptions & { cluster?: Identified },
): Promise<Manifest> {
  const failure = await renewMarkers(destination, copied.name);
  if (failure !== undefined) note?.(`cannot renew the bootstrap markers: ${failure.message}`);
  const manifest: Manifest = {
    format: copied.compression === undefined ? 1 : 2,
    ...copied,
    cluster: {
      name: access.name,
      namespace: access.namespace,
      id: formatId(member.status.header.clusterId),
    },
    member: { id: formatId(member.id), name: member.name, role: member.role },
    appliedIndex: member.appliedIndex,
    reason,
    ...marks,
    ...(restore && { restore }),
    ...(cluster && lineageFields(cluster)),
    storageVersion: member.status.storageVersion,
    verified: null,
    failed: null,
    renewedMarkers: failure === undefined,
  };
  await unlessImmutable(
    destination.put(manifestObject(manifest.name), Buffer.from(manifestText(manifest))),
  );
  return manifest;
}

function lineageFields({ identity, replaces, isAuthEnabled }: Identified) {
  const { clusterId: _, ...lineage } = identity;
  return { lineage, ...(replaces && { replaces }), isAuthEnabled };
}
