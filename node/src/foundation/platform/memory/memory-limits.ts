// Detects the memory limits of this process.
import { totalmem } from 'node:os';
import { getHeapStatistics } from 'node:v8';
import type { MemoryLimits } from '../../base/world.ts';

/** V8's default on a large machine. It is lower on small ones. */
const DEFAULT_SEMI_SPACE_MIB = 32;

export function memoryLimits(): MemoryLimits {
  const options = [process.env['NODE_OPTIONS'] ?? '', ...process.execArgv].join(' ');
  return {
    heapBytes: oldSpaceBytes(getHeapStatistics().heap_size_limit, options),
    // Without a cgroup limit this is 0 or the largest 64-bit number.
    totalBytes: Math.min(totalmem(), process.constrainedMemory() || Infinity),
  };
}

/** V8's limit includes three semi-spaces for new objects, which long-lived data cannot use. */
function oldSpaceBytes(heapLimitBytes: number, options: string): number {
  const given = [...options.matchAll(/--max[-_]semi[-_]space[-_]size=(\d+)/g)].at(-1)?.[1];
  const youngBytes = 3 * Number(given ?? DEFAULT_SEMI_SPACE_MIB) * 1024 ** 2;
  return Math.max(heapLimitBytes - youngBytes, heapLimitBytes / 4);
}
