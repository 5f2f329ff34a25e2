// A backup consists of two objects: the data, and a small manifest that is written last. Data
// without a manifest is ignored.
import { randomBytes } from 'node:crypto';
import { z } from 'zod';
import { messageOf } from '../../foundation/base/index.ts';
import { parseJsonRecord } from '../../foundation/platform/json-record.ts';
import type { BaseLink } from './archive/base-link.ts';
import { BackupError } from './errors.ts';
import type { Owner } from './owner.ts';

const SUFFIX = '.json';
/**
 * etcd's snapshot format (the database followed by its SHA-256), which `etcdutl snapshot status`
 * can read directly.
 */
const PLAIN_SUFFIX = '.snapshot';
/** Older versions do not know this suffix, so they never take the object for an orphan. */
const COMPRESSED_SUFFIX = '.snapshot.zst';
const SEALED = '.sealed';
const DATA_SUFFIXES = [PLAIN_SUFFIX, COMPRESSED_SUFFIX].flatMap((one) => [one, one + SEALED]);
const NAME = /^\d{8}T\d{6}Z-[0-9a-f]{6}$/;
const AMENDMENT = /^(.+)\.json\.([1-9]\d{0,14})$/;

/**
 * A fingerprint of the store at one revision. HashKV also covers the history since the last
 * compaction.
 */
export interface ContentMark {
  readonly revision: number;
  readonly compactRevision: number;
  /** HashKV: CRC-32C over keys and history up to `revision`. */
  readonly hash: number;
  /** Number of keys at `revision`. */
  readonly keys: number;
}

/**
 * Whether another hash for the same revisions proves that the data differs. While no key exists,
 * etcd's hash also depends on how far its last compaction has progressed.
 */
export const isHashConclusive = ({ keys, compactRevision }: ContentMark): boolean =>
  keys > 0 || compactRevision <= 0;

export interface Verified extends ContentMark {
  /** ISO 8601. */
  readonly at: string;
  readonly tookMs: number;
  /** True if the copy's newest revision was also compared with the source cluster's hash. */
  readonly comparedWithSource: boolean;
}

export interface RestoreLink {
  /** The ID that the cluster has once the restore is committed. */
  readonly clusterId: string;
  /** It restores an earlier safety backup. */
  readonly isUndo: boolean;
}

/** Which cluster a backup is of, where several have used one name. See lineage.ts. */
export interface Lineage {
  /** The cluster ID, with a suffix if another cluster at the destination has the same one. */
  readonly instance: string;
  /** The ID of its installation, as a standby knows it. Absent in older records. */
  readonly installation?: string | undefined;
  /** The other instances that a restore or `backup accept` links to this one. */
  readonly follows: readonly string[];
  /** The members that had this data before it was restored. */
  readonly formerMembers?: readonly string[];
  /** The ID of the cluster whose standby this one was. */
  readonly promotedFrom?: string;
  /** When the instance was first backed up, in ISO 8601. The first backup does not have it. */
  readonly since?: string;
}

export interface Manifest {
  /** 2 if the backup is compressed. */
  readonly format: 1 | 2;
  /** The start time in UTC and a random suffix, for example `20261121T071825Z-7f3a01`. */
  readonly name: string;
  readonly savedAt: string;
  /** An in-place restore changes the ID. */
  readonly cluster: Owner & { readonly id: string };
  readonly member: { readonly id: string; readonly name: string; readonly role: string };
  /** `scheduled`, `manual`, `archive`, `imported`, `before-restore` or `before-overwrite`. */
  readonly reason: string;
  /** In a safety backup: the restore that it precedes. Absent in older records. */
  readonly restore?: RestoreLink | undefined;
  /** In a safety backup: the keys that a restore then wrote. See recovery/prefix/safety.ts. */
  readonly overwritten?: string;
  /** The last backup of an earlier cluster with this name, whose data this cluster lacks. */
  readonly replaces?: string | undefined;
  /** This and `isAuthEnabled` are absent in older records. */
  readonly lineage?: Lineage;
  readonly isAuthEnabled?: boolean | undefined;
  /** The member's state just before the snapshot. The snapshot contains at least this. */
  readonly content: ContentMark;
  /** Upper bound of the snapshot's revision: the member's revision when the first bytes arrived. */
  readonly newestRevision: number;
  /** The snapshot contains at least this Raft entry. Absent in older records. */
  readonly appliedIndex?: number;
  /** The object as stored at the destination. */
  readonly data: { readonly object: string; readonly bytes: number; readonly sha256: string };
  /** The snapshot before compression and encryption. */
  readonly snapshot: { readonly bytes: number; readonly sha256: string };
  /** Applied before encryption. */
  readonly compression?: 'zstd';
  /** `keyId` identifies the key without revealing it. */
  readonly encryption: null | { readonly kind: 'AES-256-GCM-chunked'; readonly keyId: string };
  readonly storageVersion: string;
  readonly verified: Verified | null;
  /**
   * Why verification failed. A failed backup is kept for inspection but never selected
   * automatically.
   */
  readonly failed: null | { readonly at: string; readonly reason: string };
  /**
   * The bootstrap markers at the destination are no older than this backup's data. Absent in
   * older records.
   */
  readonly renewedMarkers?: boolean | undefined;
  /** Set if it is a base backup of an archive's timeline. */
  readonly archive?: BaseLink;
  /** A base backup that was taken because the archive had stopped being restorable. */
  readonly isRepair?: boolean;
  /** The scheduled job was started by hand. It is listed as `manual`. */
  readonly isManual?: boolean;
  /** It was saved to a volume from which backups are deleted early when space runs out. */
  readonly prunesWhenFull?: boolean;
  /** Neither its command nor the destination had a retention, so the default one may delete it. */
  readonly hasDefaultRetention?: boolean;
  /**
   * The numbers of its amendments, in ascending order. They come from the listing, and are not
   * stored.
   */
  readonly amendments?: readonly number[] | undefined;
}

