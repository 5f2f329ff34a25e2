// Tells a lightly loaded process from a busy one. A busy one saves CPU by batching work until the
// end of the event-loop iteration. With little load there is nothing to batch, and each additional
// iteration costs two system calls and a call into JavaScript.
import { performance } from 'node:perf_hooks';

const WINDOW_MS = 100;
const LIGHT_UTILIZATION = 0.3;

export interface LoopTimes {
  nowMs(): number;
  /** The total time that the event loop has waited for events. */
  idleMs(): number;
}

export class LoadMeter {
  private readonly times: LoopTimes;
  private windowStartMs = 0;
  private idleBeforeMs = 0;
  private wasLight = false;

  constructor(times: LoopTimes) {
    this.times = times;
  }

  /** Whether the event loop was mostly idle in the last window. It needs no timer. */
  get isLight(): boolean {
    const nowMs = this.times.nowMs();
    const elapsedMs = nowMs - this.windowStartMs;
    if (elapsedMs < WINDOW_MS) return this.wasLight;
    const idleMs = this.times.idleMs();
    this.wasLight = 1 - (idleMs - this.idleBeforeMs) / elapsedMs < LIGHT_UTILIZATION;
    this.windowStartMs = nowMs;
    this.idleBeforeMs = idleMs;
    return this.wasLight;
  }
}

export const eventLoopLoad = new LoadMeter({
  nowMs: () => performance.now(),
  idleMs: () => performance.nodeTiming.idleTime,
});

const RESOLVED = Promise.resolve();
/**
 * Longer than the chain from an applied write to its response, which shares a write with events.
 */
const PROMISE_DEPTH = 8;

/** See `Clock.afterBatch`. */
export function afterBatch(callback: () => void, load: Pick<LoadMeter, 'isLight'>): void {
  if (load.isLight) afterPromises(callback, PROMISE_DEPTH);
  else setImmediate(callback);
}

/** process.nextTick would wait for chains of any length, but costs 3% of a write's CPU time. */
function afterPromises(callback: () => void, depth: number): void {
  void RESOLVED.then(depth === 1 ? callback : () => afterPromises(callback, depth - 1));
}
