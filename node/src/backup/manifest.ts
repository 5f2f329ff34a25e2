// A backup consists of two objects: the data, and a small manifest that is written last. Data
// without a manifest is ignored.
import { randomBytes } from 'node:crypto';
import type { BaseLink } from './archive/base-link.ts';
import { BackupError } from './errors.ts';
import type { Owner } from './owner.ts';

const FORMAT = 1;
const SUFFIX = '.json';
/**
 * etcd's snapshot format (the database followed by its SHA-256), which `etcdutl snapshot status`
 * can read directly.
 */
const PLAIN_SUFFIX = '.snapshot';
const SEALED_SUFFIX = '.snapshot.sealed';
const NAME = /^\d{8}T\d{6}Z-[0-9a-f]{6}$/;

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

export interface Manifest {
  readonly format: 1;
  /** The start time in UTC and a random suffix, for example `20261121T071825Z-7f3a01`. */
  readonly name: string;
  readonly savedAt: string;
  /** An in-place restore changes the ID. */
  readonly cluster: Owner & { readonly id: string };
  readonly member: { readonly id: string; readonly name: string; readonly role: string };
  /** `scheduled`, `manual`, `archive` or `before-restore`. */
  readonly reason: string;
  /** In a safety backup: the restore that it precedes. Version 0.3 does not record it. */
  readonly restore?: RestoreLink | undefined;
  /** The last backup of an earlier cluster with this name, whose data this cluster lacks. See replaced.ts. */
  readonly replaces?: string | undefined;
  /** The member's state just before the snapshot. The snapshot contains at least this. */
  readonly content: ContentMark;
  /** Upper bound of the snapshot's revision: the member's revision when the first bytes arrived. */
  readonly newestRevision: number;
  /** The object as stored at the destination. */
  readonly data: { readonly object: string; readonly bytes: number; readonly sha256: string };
  /** The snapshot before encryption. */
  readonly snapshot: { readonly bytes: number; readonly sha256: string };
  /** `keyId` identifies the key without revealing it. */
  readonly encryption: null | { readonly kind: 'AES-256-GCM-chunked'; readonly keyId: string };
  readonly storageVersion: string;
  readonly verified: Verified | null;
  /**
   * Why verification failed. A failed backup is kept for inspection but never selected
   * automatically.
   */
  readonly failed: null | { readonly at: string; readonly reason: string };
  /** The bootstrap markers at the destination are no older than this backup's data. Version 0.3 does not renew them. */
  readonly renewedMarkers?: boolean | undefined;
  /** Set if it is a base backup of an archive's timeline. */
  readonly archive?: BaseLink;
}

export function newBackupName(now: Date): string {
  const time = now.toISOString().replace(/[-:]|\.\d+/g, '');
  return `${time}-${randomBytes(3).toString('hex')}`;
}

/** Rounded down to a second. NaN if `name` does not start with a backup's name. */
export function startedAtMs(name: string): number {
  const time = /^(\d{4})(\d\d)(\d\dT\d\d)(\d\d)(\d\dZ)/.exec(name);
  return time ? Date.parse(`${time[1]}-${time[2]}-${time[3]}:${time[4]}:${time[5]}`) : NaN;
}

export function manifestObject(name: string): string {
  return `${name}${SUFFIX}`;
}

export function dataObject(name: string, sealed: boolean): string {
  return `${name}${sealed ? SEALED_SUFFIX : PLAIN_SUFFIX}`;
}

/** Returns the backup that an object belongs to, or undefined for an unrelated object. */
export function backupOf(object: string): { name: string; isManifest: boolean } | undefined {
  for (const suffix of [SEALED_SUFFIX, PLAIN_SUFFIX, SUFFIX]) {
    if (!object.endsWith(suffix)) continue;
    const name = object.slice(0, -suffix.length);
    if (NAME.test(name)) return { name, isManifest: suffix === SUFFIX };
  }
  return undefined;
}

export function manifestText(manifest: Manifest): string {
  return `${JSON.stringify(manifest, undefined, 2)}\n`;
}

/** @throws BackupError Damaged */
export function parseManifest(text: string, object: string): Manifest {
  const damaged = (what: string): BackupError =>
    new BackupError('Damaged', `manifest ${object} ${what}; the backup cannot be used`);
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    throw damaged('is not valid JSON');
  }
  const manifest = value as Manifest; // the fields in use are checked below
  if (manifest?.format !== FORMAT) {
    throw damaged(`has format ${JSON.stringify(manifest?.format)}, not ${FORMAT}`);
  }
  const { name, content, data, snapshot } = manifest;
  const numbers = [
    content?.revision,
    content?.compactRevision,
    content?.hash,
    content?.keys,
    data?.bytes,
    snapshot?.bytes,
    manifest.newestRevision,
  ];
  if (!numbers.every(Number.isSafeInteger)) throw damaged('is missing numeric fields');
  const { cluster, savedAt } = manifest;
  const texts = [name, savedAt, cluster?.id, cluster?.name, data?.object];
  if (!texts.every((one) => typeof one === 'string')) throw damaged('is missing string fields');
  if (![data.sha256, snapshot.sha256].every((one) => /^[0-9a-f]{64}$/.test(one))) {
    throw damaged('is missing checksums');
  }
  // The data is stored next to its manifest. An edited name must not point to another object.
  if (backupOf(data.object)?.name !== name || manifestObject(name) !== object) {
    throw damaged('belongs to another object');
  }
  return manifest;
}
