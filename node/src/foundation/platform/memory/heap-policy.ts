// Tunes how much the heap may grow between full garbage collections.
//
// V8 runs a full collection once the heap, including buffers, has grown by a few tens of percent.
// With 25 MB of mostly static objects, the buffers of 1,500 to 4,000 writes were enough to trigger
// one, and a third of each write's CPU time went to collections that freed almost nothing.
import { PerformanceObserver, constants, performance } from 'node:perf_hooks';
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { memoryLimits } from './memory-limits.ts';

/** The garbage allowed on top of the live heap. */
const GARBAGE_BYTES = 48 * 1024 * 1024;
/** While collections are rare anyway, a few more cost almost nothing. */
const LIGHT_GARBAGE_BYTES = 8 * 1024 * 1024;
/** A collection takes about 80 ms of CPU time on all threads, which is 0.8% of this. */
const RARE_INTERVAL_MS = 10_000;
const BUSY_UTILIZATION = 0.5;
/** V8's own maximum, used for heaps that are slow to collect. */
const MAX_PERCENT = 400;
/** Above this, V8 decides, because it rarely lets a large heap grow more. */
const TIGHT_PERCENT = 150;
const MIN_PERCENT = 10;
/** Node.js itself and the young generation. */
const OTHER_BYTES = 128 * 1024 * 1024;
/** The process can grow this much before a new percentage takes effect. */
const NEAR_LIMIT_BYTES = 192 * 1024 * 1024;

type GcEntry = PerformanceEntry & { readonly detail: { readonly kind: number } };

/**
 * The percentage by which the heap may grow. 0 leaves it to V8's own heuristic, because the same
 * percentage of a large heap would be too much memory. V8 ignores memory outside the heap, so when
 * little is free, growth is limited to half of it.
 */
export function growingPercent(
  liveBytes: number,
  freeBytes = Infinity,
  garbageBytes = GARBAGE_BYTES,
): number {
  if (liveBytes <= GARBAGE_BYTES)
    return Math.min(Math.floor((100 * garbageBytes) / liveBytes), MAX_PERCENT);
  const affordable = Math.floor((50 * freeBytes) / liveBytes);
  return affordable < TIGHT_PERCENT ? Math.max(affordable, MIN_PERCENT) : 0;
}

/** The garbage to allow next, given how long the current allowance lasted. */
export function nextGarbageBytes(garbageBytes: number, intervalMs: number): number {
  const wantedBytes = (garbageBytes * RARE_INTERVAL_MS) / Math.max(intervalMs, 1);
  return Math.min(Math.max(wantedBytes, LIGHT_GARBAGE_BYTES), GARBAGE_BYTES);
}

/**
 * V8 applies the percentage at the end of the next full collection. Waiting for collections to
 * become frequent would therefore cost a burst of requests two more of them, so the young
 * generation's collections also check whether the event loop is busy.
 */
export function tuneHeapGrowth(): void {
  const { totalBytes } = memoryLimits();
  let appliedPercent = -1;
  let garbageBytes = LIGHT_GARBAGE_BYTES;
  let collectedMs = -Infinity;
  let heap = getHeapStatistics();
  // TLS connections are mostly outside the heap and its buffers.
  let isNearLimit = false;
  let loop = performance.eventLoopUtilization();
  const adjust = (isBusy: boolean): void => {
    const { used_heap_size: liveBytes, external_memory: bufferBytes } = heap;
    const freeBytes = isNearLimit ? 0 : totalBytes - liveBytes - bufferBytes - OTHER_BYTES;
    const percent = growingPercent(liveBytes, freeBytes, isBusy ? GARBAGE_BYTES : garbageBytes);
    if (percent === appliedPercent) return;
    appliedPercent = percent;
    setFlagsFromString(`--heap-growing-percent=${percent}`);
  };
  adjust(false);
  new PerformanceObserver((list) => {
    for (const entry of list.getEntries()) {
      const { detail } = entry as GcEntry; // only gc entries are observed
      if (detail.kind !== constants.NODE_PERFORMANCE_GC_MAJOR) continue;
      garbageBytes = nextGarbageBytes(garbageBytes, entry.startTime - collectedMs);
      collectedMs = entry.startTime;
      heap = getHeapStatistics();
      isNearLimit = process.memoryUsage.rss() > totalBytes - NEAR_LIMIT_BYTES;
    }
    const before = loop;
    loop = performance.eventLoopUtilization();
    adjust(performance.eventLoopUtilization(loop, before).utilization > BUSY_UTILIZATION);
  }).observe({ type: 'gc' });
}
