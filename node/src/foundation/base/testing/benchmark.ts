// The interface between `*.bench.ts` files and `npm run bench:micro`.

/**
 * One measured call. Its result is retained until the next call so that the compiler cannot
 * optimize the work away. A promise is awaited, which allocates about 100 bytes, so an async call
 * should perform many operations.
 */
export type Operation = (call: number) => unknown;

export interface Benchmark {
  /** All results are divided by this number. Default: 1. */
  readonly operationsPerCall?: number;
  /** Calls per measurement. Default: 1,000. Use fewer if a call allocates more than 5 KB. */
  readonly calls?: number;
  /** Unmeasured setup. The state must not grow significantly during the calls. */
  start(): Operation | Promise<Operation>;
}

/** Keyed by module and operation, for example `wire decode a put of 256 B`. */
export type Benchmarks = Readonly<Record<string, Benchmark>>;
