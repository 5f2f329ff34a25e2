// Frees space in a backup directory for one more backup.
import { statfs } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { sizeText } from '../../foundation/base/humanize.ts';
import { codeOf } from '../../foundation/base/index.ts';
import type { ClusterAccess } from '../cluster-access/index.ts';
import { loadCatalog } from './catalog.ts';
import type { Destination } from './destinations/destination.ts';
import { DirectoryDestination } from './destinations/directory.ts';
import { serviceOf } from './destinations/urls.ts';
import type { SealingKey } from './encryption.ts';
import { BackupError, isBackupError } from './errors.ts';
import { planEviction, type Eviction, type Shortage, type Shortfall } from './free-space.ts';
import { identifyCluster } from './identify.ts';
import { deletable } from './lineage.ts';
import type { Manifest } from './manifest.ts';
import { removeBackup } from './manifest-store.ts';
import { whyNotDelete } from './same-place.ts';
import type { BackupSettings } from './settings.ts';
import { verify } from './verify.ts';

/** Encryption, the manifest, and the file system's rounding to whole blocks. */
const storedBytesOf = (bytes: number): number => bytes * 1.001 + 16 * 1024;
/** For a database that grows before it is copied. */
const MARGIN = 1.05;
/** A file system is smaller than the claim that it is created for. */
const CLAIM_FACTOR = 1.05;
/** A running job keeps writing, and adds the manifest right after the data. */
const IDLE_MS = 10_000;

export const VOLUME_FULL =
  'the backup volume is too small for backup.retention, so the oldest backups are deleted early. Raise backup.destination.volume.size, or lower the retention';

export interface VolumeOptions extends Pick<Shortage, 'owner' | 'restoring'> {
  /** The cluster that is backed up. An import has none. */
  readonly access?: ClusterAccess | undefined;
  /** Without `prunesWhenFull`, only unfinished uploads are deleted. */
  readonly settings: BackupSettings;
  readonly key: SealingKey | undefined;
  /** Reads the whole snapshot, so it is called only if an uncompressed one would not fit. */
  readonly measureCompressed?: (() => Promise<number>) | undefined;
  /** Called when `reserve` has deleted a backup. */
  readonly onEviction?: () => void;
  readonly note: (line: string) => void;
}

/** The space for one new backup. Does nothing in a bucket. All methods throw BackupError. */
export class BackupVolume {
  private readonly destination: Destination;
  private readonly options: VolumeOptions;
  private compressedBytes: number | undefined;
  /** Why the backup is not expected to fit, and what to do. */
  private problem: string | undefined;

  constructor(destination: Destination, options: VolumeOptions) {
    this.destination = destination;
    this.options = options;
  }

  /**
   * Does not fail for lack of space, because a file system that compresses can store more than it
   * reports. Pass the copy to `explaining`.
   */
  async reserve(databaseBytes: number): Promise<void> {
    const neededBytes = await this.neededBytes(databaseBytes);
    if (neededBytes === undefined) return;
    const obstacle = await whyNotDelete(this.destination, this.options.settings);
    this.problem = obstacle && `nothing is deleted to make space, because ${obstacle}`;
    if (obstacle !== undefined) return;
    await this.removeLeftovers();
    const { deleted, shortfall } = await this.provenEviction(neededBytes, 0);
    if (shortfall !== undefined) this.problem = await this.tooSmall(neededBytes, shortfall);
    for (const backup of deleted) {
      await removeBackup(this.destination, backup);
      this.options.onEviction?.();
      this.options.note(`deleted ${backup.name}: ${VOLUME_FULL}`);
    }
  }

  /**
   * The backups that `reserve` would delete, and why the next one would still not fit.
   * @param proves runs the verification that it would need now
   */
  async preview(
    databaseBytes: number,
    proves: boolean,
  ): Promise<{ deleted: readonly Manifest[]; problem?: string | undefined }> {
    const neededBytes = await this.neededBytes(databaseBytes);
    if (neededBytes === undefined) return { deleted: [] };
    if (await whyNotDelete(this.destination, this.options.settings)) return { deleted: [] };
    const leftoverBytes = (await this.leftovers()).reduce((sum, one) => sum + one.bytes, 0);
    const { deleted, shortfall } = proves
      ? await this.provenEviction(neededBytes, leftoverBytes)
      : await this.eviction(neededBytes, leftoverBytes);
    return { deleted, problem: shortfall && (await this.tooSmall(neededBytes, shortfall)) };
  }

  /** Replaces the error of a full disk with what `reserve` knows about it. */
  explaining<T>(saving: Promise<T>): Promise<T> {
    return saving.catch((error: unknown) => {
      const isFull = isBackupError(error) && codeOf(error.cause) === 'ENOSPC';
      if (!isFull || this.problem === undefined) throw error;
      const message = `cannot write to directory ${this.destination.label}: the disk is full, and ${this.problem}`;
      throw new BackupError('Destination', message, { cause: error });
    });
  }

