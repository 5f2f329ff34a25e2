// The audit log's file: appended to, rotated when it is full, locked against other processes, and
// reopened when another program deletes, moves or truncates it.
import { statSync, type BigIntStats } from 'node:fs';
import { dirname } from 'node:path';
import type { Clock, Disk, DiskFile, Logger, Timer } from '../../../foundation/base/index.ts';
import { LockedError, OldLogs, type LogRotation } from '../../../foundation/platform/index.ts';
import { headLine, newChain, type Batch, type ChainPosition } from './chain.ts';
import { endOfLog, endOfRotatedLog, isTornWrite, textAt } from './log-end.ts';

/** How often an idle member checks its file. It is also checked before every write. */
const CHECK_INTERVAL_MS = 1_000;

/** The destination of batches. */
export interface AuditOutput {
  /**
   * Writes as many leading batches as fit together, and returns their count. After an error, the
   * same batches are passed again.
   */
  write(batches: readonly Batch[]): Promise<number>;
  close(): Promise<void>;
}

/** What another program did to the file. */
export type Displacement = 'removed' | 'replaced' | 'truncated' | 'extended';

export interface LogFileOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly path: string;
  readonly rotation: LogRotation;
  /** Whether `write` syncs to disk before it resolves. */
  readonly isSynced: boolean;
  /** Called when another program has changed the file. The next write starts a new one. */
  readonly onDisplaced: (reason: Displacement) => void;
}

export interface OpenedLog {
  readonly file: LogFile;
  readonly place: ChainPosition;
  /**
   * The partial write left by a killed process. In blocking mode, no client received a response for
   * it.
   */
  readonly torn: string;
}

export class LogFile implements AuditOutput {
  private readonly options: LogFileOptions;
  private readonly oldLogs: OldLogs;
  private current: LockedFile;
  private sizeBytes = 0;
  private isDisplaced = false;
  /** From the start of a write until one succeeds, the file may be longer than `sizeBytes`. */
  private isWriteOpen = false;
  private isClosed = false;
  private timer: Timer | undefined;

  private constructor(options: LogFileOptions, current: LockedFile) {
    this.options = options;
    this.oldLogs = new OldLogs(options.path, options.rotation);
    this.current = current;
  }

  /**
   * @throws Error if the file cannot be opened, is locked by another process, or is not an audit
   * log
   */
  static async open(options: LogFileOptions): Promise<OpenedLog> {
    const { disk, path } = options;
    await disk.makeDirectory(dirname(path));
    const log = new LogFile(options, await openLocked(disk, path));
    try {
      return { file: log, ...(await log.resume()) };
    } catch (error) {
      await log.close();
      throw error;
    }
  }

  private async resume(): Promise<{ place: ChainPosition; torn: string }> {
    const { file } = this.current;
    const end = endOfLog(file);
    const tail = textAt(file, end.endsAt, file.size() - end.endsAt);
    const place = end.place ?? (await this.endOfRotatedLog()) ?? newChain();
    const isTorn = isTornWrite(tail);
    if (!isTorn) await this.reopen(place);
    else {
      if (tail !== '') await file.truncate(end.endsAt);
      this.sizeBytes = end.place === undefined ? await this.writeHead(file, place) : end.endsAt;
    }
    this.oldLogs.tidy();
    this.checkPeriodically();
    return { place, torn: isTorn ? tail : '' };
  }

  /** A damaged rotated file must not prevent the member from starting. */
  private endOfRotatedLog(): Promise<ChainPosition | undefined> {
    const { disk, path, logger } = this.options;
    return endOfRotatedLog(disk, path).catch((error: unknown) => {
      logger.warn('cannot read the last rotated audit log; starting a new chain', { path, error });
      return undefined;
    });
  }

  async write(batches: readonly Batch[]): Promise<number> {
    const { maxSizeBytes } = this.options.rotation;
    const [first] = batches;
    if (first === undefined) return 0;
    this.checkPath();
    this.isWriteOpen = true;
    if (this.isDisplaced) await this.reopen(first.before);
    else if (this.sizeBytes + first.bytes.length > maxSizeBytes) await this.rotate(first.before);
    let end = this.sizeBytes;
    const together: Uint8Array[] = [];
    for (const { bytes } of batches) {
      if (together.length > 0 && end + bytes.length > maxSizeBytes) break;
      together.push(bytes);
      end += bytes.length;
    }
    await this.append(this.current.file, together, this.sizeBytes);
    this.sizeBytes = end;
    this.isWriteOpen = false;
    return together.length;
  }

