// A log file with size-based rotation (--enable-log-rotation). Lines are never split across files.
import * as fs from 'node:fs';
import { dirname } from 'node:path';
import { BackgroundWrites } from './background-writes.ts';
import { OldLogs, type LogRotation } from './old-logs.ts';

/**
 * Lines that fail to write are retried with the next one. Beyond this size, new lines are dropped.
 */
const MAX_WAITING_BYTES = 1024 * 1024;
/** Logs can contain sensitive data. */
const NEW_FILE_MODE = 0o600;

export class RotatingLog {
  private readonly path: string;
  private readonly maxSizeBytes: number;
  private readonly oldLogs: OldLogs;
  private readonly background = new BackgroundWrites();
  private readonly waiting: Buffer[] = [];
  private waitingBytes = 0;
  /** The first pending line is partially written. */
  private isLineBegun = false;
  private file: number;
  private sizeBytes: number;

  /**
   * Appends to an existing file.
   * @throws Error if it cannot be opened
   */
  constructor(path: string, rotation: LogRotation) {
    this.path = path;
    this.maxSizeBytes = rotation.maxSizeBytes;
    this.oldLogs = new OldLogs(path, rotation);
    fs.mkdirSync(dirname(path), { recursive: true, mode: 0o755 });
    this.file = fs.openSync(path, 'a', NEW_FILE_MODE);
    this.sizeBytes = fs.fstatSync(this.file).size;
    this.oldLogs.tidy();
  }

  /** Never throws, because a logging failure must not stop the server. */
  write(line: string): void {
    const bytes = Buffer.from(line);
    // Rotation would block too, so the file can exceed its size until the disk responds.
    if (this.waiting.length === 0 && this.background.takes(this.file, bytes)) {
      this.sizeBytes += bytes.length;
      return;
    }
    if (this.waitingBytes < MAX_WAITING_BYTES) {
      this.waiting.push(bytes);
      this.waitingBytes += bytes.length;
    }
    try {
      for (let first = this.waiting[0]; first !== undefined; first = this.waiting[0])
        this.writeFirst(first);
    } catch {
      // Retried with the next line.
    }
  }

  private writeFirst(line: Buffer): void {
    const isFull = this.sizeBytes > 0 && this.sizeBytes + line.length > this.maxSizeBytes;
    if (isFull && !this.isLineBegun) this.rotate();
    const written = fs.writeSync(this.file, line);
    this.sizeBytes += written;
    this.waitingBytes -= written;
    this.isLineBegun = written < line.length;
    if (this.isLineBegun) this.waiting[0] = line.subarray(written);
    else this.waiting.shift();
  }

  /** If a new file cannot be created, keeps the old one and retries with the next line. */
  private rotate(): void {
    const full = this.file;
    const before = fs.fstatSync(full);
    const aside = this.oldLogs.nextPath();
    const isMoved = attempt(() => fs.renameSync(this.path, aside));
    // Continue if another program removed the file.
    if (!isMoved && fs.existsSync(this.path)) return;
    const isOpened = attempt(() => {
      this.file = fs.openSync(this.path, 'a', before.mode);
    });
    if (!isOpened) {
      if (isMoved) attempt(() => fs.renameSync(aside, this.path));
      return;
    }
    this.sizeBytes = 0;
    attempt(() => fs.closeSync(full));
    attempt(() => fs.fchownSync(this.file, before.uid, before.gid));
    this.oldLogs.tidy();
  }
}

function attempt(action: () => void): boolean {
  try {
    action();
    return true;
  } catch {
    return false;
  }
}
