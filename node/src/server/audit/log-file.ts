// The file of the audit log: goes on behind its last whole record, is moved aside when it is full, and is locked against other processes meanwhile.
import { dirname } from 'node:path';
import { gunzipSync } from 'node:zlib';
import type { Disk, DiskFile, Logger } from '../../base/index.ts';
import { LockedError, OldLogs, type LogRotation } from '../../platform/index.ts';
import { headLine, newChain, type Batch, type ChainPlace } from './chain.ts';
import { endOfLog, textAt } from './log-end.ts';

/** Where batches go. */
export interface AuditOutput {
  /** Writes the first of `batches`, as many as go together, and returns how many. After an error the same ones come again. */
  write(batches: readonly Batch[]): Promise<number>;
  close(): Promise<void>;
}

export interface LogFileOptions {
  readonly disk: Disk;
  readonly logger: Logger;
  readonly path: string;
  readonly rotation: LogRotation;
  /** What is written is on the disk before `write` resolves. */
  readonly isSynced: boolean;
}

export interface OpenedLog {
  readonly file: LogFile;
  readonly place: ChainPlace;
  /** What a process that was killed had begun to write; its answer was given to no client in blocking mode. */
  readonly torn: string;
}

export class LogFile implements AuditOutput {
  private readonly options: LogFileOptions;
  private readonly oldLogs: OldLogs;
  private file: DiskFile;
  private sizeBytes = 0;

  private constructor(options: LogFileOptions, file: DiskFile) {
    this.options = options;
    this.oldLogs = new OldLogs(options.path, options.rotation);
    this.file = file;
  }

  /** @throws Error when it can't be opened, is another process's, or holds something else */
  static async open(options: LogFileOptions): Promise<OpenedLog> {
    const { disk, path } = options;
    await disk.makeFolder(dirname(path));
    const log = new LogFile(options, await openAlone(disk, path));
    try {
      return { file: log, ...(await log.begin()) };
    } catch (error) {
      await log.close();
      throw error;
    }
  }

  private async begin(): Promise<{ place: ChainPlace; torn: string }> {
    const { file, oldLogs } = this;
    const end = endOfLog(file);
    const torn = textAt(file, end.endsAt, file.size() - end.endsAt);
    if (torn !== '') await file.truncate(end.endsAt);
    this.sizeBytes = end.endsAt;
    const place = end.place ?? (await endOfOldLog(this.options, oldLogs)) ?? newChain();
    if (end.place === undefined) await this.writeHead(place);
    oldLogs.tidy();
    return { place, torn };
  }

  async write(batches: readonly Batch[]): Promise<number> {
    const { isSynced, rotation } = this.options;
    const [first] = batches;
    if (first === undefined) return 0;
    if (this.sizeBytes + first.bytes.length > rotation.maxSizeBytes)
      await this.rotate(first.before);
    let end = this.sizeBytes;
    const together: Uint8Array[] = [];
    for (const { bytes } of batches) {
      if (together.length > 0 && end + bytes.length > rotation.maxSizeBytes) break;
      together.push(bytes);
      end += bytes.length;
    }
    if (together.length === 1) await this.file.writeAt(first.bytes, this.sizeBytes);
    else await this.file.writevAt(together, this.sizeBytes);
    if (isSynced) await this.file.datasync();
    this.sizeBytes = end;
    return together.length;
  }

  /** Where a new file can't be had, the old one goes on, and the next batch tries again. */
  private async rotate(place: ChainPlace): Promise<void> {
    const { disk, path, logger } = this.options;
    const full = this.file;
    const aside = this.oldLogs.nextPath();
    if (this.sizeBytes <= headLine(place).length) return;
    try {
      await disk.rename(path, aside);
    } catch (error) {
      // Another program may have taken it away.
      if (await disk.exists(path)) return this.complain(error);
    }
    try {
      this.file = await openAlone(disk, path);
      const before = this.sizeBytes;
      this.sizeBytes = 0;
      try {
        await this.writeHead(place);
      } catch (error) {
        await this.file.close();
        this.sizeBytes = before;
        throw error;
      }
    } catch (error) {
      this.file = full;
      await disk.rename(aside, path).catch(() => {});
      return this.complain(error);
    }
    await full.close();
    logger.info('rotated the audit log', { path, 'old-path': aside, after: place.seq });
    this.oldLogs.tidy();
  }

  private complain(error: unknown): void {
    const { logger, path } = this.options;
    logger.warn('failed to rotate the audit log; it goes on in the same file', { path, error });
  }

  private async writeHead(place: ChainPlace): Promise<void> {
    const { disk, path, isSynced } = this.options;
    const head = Buffer.from(headLine(place));
    await this.file.writeAt(head, 0);
    this.sizeBytes = head.length;
    if (!isSynced) return;
    await this.file.datasync();
    await disk.syncFolder(dirname(path));
  }

  close(): Promise<void> {
    return this.file.close();
  }
}

/** Two members that write to one file would spoil each other's records. */
async function openAlone(disk: Disk, path: string): Promise<DiskFile> {
  const created = await disk.open(path, 'create');
  await created.close();
  return disk.open(path, 'readWrite').catch((error: unknown) => {
    if (!(error instanceof LockedError)) throw error;
    const owner = error.processId === undefined ? 'another process' : `process ${error.processId}`;
    throw new Error(`${path} is written to by ${owner}: each member needs a file of its own`);
  });
}

/** A process may be killed between moving a file aside and beginning the next one. */
async function endOfOldLog(
  { disk }: LogFileOptions,
  oldLogs: OldLogs,
): Promise<ChainPlace | undefined> {
  const path = await oldLogs.newest();
  if (path === undefined) return undefined;
  const file = await disk.open(path, 'read');
  try {
    if (!path.endsWith('.gz')) return endOfLog(file).place;
    const packed = Buffer.alloc(file.size());
    file.readAt(packed, 0);
    const bytes = gunzipSync(packed);
    return endOfLog({ ...file, path, size: () => bytes.length, readAt: readerOf(bytes) }).place;
  } finally {
    await file.close();
  }
}

const readerOf =
  (bytes: Buffer): DiskFile['readAt'] =>
  (target, position) =>
    bytes.copy(target, 0, position);
