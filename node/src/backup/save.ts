// `binnacle backup save`: streams a member's snapshot to a destination, then writes the manifest.
import { createReadStream } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { formatId, messageOf } from '../base/index.ts';
import type { Client } from '../client/index.ts';
import { openClient, type ClusterAccess } from '../connect/access.ts';
import { BULK_CHANNEL } from '../client/options.ts';
import { DigestedStream } from '../platform/index.ts';
import { renewMarkers } from './bootstrap-markers.ts';
import type { Destination } from './destinations/destination.ts';
import { seal, type SealingKey } from './encryption.ts';
import { BackupError, isBackupError } from './errors.ts';
import {
  dataObject,
  manifestObject,
  manifestText,
  newBackupName,
  type Manifest,
} from './manifest.ts';
import { replacedBackup } from './replaced.ts';
import { pinnedSnapshot, type PinnedSnapshot } from './snapshot-stream.ts';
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
  /** `manual`, `scheduled`, `archive`, `imported` or `before-restore`. */
  readonly reason: string;
  readonly restore?: Manifest['restore'];
  /** Encrypts the data before it leaves this process. */
  readonly key?: SealingKey | undefined;
  readonly note?: (line: string) => void;
  /** Only a member that has applied this Raft index is used as the source. */
  readonly minAppliedIndex?: number;
  /** Only one of these members is used as the source. */
  readonly memberIds?: readonly string[];
  /** Called before the copy starts. */
  readonly reserve?: (databaseBytes: number) => Promise<void>;
}

/** Resolves when the backup is complete and durable at the destination. @throws BackupError */
export async function save(
  access: ClusterAccess,
  destination: Destination,
  options: SaveOptions,
): Promise<Manifest> {
  await destination.prepare();
  const client = openClient(access, { channelOptions: BULK_CHANNEL });
  try {
    return await saveFromAny(client, access, destination, options);
  } finally {
    client.close();
  }
}

/** Tries one member at a time until a copy completes. */
async function saveFromAny(
  client: Client,
  access: ClusterAccess,
  destination: Destination,
  options: SaveOptions,
): Promise<Manifest> {
  const failed = new Set<bigint>();
  for (let attempt = 1; ; attempt++) {
    const members = await withProgress(await membersWith(client, options), access);
    const member = chooseMember(members, failed) ?? chooseMember(members);
    if (member === undefined) throw new BackupError('Source', 'only learners are reachable');
    options.note?.(
      `copying ${member.name} (${member.role}, revision ${member.status.header.revision})`,
    );
    try {
      const replaces = await replacedBackup(client, destination, access);
      if (replaces)
        options.note?.(`warning: this cluster lacks the data of the earlier backup ${replaces}`);
      await options.reserve?.(member.status.dbSize);
      const other = chooseMember(members, new Set([...failed, member.id]));
      // Waiting for the only source is better than failing.
      const givesUp = async () => other?.isStalled === false && isStalled(member.endpoint, access);
      const pin = () => unlessStalled(pinnedSnapshot(client, member), givesUp);
      return await copy(pin, member, access, destination, { ...options, replaces });
    } catch (error) {
      // The destination has already done its own retries.
      if (isBackupError(error) || attempt === MAX_ATTEMPTS) throw asBackupError(error, member);
      failed.add(member.id);
      options.note?.(`copying ${member.name} failed (${messageOf(error)}); retrying`);
    }
  }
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

/** Saves a snapshot file as a backup. It is unverified, so a restore uses it only by name. @throws BackupError */
export async function importSnapshot(
  path: string,
  access: ClusterAccess,
  destination: Destination,
  options: Omit<SaveOptions, 'reason'>,
): Promise<Manifest> {
  await destination.prepare();
  const read = async function* (): AsyncGenerator<Uint8Array> {
    yield* createReadStream(path);
  };
  return withTemporaryMember(read(), async ({ client, endpoint }) => {
    const [member] = await surveyMembers(client);
    const content = await contentMark(client, endpoint);
    const pin = async () => ({
      content,
      newestRevision: content.revision,
      bytes: read(),
      cancel() {},
    });
    return copy(pin, member!, access, destination, { ...options, reason: 'imported' });
  });
}

async function copy(
  pin: () => Promise<PinnedSnapshot>,
  member: SourceMember,
  access: ClusterAccess,
  destination: Destination,
  { key, reason, restore, note, replaces }: SaveOptions & { replaces?: string | undefined },
): Promise<Manifest> {
  const now = new Date();
  const name = newBackupName(now);
  const object = dataObject(name, key !== undefined);
  const pinned = await pin();
  const plain = new DigestedStream(pinned.bytes, () => {
    if (!plain.endsWithOwnDigest) throw new Error('the snapshot does not match its checksum');
  });
  const stored = key === undefined ? plain : new DigestedStream(seal(plain, key, name));
  try {
    await destination.write(object, stored, member.status.dbSize);
  } finally {
    pinned.cancel();
  }
  const failure = await renewMarkers(destination);
  if (failure !== undefined) note?.(`cannot renew the bootstrap markers: ${failure.message}`);
  const manifest: Manifest = {
    format: 1,
    name,
    savedAt: now.toISOString(),
    cluster: {
      name: access.name,
      namespace: access.namespace,
      id: formatId(member.status.header.clusterId),
    },
    member: { id: formatId(member.id), name: member.name, role: member.role },
    reason,
    ...(restore && { restore }),
    ...(replaces && { replaces }),
    content: pinned.content,
    newestRevision: pinned.newestRevision,
    data: { object, bytes: stored.bytes, sha256: stored.sha256 },
    snapshot: { bytes: plain.bytes, sha256: plain.sha256 },
    encryption: key === undefined ? null : { kind: 'AES-256-GCM-chunked', keyId: key.id },
    storageVersion: member.status.storageVersion,
    verified: null,
    failed: null,
    renewedMarkers: failure === undefined,
  };
  await destination.put(manifestObject(name), Buffer.from(manifestText(manifest)));
  return manifest;
}

function asBackupError(error: unknown, { name }: SourceMember): BackupError {
  if (isBackupError(error)) return error;
  return new BackupError('Source', `copying ${name} failed: ${messageOf(error)}`, { cause: error });
}
