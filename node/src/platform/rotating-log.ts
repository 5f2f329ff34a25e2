// A log file that is moved aside when it is full (--enable-log-rotation). Lines are written synchronously and stay whole: a file
// begins and ends with one.
import * as fs from 'node:fs';
import { dirname } from 'node:path';
import { OldLogs, type LogRotation } from './old-logs.ts';

/** Lines that a full disk has no room for wait for the next one to try again; what comes when so many wait is lost. */
const MAX_WAITING_LINES = 1000;
/** What a log tells is not for every user of the machine. */
const NEW_FILE_MODE = 0o600;

export class RotatingLog {
  private readonly path: string;
  private readonly maxSizeBytes: number;
  private readonly oldLogs: OldLogs;
  private readonly waiting: Buffer[] = [];
  /** The file ends with a part of the line that waits first. */
  private isLineBegun = false;
  private file: number;
  private sizeBytes: number;

  /** Goes on with the file where there is one. @throws Error when it cannot be opened */
  constructor(path: string, rotation: LogRotation) {
    this.path = path;
    this.maxSizeBytes = rotation.maxSizeBytes;
    this.oldLogs = new OldLogs(path, rotation);
    fs.mkdirSync(dirname(path), { recursive: true, mode: 0o755 });
    this.file = fs.openSync(path, 'a', NEW_FILE_MODE);
    this.sizeBytes = fs.fstatSync(this.file).size;
    this.oldLogs.tidy();
  }

  /** Never throws: a store must not end by its log. */
  write(line: string): void {
    if (this.waiting.length < MAX_WAITING_LINES) this.waiting.push(Buffer.from(line));
    try {
      for (let first = this.waiting[0]; first !== undefined; first = this.waiting[0])
        this.writeFirst(first);
    } catch {
      // The next line tries again.
    }
  }

  private writeFirst(line: Buffer): void {
    const isFull = this.sizeBytes > 0 && this.sizeBytes + line.length > this.maxSizeBytes;
    if (isFull && !this.isLineBegun) this.rotate();
    const written = fs.writeSync(this.file, line);
    this.sizeBytes += written;
    this.isLineBegun = written < line.length;
    if (this.isLineBegun) this.waiting[0] = line.subarray(written);
    else this.waiting.shift();
  }

  /** Where a new file cannot be had, the old one goes on, and the next line tries again. */
  private rotate(): void {
    const full = this.file;
    const before = fs.fstatSync(full);
    const aside = this.oldLogs.nextPath();
    const isMoved = attempt(() => fs.renameSync(this.path, aside));
    // Another program may have taken it away.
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