  /** The size of the next backup, or undefined if it fits with its margin. */
  private async neededBytes(databaseBytes: number): Promise<number | undefined> {
    const { freeBytes } = await this.space();
    const unlessFits = (bytes: number) =>
      storedBytesOf(bytes) * MARGIN > freeBytes ? storedBytesOf(bytes) : undefined;
    if (databaseBytes === 0 || unlessFits(databaseBytes) === undefined) return undefined;
    const { settings, measureCompressed } = this.options;
    if (settings.compression === 'none' || !settings.prunesWhenFull || !measureCompressed)
      return unlessFits(databaseBytes);
    this.compressedBytes ??= await measureCompressed();
    return unlessFits(this.compressedBytes);
  }

  private async space(): Promise<{ freeBytes: number; totalBytes: number }> {
    const { label } = this.destination;
    const found = serviceOf(label) ? undefined : await statfs(label).catch(() => undefined);
    // Some network file systems report no size.
    if (!found?.blocks) return { freeBytes: Infinity, totalBytes: Infinity };
    return { freeBytes: found.bavail * found.bsize, totalBytes: found.blocks * found.bsize };
  }

  private async eviction(neededBytes: number, leftoverBytes: number): Promise<Eviction> {
    const { owner, access, restoring, settings } = this.options;
    if (!settings.prunesWhenFull) return { deleted: [] };
    const { freeBytes } = await this.space();
    const all = await loadCatalog(this.destination);
    const running = access && (await identifyCluster(access, all)).identity;
    return planEviction(deletable(all, owner, running) ?? { ...all, backups: [] }, {
      owner,
      restoring,
      verifies: settings.verifies,
      missingBytes: neededBytes * MARGIN - freeBytes - leftoverBytes,
      marginBytes: neededBytes * (MARGIN - 1),
    });
  }

  private async provenEviction(neededBytes: number, leftoverBytes: number): Promise<Eviction> {
    const { key, note } = this.options;
    for (const tried = new Set<string>(); ;) {
      const plan = await this.eviction(neededBytes, leftoverBytes);
      const { unproven } = plan;
      if (unproven === undefined) return plan;
      if (tried.has(unproven.name)) return { deleted: [] };
      tried.add(unproven.name);
      note(`verifying ${unproven.name}, because the volume has no space to keep another backup`);
      await verify(this.destination, unproven, { key }).catch((error: unknown) => {
        if (!isBackupError(error, 'Damaged')) throw error;
        note(error.message);
      });
    }
  }

  private async tooSmall(neededBytes: number, { bytes, kept }: Shortfall): Promise<string> {
    // The new backup is the one that remains next time, and it may be larger than today's.
    const growthBytes = Math.max(0, neededBytes - (kept[0]?.data.bytes ?? 0));
    const sizeBytes = ((await this.space()).totalBytes + bytes + growthBytes) * CLAIM_FACTOR;
    const names = kept.map(
      ({ name, reason }) => `${reason === 'imported' ? 'imported snapshot' : 'backup'} ${name}`,
    );
    const beside = kept.length === 0 ? '' : ` alongside ${names.join(' and ')}, which must remain`;
    const otherwise = kept.length > 1 ? ', restore the snapshot, or delete its files' : '';
    return `the next backup (${sizeText(Math.ceil(neededBytes))}) does not fit${beside}. Raise backup.destination.volume.size to at least ${quantityOf(sizeBytes)}${otherwise}`;
  }

  private async leftovers() {
    const { destination, options } = this;
    const parts = await new DirectoryDestination(destination.label).partialUploads();
    if (!options.settings.prunesWhenFull) return parts;
    return [...parts, ...(await loadCatalog(destination)).orphans];
  }

  /** Watches them instead of trusting their age, because a file server has its own clock. */
  private async removeLeftovers(): Promise<void> {
    const before = (await this.leftovers()).map((one) => JSON.stringify(one));
    if (before.length === 0) return;
    await sleep(IDLE_MS);
    for (const leftover of await this.leftovers()) {
      if (!before.includes(JSON.stringify(leftover))) continue;
      await this.destination.remove(leftover.name);
      this.options.note(`deleted ${leftover.name}, which an interrupted backup left behind`);
    }
  }
}

/** A Kubernetes quantity, rounded up. */
function quantityOf(bytes: number): string {
  const mebibytes = Math.ceil(bytes / 2 ** 20);
  return mebibytes < 1024 ? `${mebibytes}Mi` : `${Math.ceil(mebibytes / 1024)}Gi`;
}