  /** Truncates after a failed write, such as on a full disk, so that no partial record remains. */
  private async append(file: DiskFile, parts: readonly Uint8Array[], at: number): Promise<void> {
    try {
      if (parts.length === 1) await file.writeAt(parts[0]!, at);
      else await file.writevAt(parts, at);
      if (this.options.isSynced) await file.datasync();
    } catch (error) {
      await file.truncate(at).catch(() => {});
      throw error;
    }
  }

  private checkPeriodically(): void {
    this.timer = this.options.clock.after(CHECK_INTERVAL_MS, () => {
      if (!this.isWriteOpen) this.checkPath();
      this.checkPeriodically();
    });
  }

  private checkPath(): void {
    const reason = this.isDisplaced ? undefined : this.displacement();
    if (reason === undefined) return;
    const { logger, path, onDisplaced } = this.options;
    this.isDisplaced = true;
    logger.warn('another program changed the audit log file; reopening it', { path, reason });
    onDisplaced(reason);
  }

  private displacement(): Displacement | undefined {
    let found: BigIntStats;
    try {
      found = statSync(this.options.path, { bigint: true });
    } catch {
      return 'removed'; // for any other cause, reopening fails with the reason
    }
    const { dev, ino } = this.current.identity;
    if (found.dev !== dev || found.ino !== ino) return 'replaced';
    if (found.size < this.sizeBytes) return 'truncated';
    return found.size > this.sizeBytes && !this.isWriteOpen ? 'extended' : undefined;
  }

  /** Continues the chain in a new file. Whatever is at the path is kept as a rotated file. */
  private async reopen(place: ChainPosition): Promise<void> {
    const { disk, path, logger } = this.options;
    if (this.isClosed) throw new Error(`${path} is closed`);
    // Closing first releases the lock, and the space of a deleted file.
    await this.current.file.close();
    await disk.makeDirectory(dirname(path));
    this.current = await openLocked(disk, path);
    if (this.current.file.size() > 0) {
      const kept = this.oldLogs.nextPath();
      await disk.rename(path, kept);
      logger.warn('the audit log file has unexpected content; renamed it and started a new file', {
        path,
        'old-path': kept,
      });
      await this.current.file.close();
      this.current = await openLocked(disk, path);
    }
    this.sizeBytes = await this.writeHead(this.current.file, place);
    this.isDisplaced = false;
  }

  /**
   * If the new file cannot be created, writing continues in the old one and the next batch tries
   * again.
   */
  private async rotate(place: ChainPosition): Promise<void> {
    const { disk, path, logger } = this.options;
    if (this.sizeBytes <= headLine(place).length) return;
    const rotated = this.oldLogs.nextPath();
    let next: LockedFile | undefined;
    try {
      await disk.rename(path, rotated);
      next = await openLocked(disk, path);
      this.sizeBytes = await this.writeHead(next.file, place);
    } catch (error) {
      await next?.file.close();
      await disk.rename(rotated, path).catch(() => {});
      logger.warn('failed to rotate the audit log; continuing in the same file', { path, error });
      this.checkPath();
      if (this.isDisplaced) await this.reopen(place);
      return;
    }
    const full = this.current.file;
    this.current = next;
    await full.close();
    logger.info('rotated the audit log', { path, 'old-path': rotated, after: place.seq });
    this.oldLogs.tidy();
  }

  /** Returns the header's length. */
  private async writeHead(file: DiskFile, place: ChainPosition): Promise<number> {
    const { disk, path, isSynced } = this.options;
    const head = Buffer.from(headLine(place));
    await this.append(file, [head], 0);
    if (isSynced) await disk.syncDirectory(dirname(path));
    return head.length;
  }

  close(): Promise<void> {
    this.isClosed = true;
    this.timer?.cancel();
    return this.current.file.close();
  }
}

interface LockedFile {
  readonly file: DiskFile;
  readonly identity: Pick<BigIntStats, 'dev' | 'ino'>;
}

/** Locks the file, because two members writing to it would overwrite each other's records. */
async function openLocked(disk: Disk, path: string): Promise<LockedFile> {
  const created = await disk.open(path, 'create');
  await created.close();
  // Read before opening: if the file is replaced in between, the next check notices.
  const identity = statSync(path, { bigint: true });
  if (!identity.isFile())
    throw new Error(`${path} is not a regular file; use - for standard output`);
  const file = await disk.open(path, 'readWrite').catch((error: unknown) => {
    if (!(error instanceof LockedError)) throw error;
    const owner = error.processId === undefined ? 'another process' : `process ${error.processId}`;
    throw new Error(`${path} is in use by ${owner}; each member needs its own file`);
  });
  return { file, identity };
}
