// Zero-fills the next segment in the background. It keeps pace with the writes to the current
// segment, because filling it all at once would delay the WAL's own syncs.
//
// Overwriting allocated blocks lets fdatasync skip metadata: 0.13 ms on ext4, compared with 0.16 ms
// for a hole and 0.19 ms for a growing file. That saving pays for only a few pages of zeros per
// sync, so only small batches trigger filling, and the rest stays a hole.
import type { Logger } from '../../../foundation/base/logger.ts';
import type { Disk, DiskFile } from '../../../foundation/base/world.ts';

/** The unit of filling. */
const STEP_BYTES = 64 * 1024;
/** The unit of syncing; a multiple of STEP_BYTES. */
const PIECE_BYTES = 1024 * 1024;

const ZEROS = new Uint8Array(STEP_BYTES);

export interface PreparedSegment {
  readonly file: DiskFile;
  readonly path: string;
}

/** A new file that is gradually filled with `sizeBytes` of zeros, replacing any leftover file. */
class ZeroFile {
  readonly path: string;
  private readonly disk: Disk;
  private readonly sizeBytes: number;
  private file: DiskFile | undefined;
  private filledBytes = 0;
  private wantedBytes = 0;
  private filling: Promise<void> | undefined;

  constructor(disk: Disk, path: string, sizeBytes: number) {
    this.disk = disk;
    this.path = path;
    this.sizeBytes = sizeBytes;
  }

  /** Fills the file up to `bytes`. On failure the file is removed. */
  fillTo(bytes: number): Promise<void> {
    this.wantedBytes = Math.max(this.wantedBytes, Math.min(bytes, this.sizeBytes));
    this.filling ??= this.fill().finally(() => (this.filling = undefined));
    return this.filling;
  }

  /** Extends the file to its full size, leaving a hole after the requested zeros. */
  async whole(): Promise<DiskFile> {
    while (this.filledBytes < this.wantedBytes) await this.fillTo(this.wantedBytes);
    this.file ??= await this.create();
    if (this.filledBytes < this.sizeBytes) await this.file.truncate(this.sizeBytes);
    return this.file;
  }

  /** Closes and removes the file. */
  async discard(): Promise<void> {
    await this.filling?.catch(() => undefined); // a failed fill has already discarded it
    const { file } = this;
    this.file = undefined;
    if (file === undefined) return;
    await file.close();
    await this.disk.remove(this.path);
  }

  private async fill(): Promise<void> {
    try {
      this.file ??= await this.create();
      while (this.filledBytes < this.wantedBytes) {
        const to = Math.min(this.filledBytes + STEP_BYTES, this.sizeBytes);
        // writevAt always uses the thread pool. Allocating page cache is slow, and nothing waits
        // for these writes.
        await this.file.writevAt([ZEROS.subarray(0, to - this.filledBytes)], this.filledBytes);
        if (to % PIECE_BYTES === 0 || to === this.sizeBytes) await this.file.datasync();
        // After the sync, because the WAL may take the file as soon as this is set.
        this.filledBytes = to;
      }
    } catch (error) {
      this.filling = undefined;
      await this.discard().catch(() => undefined); // report the original error
      throw error;
    }
  }

  private async create(): Promise<DiskFile> {
    if (await this.disk.exists(this.path)) await this.disk.remove(this.path);
    return this.disk.open(this.path, 'create');
  }
}

/** Creates a fully zero-filled segment. */
export async function createZeroFile(
  disk: Disk,
  path: string,
  sizeBytes: number,
): Promise<DiskFile> {
  const file = new ZeroFile(disk, path, sizeBytes);
  await file.fillTo(sizeBytes);
  return file.whole();
}

export class SegmentPipeline {
  /** The size of the next segment. Change it only after `take`. */
  segmentBytes: number;
  private readonly disk: Disk;
  private readonly directory: string;
  private readonly logger: Logger;
  private next: ZeroFile | undefined;
  private wantedBytes = 0;
  private count = 0;

  constructor(disk: Disk, directory: string, segmentBytes: number, logger: Logger) {
    this.disk = disk;
    this.directory = directory;
    this.segmentBytes = segmentBytes;
    this.logger = logger;
  }

  /**
   * Fills at least `bytes` of the next segment in the background. A failure is logged once and not
   * retried.
   */
  prepare(bytes: number): void {
    if (bytes <= this.wantedBytes) return;
    const next = (this.next ??= this.newFile());
    this.wantedBytes = Math.ceil(bytes / STEP_BYTES) * STEP_BYTES;
    next.fillTo(this.wantedBytes).catch((error: unknown) => {
      if (this.next !== next || this.wantedBytes === Infinity) return; // already taken or logged
      this.wantedBytes = Infinity;
      this.logger.error('could not prepare the next WAL segment', {
        size: this.segmentBytes,
        error,
      });
    });
  }

  /**
   * Returns the next segment. If filling failed it falls back to a sparse file, since there may
   * still be space for the actual writes.
   */
  async take(): Promise<PreparedSegment> {
    const { next } = this;
    const hasFailed = this.wantedBytes === Infinity;
    this.next = undefined;
    this.wantedBytes = 0;
    if (next !== undefined && !hasFailed) {
      try {
        return { file: await next.whole(), path: next.path };
      } catch {
        // Fall back to a sparse file.
      }
    }
    const another = this.newFile();
    return { file: await another.whole(), path: another.path };
  }

  async close(): Promise<void> {
    const { next } = this;
    this.next = undefined;
    await next?.discard().catch(() => undefined); // removed on the next start
  }

  private newFile(): ZeroFile {
    // Alternate between two names, because the previous file may not have been renamed yet.
    const path = `${this.directory}/${this.count++ % 2}.tmp`;
    return new ZeroFile(this.disk, path, this.segmentBytes);
  }
}
