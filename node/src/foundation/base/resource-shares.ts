// How much of a member's memory each budget gets. docs/reference/memory.md lists them all.
import type { MemoryLimits } from './world.ts';

const KIB = 1024;
const MIB = 1024 * KIB;
/** What a member needs without clients or data. */
const BASE_BYTES = 160 * MIB;

export interface ResourceShares {
  /** Requests and responses get the member's headroom, but at least this much. */
  readonly requestBytes: number;
  readonly watcherBytes: number;
  /**
   * With TLS and a watch, each takes about 90 KB, mostly outside the heap. One without TLS counts
   * half.
   */
  readonly connections: number;
  /** Streams, and calls that wait for a lock. Each takes about 7 KB of the heap. */
  readonly longCalls: number;
  /** Each takes about 1 MB. */
  readonly snapshotDownloads: number;
  /** Each takes about 200 bytes of the heap. */
  readonly simpleTokens: number;
}

export function resourceShares(memory?: MemoryLimits): ResourceShares {
  const totalBytes = memory?.totalBytes ?? Infinity;
  const spareBytes = Math.max(totalBytes - BASE_BYTES, totalBytes / 4);
  // The heap's own limit can exceed what the container has left.
  const heapBytes = Math.min(memory?.heapBytes ?? Infinity, spareBytes * 0.75);
  const least = (...values: number[]): number => Math.floor(Math.min(...values));
  return {
    requestBytes: least(160 * MIB, Math.max(32 * MIB, heapBytes / 8)),
    watcherBytes: least(300 * MIB, heapBytes / 5),
    connections: least(heapBytes / (72 * KIB)),
    longCalls: least(heapBytes / (32 * KIB)),
    snapshotDownloads: least(64, totalBytes / (16 * MIB)),
    simpleTokens: least(1_000_000, heapBytes / (4 * KIB)),
  };
}
