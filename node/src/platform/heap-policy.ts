// Tunes how much the heap may grow between full garbage collections.
//
// V8 runs a full collection once the heap, including buffers, has grown by a few tens of percent.
// With 25 MB of mostly static objects, the buffers of 1,500 to 4,000 writes were enough to trigger
// one, and a third of each write's CPU time went to collections that freed almost nothing.
import { PerformanceObserver, constants } from 'node:perf_hooks';
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { memoryLimits } from './memory-limits.ts';

/** The garbage allowed on top of the live heap. */
const GARBAGE_BYTES = 48 * 1024 * 1024;
/** While collections are rare anyway, a few more cost almost nothing. */
const LIGHT_GARBAGE_BYTES = 8 * 1024 * 1024;
/** A collection takes about 20 ms, which is 0.5% of this. */
const RARE_INTERVAL_MS = 4_000;
/** V8's own maximum, used for heaps that are slow to collect. */
const MAX_PERCENT = 400;
/** Above this, V8 decides, because it rarely lets a large heap grow more. */
const TIGHT_PERCENT = 150;
const MIN_PERCENT = 10;
/** Node.js itself and the young generation. */
const OTHER_BYTES = 128 * 1024 * 1024;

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

/** Adjusts the percentage after each full collection. V8 applies it after the following one. */
export function tuneHeapGrowth(): void {
  const { totalBytes } = memoryLimits();
  let appliedPercent = -1;
  let garbageBytes = LIGHT_GARBAGE_BYTES;
  let collectedMs = -Infinity;
  const adjust = (): void => {
    const { used_heap_size: liveBytes, external_memory: bufferBytes } = getHeapStatistics();
    const freeBytes = totalBytes - liveBytes - bufferBytes - OTHER_BYTES;
    const percent = growingPercent(liveBytes, freeBytes, garbageBytes);
    if (percent === appliedPercent) return;
    appliedPercent = percent;
    setFlagsFromString(`--heap-growing-percent=${percent}`);
  };
  adjust();
  new PerformanceObserver((list) => {
    for (const entry of list.getEntries()) {
      const { detail } = entry as GcEntry; // only gc entries are observed
      if (detail.kind !== constants.NODE_PERFORMANCE_GC_MAJOR) continue;
      garbageBytes = nextGarbageBytes(garbageBytes, entry.startTime - collectedMs);
      collectedMs = entry.startTime;
      adjust();
    }
  }).observe({ type: 'gc' });
}
