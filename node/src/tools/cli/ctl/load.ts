// The load generator for check perf and check datascale: writes random keys concurrently and
// measures latency.
import { randomBytes } from 'node:crypto';
import { performance } from 'node:perf_hooks';
import { setTimeout } from 'node:timers/promises';
import { messageOf } from '../../../foundation/base/index.ts';

interface Writer {
  put(key: Uint8Array, value: Uint8Array, options: { timeoutMs: number }): Promise<unknown>;
}

export interface Load {
  readonly prefix: string;
  readonly keyBytes: number;
  readonly valueBytes: number;
  /** Number of concurrent puts. */
  readonly clients: number;
  /** The total, the rate and the duration are unlimited by default. */
  readonly puts?: number;
  readonly putsPerSecond?: number;
  readonly durationMs?: number;
  readonly signal: AbortSignal;
}

export interface LoadResult {
  readonly putsPerSecond: number;
  readonly slowestSeconds: number;
  readonly deviationSeconds: number;
  /** Number of occurrences of each error. */
  readonly errors: ReadonlyMap<string, number>;
  /** Event loop utilization of this process. */
  readonly busy: number;
}

const RANDOM_BYTES = 9;

/** @param connections the puts are distributed across these */
export async function runLoad(connections: readonly Writer[], load: Load): Promise<LoadResult> {
  const { prefix, keyBytes, signal } = load;
  const value = new Uint8Array(load.valueBytes);
  const rest = Buffer.alloc(keyBytes - RANDOM_BYTES);
  const latencies: number[] = [];
  const errors = new Map<string, number>();
  const beganMs = performance.now();
  const before = performance.eventLoopUtilization();
  const turns = pace(load, beganMs);
  const work = async (client: Writer): Promise<void> => {
    while (!signal.aborted && (await turns())) {
      const key = Buffer.concat([Buffer.from(prefix), randomBytes(RANDOM_BYTES), rest]);
      const sentMs = performance.now();
      try {
        await client.put(key, value, { timeoutMs: Infinity });
        latencies.push((performance.now() - sentMs) / 1000);
      } catch (error) {
        const text = messageOf(error);
        errors.set(text, (errors.get(text) ?? 0) + 1);
      }
    }
  };
  const workers = Array.from(
    { length: load.clients },
    (_, i) => connections[i % connections.length],
  );
  await Promise.all(workers.map((client) => client && work(client)));
  const seconds = (performance.now() - beganMs) / 1000;
  return {
    ...spread(latencies),
    putsPerSecond: latencies.length / seconds,
    errors,
    busy: performance.eventLoopUtilization(before).utilization,
  };
}

/**
 * Returns a function that waits until the next put is due, and returns false when the load is
 * complete.
 */
function pace(load: Load, beganMs: number): () => Promise<boolean> {
  const { puts = Infinity, putsPerSecond = Infinity, durationMs = Infinity } = load;
  let left = puts;
  let nextMs = beganMs;
  return async () => {
    const nowMs = performance.now();
    const turnMs = Math.max(nextMs, nowMs);
    if (left <= 0 || turnMs - beganMs >= durationMs) return false;
    left--;
    nextMs = turnMs + 1000 / putsPerSecond;
    if (turnMs > nowMs) await setTimeout(turnMs - nowMs);
    return true;
  };
}

function spread(
  seconds: readonly number[],
): Pick<LoadResult, 'slowestSeconds' | 'deviationSeconds'> {
  const count = Math.max(1, seconds.length);
  const mean = seconds.reduce((sum, one) => sum + one, 0) / count;
  const squares = seconds.reduce((sum, one) => sum + (one - mean) ** 2, 0);
  return {
    slowestSeconds: seconds.reduce((most, one) => Math.max(most, one), 0),
    deviationSeconds: Math.sqrt(squares / count),
  };
}
