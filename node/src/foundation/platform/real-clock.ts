// The system clock and random number generator.
import { randomBytes, randomFillSync } from 'node:crypto';
import type { Clock, Random, Timer } from '../base/world.ts';
import { afterBatch, eventLoopLoad } from './load.ts';

/** setTimeout fires immediately for delays above 2^31 − 1 ms. */
const MAX_TIMEOUT_MS = 2 ** 31 - 1;

class RealTimer implements Timer {
  private handle: ReturnType<typeof setTimeout>;

  constructor(delayMs: number, callback: () => void) {
    this.handle = this.start(delayMs, callback);
  }

  cancel(): void {
    clearTimeout(this.handle);
  }

  private start(delayMs: number, callback: () => void): ReturnType<typeof setTimeout> {
    if (delayMs <= MAX_TIMEOUT_MS) return setTimeout(callback, delayMs);
    return setTimeout(() => {
      this.handle = this.start(delayMs - MAX_TIMEOUT_MS, callback);
    }, MAX_TIMEOUT_MS);
  }
}

export const realClock: Clock = {
  wallMs: () => Date.now(),
  monotonicMs: () => performance.now(),
  after: (delayMs, callback) => new RealTimer(delayMs, callback),
  yieldNow: () => new Promise((resolve) => setImmediate(resolve)),
  soon: (callback) => void setImmediate(callback),
  afterBatch: (callback) => afterBatch(callback, eventLoopLoad),
};

/** A clock whose timers do not keep the process running. Use it only for short delays. */
export const backgroundClock: Clock = {
  ...realClock,
  after(delayMs, callback) {
    const handle = setTimeout(callback, delayMs).unref();
    return { cancel: () => clearTimeout(handle) };
  },
};

// Requesting four bytes from the kernel takes a microsecond. A pool reduces that to a nanosecond.
const pool = new Uint32Array(1024);
let poolPosition = pool.length;

export const realRandom: Random = {
  uint32() {
    if (poolPosition === pool.length) {
      randomFillSync(pool);
      poolPosition = 0;
    }
    return pool[poolPosition++] ?? 0;
  },
  bytes: (length) => new Uint8Array(randomBytes(length)),
};
