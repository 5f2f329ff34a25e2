// Measures and frees the memory that the process really holds. The member's own counts miss garbage,
// idle buffers, and what the allocator keeps.
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { freeIdleBlocks } from '../../base/memory-pool.ts';
import type { ResidentMemory } from '../../base/world.ts';
import { mallocTrim } from './idle-memory.ts';

/** Full collections pause the member for at most a fifth of the time. */
export const FULL_PAUSE_FACTOR = 4;
/** The rest is for the kernel's socket buffers, and for writes on their way to the disk. */
const USABLE_SHARE = 15 / 16;
/** Each event of a large revision asks, and a measurement is a system call. */
const SAMPLE_MS = 20;

export interface MeasuredProcess {
  readonly totalBytes: number;
  residentBytes(): number;
  /** Returns everything that is unused to the operating system. */
  reclaim(): void;
  monotonicMs(): number;
}

export function residentMemoryOf(target: MeasuredProcess): ResidentMemory {
  const usableBytes = USABLE_SHARE * target.totalBytes;
  let sample = { keptBytes: 0, untilMs: 0 };
  let reclaimed = { keptBytes: 0, untilMs: 0 };
  return {
    hasRoom(bytes, returnedBytes) {
      const startMs = target.monotonicMs();
      const keptBytes = (): number => target.residentBytes() - returnedBytes;
      if (startMs >= sample.untilMs)
        sample = { keptBytes: keptBytes(), untilMs: startMs + SAMPLE_MS };
      if (sample.keptBytes + bytes <= usableBytes) return true;
      if (startMs >= reclaimed.untilMs) {
        target.reclaim();
        const endMs = target.monotonicMs();
        const untilMs = endMs + FULL_PAUSE_FACTOR * (endMs - startMs);
        reclaimed = { keptBytes: keptBytes(), untilMs };
      }
      return reclaimed.keptBytes + bytes <= usableBytes;
    },
  };
}

export const residentMemory = (totalBytes: number): ResidentMemory =>
  residentMemoryOf({
    totalBytes,
    residentBytes: () => process.memoryUsage.rss(),
    reclaim: () => reclaim(true),
    monotonicMs: () => performance.now(),
  });

type Collect = (options?: { type: 'minor' }) => void;
let collect: Collect | undefined;
let trim: (() => void) | undefined;

/** Without glibc, the allocator returns free pages automatically. */
export async function prepareToReclaim(): Promise<void> {
  trim = await mallocTrim().catch(() => undefined);
}

export const bufferBytes = (): number => getHeapStatistics().external_memory;

export const collectYoung = (): void => (collect ??= exposedCollect())({ type: 'minor' });

/** @param isFull also collects the old generation, which takes long if it is full of keys */
export function reclaim(isFull: boolean): void {
  freeIdleBlocks();
  if (isFull) (collect ??= exposedCollect())();
  // This also waits for the thread that frees the buffers.
  collectYoung();
  trim?.();
}

/** The flag defines `gc` only in contexts that are created afterwards. */
function exposedCollect(): Collect {
  setFlagsFromString('--expose-gc');
  return runInNewContext('gc') as Collect; // V8's gc extension
}
