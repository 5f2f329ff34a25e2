// An open file on the real disk. It uses a raw descriptor to avoid the overhead of FileHandle.
import * as fs from 'node:fs';
import { promisify } from 'node:util';
import { asError } from '../base/index.ts';
import type { DiskFile } from '../base/world.ts';
import { eventLoopLoad } from './load.ts';

const read = promisify(fs.read);

const UNRESPONSIVE_MS = 50;
let runningChanges = 0;
let busySinceMs = 0;

/** Whether the thread pool has been writing or syncing for a while, without a break. */
export function isDiskUnresponsive(): boolean {
  return runningChanges > 0 && performance.now() - busySinceMs >= UNRESPONSIVE_MS;
}

/** Promisifies one callback-style node:fs call that changes a file. */
function inPool<T = void>(
  start: (done: (error: Error | null, result?: T) => void) => void,
): Promise<T> {
  return new Promise((resolve, reject) => {
    start((error, result) => {
      runningChanges--;
      if (error === null) resolve(result as T);
      else reject(error);
    });
    if (runningChanges++ === 0) busySinceMs = performance.now();
  });
}

/**
 * Performs small writes synchronously. Copying to the page cache takes 5 µs (15 µs for 64 KiB),
 * whereas a round trip through the thread pool costs 40 µs of CPU and as much latency. If a write
 * blocks (kernel throttling or a full journal), writes use the pool for a while, so that a slow
 * disk stalls the event loop only once.
 */
class QuickWrites {
  private pausedUntilMs = 0;

  takes(bytes: number): boolean {
    return bytes <= QUICK_BYTES && performance.now() >= this.pausedUntilMs;
  }

  write(descriptor: number, source: Uint8Array, position: number): number {
    const startMs = performance.now();
    const written = fs.writeSync(descriptor, source, 0, source.length, position);
    const endMs = performance.now();
    if (endMs - startMs > SLOW_MS) this.pausedUntilMs = endMs + PAUSE_MS;
    return written;
  }
}

const QUICK_BYTES = 64 * 1024;
const SLOW_MS = 10;
const PAUSE_MS = 5_000;
/** Shared, because all files are on the same disk. */
const quickWrites = new QuickWrites();

function syncInPool(descriptor: number): Promise<void> {
  return inPool((done) => fs.fdatasync(descriptor, done));
}

/**
 * Syncs synchronously when the event loop has nothing else to do and the disk is fast. On a 150 µs
 * disk, waking another thread adds 50%. The disk is considered fast after several consecutive fast
 * syncs. One slow sync switches back to the pool, so that a slow disk stalls the event loop only
 * once.
 */
class QuickSyncs {
  private quickInARow = 0;

  sync(descriptor: number): Promise<void> {
    const startMs = performance.now();
    if (this.quickInARow < QUICK_SYNCS) {
      return syncInPool(descriptor).then(() => this.took(performance.now() - startMs));
    }
    try {
      fs.fdatasyncSync(descriptor);
    } catch (error) {
      return Promise.reject(asError(error));
    }
    this.took(performance.now() - startMs);
    return SYNCED;
  }

  private took(durationMs: number): void {
    const limitMs = eventLoopLoad.isLight ? LIGHT_LOAD_SYNC_MS : QUICK_SYNC_MS;
    this.quickInARow = durationMs <= limitMs ? this.quickInARow + 1 : 0;
  }
}

const QUICK_SYNCS = 8;
const QUICK_SYNC_MS = 1;
/** With few requests, one rarely arrives during a sync. Time spent in syncs counts as load. */
const LIGHT_LOAD_SYNC_MS = 10;
const SYNCED = Promise.resolve();
const quickSyncs = new QuickSyncs();

/** writev accepts at most IOV_MAX buffers, which is 1024 on Linux and macOS. */
const MAX_VECTORS = 1024;

export class RealFile implements DiskFile {
  readonly path: string;
  private readonly openDescriptor: number;
  private closed = false;

  constructor(path: string, descriptor: number) {
    this.path = path;
    this.openDescriptor = descriptor;
  }

  /** Descriptor numbers are reused, so using a closed one could read or write another file. */
  private get descriptor(): number {
    if (this.closed) throw this.closedError();
    return this.openDescriptor;
  }

  private closedError(): Error {
    return Object.assign(new Error(`EBADF: ${this.path} is closed`), { code: 'EBADF' });
  }

  size(): number {
    return fs.fstatSync(this.descriptor).size;
  }

  readAt(target: Uint8Array, position: number): number {
    let done = 0;
    while (done < target.length) {
      const count = fs.readSync(
        this.descriptor,
        target,
        done,
        target.length - done,
        position + done,
      );
      if (count === 0) break;
      done += count;
    }
    return done;
  }

  async readAtAsync(target: Uint8Array, position: number): Promise<number> {
    let done = 0;
    while (done < target.length) {
      const length = target.length - done;
      const { bytesRead } = await read(this.descriptor, target, done, length, position + done);
      if (bytesRead === 0) break;
      done += bytesRead;
    }
    return done;
  }

  async writeAt(source: Uint8Array, position: number, mayBlock = false): Promise<void> {
    let done =
      mayBlock && quickWrites.takes(source.length)
        ? quickWrites.write(this.descriptor, source, position)
        : 0;
    while (done < source.length) {
      const from = done;
      done += await inPool<number>((end) =>
        fs.write(this.descriptor, source, from, source.length - from, position + from, end),
      );
    }
  }

  async writevAt(sources: readonly Uint8Array[], position: number): Promise<void> {
    for (let first = 0; first < sources.length; first += MAX_VECTORS) {
      const part = sources.slice(first, first + MAX_VECTORS);
      let done = await inPool<number>((end) => fs.writev(this.descriptor, part, position, end));
      // Short writes are rare (a signal or a nearly full disk), so finish one buffer at a time.
      for (const source of part) {
        if (done >= source.length) {
          done -= source.length;
        } else {
          await this.writeAt(source.subarray(done), position + done);
          done = 0;
        }
        position += source.length;
      }
    }
  }

  truncate(size: number): Promise<void> {
    return inPool((done) => fs.ftruncate(this.descriptor, size, done));
  }

  datasync(mayBlock = false): Promise<void> {
    if (this.closed) return Promise.reject(this.closedError());
    if (!mayBlock) return syncInPool(this.descriptor);
    return quickSyncs.sync(this.descriptor);
  }

  async close(): Promise<void> {
    if (this.closed) return;
    this.closed = true;
    await inPool((done) => fs.close(this.openDescriptor, done));
  }
}
