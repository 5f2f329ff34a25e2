// Returns free memory to the operating system when the process is idle.
//
// glibc's malloc only shrinks its heaps from the top. V8's optimizing compiler allocates about
// 20 MiB for a moment, and any buffer that is allocated meanwhile keeps all of that resident.
import { performance } from 'node:perf_hooks';

const INTERVAL_MS = 2000;
/** A busier process would fault the same pages in again. */
const IDLE_UTILIZATION = 0.3;
/** Trimming visits every free chunk, so it is skipped while memory usage is stable. */
const CHANGE_BYTES = 1024 * 1024;

export interface Trimmable {
  /** The share of time that the event loop was busy since the previous call. */
  utilization(): number;
  residentBytes(): number;
  trim(): void;
}

/** Returns a function to call periodically. */
export function idleTrimmer(target: Trimmable): () => void {
  let trimmedBytes = 0;
  return () => {
    if (target.utilization() > IDLE_UTILIZATION) return;
    // A decrease counts too: V8 has shrunk its heap, and has freed buffers in the same collection.
    if (Math.abs(target.residentBytes() - trimmedBytes) < CHANGE_BYTES) return;
    target.trim();
    trimmedBytes = target.residentBytes();
  };
}

/** Does nothing without glibc. Other allocators release free pages automatically. */
export async function trimMemoryWhenIdle(): Promise<void> {
  const trim = await mallocTrim().catch(() => undefined);
  if (trim === undefined) return;
  let previous = performance.eventLoopUtilization();
  const utilization = (): number => {
    const before = previous;
    previous = performance.eventLoopUtilization();
    return performance.eventLoopUtilization(previous, before).utilization;
  };
  const residentBytes = (): number => process.memoryUsage.rss();
  setInterval(idleTrimmer({ utilization, residentBytes, trim }), INTERVAL_MS).unref();
}

/** @throws Error without glibc or node:ffi */
export async function mallocTrim(): Promise<() => void> {
  const { dlopen } = await import('node:ffi');
  const { functions } = dlopen(null, { malloc_trim: { arguments: ['u64'], return: 'i32' } });
  return () => void functions.malloc_trim(0n);
}
