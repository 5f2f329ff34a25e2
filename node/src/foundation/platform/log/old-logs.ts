// Naming and retention of rotated log files. The names are the same as etcd's, so the limits also
// apply to files that etcd rotated.
import { createReadStream, createWriteStream, existsSync } from 'node:fs';
import { readdir, rm, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { formatTimestamp } from './log-timestamp.ts';

/** --log-rotation-config-json */
export interface LogRotation {
  /** The file is rotated before a line would exceed this size. */
  readonly maxSizeBytes: number;
  /** Measured from rotation. 0 keeps files forever. */
  readonly maxAgeDays: number;
  /** The number of rotated files to keep. 0 keeps all. */
  readonly maxBackups: number;
  /** Use local time in file names instead of UTC. */
  readonly usesLocalTime: boolean;
  /** Compress rotated files with gzip. */
  readonly compresses: boolean;
}

const COMPRESSED = '.gz';
const DAY_MS = 24 * 60 * 60 * 1000;

export class OldLogs {
  private readonly directory: string;
  /** For server.log, the prefix is `server-` and the extension is `.log`. */
  private readonly prefix: string;
  private readonly extension: string;
  private readonly rotation: LogRotation;
  private isTidying = false;
  private isDue = false;

  /** @param path the active log file */
  constructor(path: string, rotation: LogRotation) {
    this.directory = dirname(path);
    const name = basename(path);
    // As in Go's filepath.Ext, the name `.log` is all extension.
    this.extension = name.includes('.') ? name.slice(name.lastIndexOf('.')) : '';
    this.prefix = `${name.slice(0, name.length - this.extension.length)}-`;
    this.rotation = rotation;
  }

  /** An unused path for the next rotation, such as `server-2006-01-02T15-04-05.000.log`. */
  nextPath(): string {
    for (let ms = Date.now(); ; ms++) {
      const time = this.rotation.usesLocalTime
        ? formatTimestamp(ms * 1000)
        : new Date(ms).toISOString();
      const stamp = time.slice(0, 23).replaceAll(':', '-');
      const path = join(this.directory, `${this.prefix}${stamp}${this.extension}`);
      if (!existsSync(path) && !existsSync(path + COMPRESSED)) return path;
    }
  }

  /** Deletes and compresses old files in the background. Failures are retried on the next call. */
  tidy(): void {
    this.isDue = true;
    if (!this.isTidying) void this.tidyWhileDue();
  }

  private async tidyWhileDue(): Promise<void> {
    this.isTidying = true;
    while (this.isDue) {
      this.isDue = false;
      await this.tidyOnce().catch(() => {});
    }
    this.isTidying = false;
  }

  /** Deletes first, because compression needs free space. */
  private async tidyOnce(): Promise<void> {
    const names = (await readdir(this.directory)).filter(
      (name) => !Number.isNaN(this.timeIn(name)),
    );
    const cutoffMs = this.cutoffMs(names);
    const plain: string[] = [];
    for (const name of names) {
      if (this.timeIn(name) < cutoffMs) await rm(join(this.directory, name));
      else if (!name.endsWith(COMPRESSED)) plain.push(join(this.directory, name));
    }
    if (this.rotation.compresses) for (const path of plain) await compress(path);
  }

  /** Both limits as one point in time: files that were rotated before it are deleted. */
  private cutoffMs(names: readonly string[]): number {
    const { maxBackups, maxAgeDays } = this.rotation;
    // A file that was being compressed exists under two names.
    const times = [...new Set(names.map((name) => this.timeIn(name)))].sort((a, b) => b - a);
    const byAgeMs = maxAgeDays > 0 ? Date.now() - maxAgeDays * DAY_MS : -Infinity;
    return Math.max(byAgeMs, times[maxBackups - 1] ?? -Infinity);
  }

  /** NaN unless `name` is a rotated file. */
  private timeIn(name: string): number {
    const { prefix, extension, rotation } = this;
    const plain = name.endsWith(extension + COMPRESSED) ? name.slice(0, -COMPRESSED.length) : name;
    if (!plain.startsWith(prefix) || !plain.endsWith(extension)) return NaN;
    const stamp = plain.slice(prefix.length, plain.length - extension.length);
    const parts = /^(\d{4}-\d\d-\d\d)T(\d\d)-(\d\d)-(\d\d\.\d{3})$/.exec(stamp);
    if (parts === null) return NaN;
    const [, day, hours, minutes, seconds] = parts;
    const zone = rotation.usesLocalTime ? '' : 'Z';
    return Date.parse(`${day}T${hours}:${minutes}:${seconds}${zone}`);
  }
}

/** Deletes the original only after the compressed file is complete. */
async function compress(path: string): Promise<void> {
  const target = path + COMPRESSED;
  const { mode } = await stat(path);
  try {
    await pipeline(createReadStream(path), createGzip(), createWriteStream(target, { mode }));
  } catch (error) {
    await rm(target, { force: true });
    throw error;
  }
  await rm(path);
}