/**
 * What a restore of the backup yields. Writes continue while a snapshot starts, so until it is
 * verified, only the state just before it is known.
 */
export const heldBy = ({ verified, content }: Manifest): ContentMark => ({
  ...content,
  ...verified,
});

export const isSafetyBackup = ({ reason }: Pick<Manifest, 'reason'>): boolean =>
  reason.startsWith('before-');

export const instanceOf = ({ lineage, cluster }: Manifest): string =>
  lineage?.instance ?? cluster.id;

export function newBackupName(now: Date): string {
  const time = now.toISOString().replace(/[-:]|\.\d+/g, '');
  return `${time}-${randomBytes(3).toString('hex')}`;
}

/** Rounded down to a second. NaN if `name` does not start with a backup's name. */
export function startedAtMs(name: string): number {
  const time = /^(\d{4})(\d\d)(\d\dT\d\d)(\d\d)(\d\dZ)/.exec(name);
  return time ? Date.parse(`${time[1]}-${time[2]}-${time[3]}:${time[4]}:${time[5]}`) : NaN;
}

/** A name has only whole seconds, and its suffix is random. */
export function compareStarts(a: Manifest, b: Manifest): number {
  return (
    startedAtMs(a.name) - startedAtMs(b.name) ||
    Date.parse(a.savedAt) - Date.parse(b.savedAt) ||
    Number(a.name > b.name) - Number(a.name < b.name)
  );
}

export function manifestObject(name: string): string {
  return `${name}${SUFFIX}`;
}

export const amendmentObject = (name: string, number: number): string =>
  `${manifestObject(name)}.${number}`;

/** In the order of deletion: an interruption then leaves only orphans, which are ignored. */
export function objectsOf({ name, data, amendments = [] }: Manifest): string[] {
  return [
    manifestObject(name),
    data.object,
    ...amendments.map((one) => amendmentObject(name, one)),
  ];
}

export function dataObject(name: string, sealed: boolean, compressed = false): string {
  return `${name}${compressed ? COMPRESSED_SUFFIX : PLAIN_SUFFIX}${sealed ? SEALED : ''}`;
}

/** Returns the backup that an object belongs to, or undefined for an unrelated object. */
export function backupOf(
  object: string,
): { name: string; isManifest: boolean; amendment?: number } | undefined {
  const [, amended = '', number] = AMENDMENT.exec(object) ?? [];
  if (NAME.test(amended)) return { name: amended, isManifest: false, amendment: Number(number) };
  for (const suffix of [...DATA_SUFFIXES, SUFFIX]) {
    if (!object.endsWith(suffix)) continue;
    const name = object.slice(0, -suffix.length);
    if (NAME.test(name)) return { name, isManifest: suffix === SUFFIX };
  }
  return undefined;
}

export function manifestText(manifest: Manifest): string {
  return `${JSON.stringify({ ...manifest, amendments: undefined }, undefined, 2)}\n`;
}

const stored = { bytes: z.int(), sha256: z.string().regex(/^[0-9a-f]{64}$/, 'a SHA-256 checksum') };
const mark = { revision: z.int(), compactRevision: z.int(), hash: z.int(), keys: z.int() };

/** The fields that select, protect and restore a backup. The others are only shown or copied. */
const essentials = z.object({
  format: z.literal([1, 2]),
  name: z.string(),
  savedAt: z.string(),
  cluster: z.object({ name: z.string(), id: z.string() }),
  lineage: z
    .object({
      instance: z.string(),
      installation: z.string().optional(),
      follows: z.array(z.string()),
      formerMembers: z.array(z.string()).optional(),
      promotedFrom: z.string().optional(),
      since: z.iso.datetime().optional(),
    })
    .optional(),
  content: z.object(mark),
  newestRevision: z.int(),
  data: z.object({ object: z.string(), ...stored }),
  snapshot: z.object(stored),
  compression: z.literal('zstd').optional(),
  encryption: z.object({ keyId: z.string() }).nullable(),
  verified: z.object({ at: z.string() }).nullable(),
  failed: z.object({ reason: z.string() }).nullable(),
});

/**
 * Keeps unknown fields, because verification writes the manifest again.
 * @throws BackupError Damaged
 */
export function parseManifest(text: string, object: string): Manifest {
  const damaged = (what: string): BackupError =>
    new BackupError('Damaged', `manifest ${object}: ${what}; the backup cannot be used`);
  try {
    parseJsonRecord(essentials, text);
  } catch (error) {
    throw damaged(messageOf(error));
  }
  const manifest = JSON.parse(text) as Manifest; // just checked
  const { name, data, format, compression } = manifest;
  if ((format === 2) !== (compression !== undefined))
    throw damaged(`format ${format} does not match compression ${compression ?? 'none'}`);
  // The data is stored next to its manifest. An edited name must not point to another object.
  if (backupOf(data.object)?.name !== name || backupOf(object)?.name !== name)
    throw damaged('belongs to another object');
  return manifest;
}
