// Makes V8 deterministic, and prevents garbage collection during a measurement.
import { inspect } from 'node:util';
import { GCProfiler } from 'node:v8';

/** A batch and its warm-up must fit in the young generation. */
const YOUNG_MEGABYTES = 256;

export const V8_FLAGS: readonly string[] = [
  '--expose-gc',
  `--min-semi-space-size=${YOUNG_MEGABYTES}`,
  `--max-semi-space-size=${YOUNG_MEGABYTES}`,
  // Array buffers count as old objects and would trigger a full collection.
  '--no-incremental-marking',
  '--initial-heap-size=4096',
  '--max-old-space-size=4096',
  // Optimization must not depend on the machine's load.
  '--single-threaded',
  '--hash-seed=1',
  '--random-seed=1',
  // Folding would merge adjacent allocations and distort their count.
  '--no-enable-allocation-folding',
  '--no-turbo-allocation-folding',
  '--maglev-allocation-folding=0',
  '--sampling-heap-profiler-suppress-randomness',
  '--disable-warning=ExperimentalWarning',
];

/** Allocations of an inlined function are attributed to its caller. */
export const NO_INLINING: readonly string[] = [
  '--no-turbo-inlining',
  '--no-maglev-inlining',
  '--max-maglev-inlined-bytecode-size-small=0',
];

/**
 * Bytes in use on the heap and outside of it (array buffers). Exact with the flags above, up to a
 * constant.
 */
export function usedBytes(): number {
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}

/**
 * Call only before the warm-up: it discards unused object shapes and the code optimized for them.
 */
export function collectGarbage(): void {
  gc({ type: 'major' });
}

/** Empties the young generation. */
export function makeRoom(): void {
  gc({ type: 'minor' });
}

function gc(options: { type: 'major' | 'minor' }): void {
  if (globalThis.gc === undefined) throw new Error('V8 runs without --expose-gc');
  globalThis.gc(options);
}

/** @throws Error if a collection ran, which would invalidate the measurement */
export async function withoutCollection<T>(work: () => Promise<T>): Promise<T> {
  const profiler = new GCProfiler();
  profiler.start();
  const result = await work();
  const { statistics } = profiler.stop();
  const first = statistics[0];
  if (first !== undefined) {
    const shown = inspect({ type: first.gcType, collections: statistics.length });
    throw new Error(
      `garbage was collected while it was measured, so make \`calls\` less: ${shown}`,
    );
  }
  return result;
}
