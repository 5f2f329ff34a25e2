// Frees large, short-lived buffers with collections of the young generation.
//
// V8 schedules those by the size of the objects, and a buffer's object is tiny. Under large writes,
// the buffers therefore pile up until they trigger a full collection, which takes fifty times as
// long: a quarter of the CPU time of a 1 MB put.
//
// Near the memory limit, the collection is a full one. The buffers of a large response are old once
// it is sent, and the budget gives their memory to the next response before V8 would free them.
// glibc then keeps what was freed, which neither the heap nor a larger buffer can reuse.
import { observeAllocations } from '../../base/bytes.ts';
import { freeIdleBlocks } from '../../base/memory-pool.ts';
import { memoryLimits } from './memory-limits.ts';
import {
  FULL_PAUSE_FACTOR,
  bufferBytes,
  collectYoung,
  prepareToReclaim,
  reclaim,
} from './resident-memory.ts';

/** Reading the heap's statistics for every buffer would cost too much. */
const CHECK_BYTES = 2 * 1024 * 1024;
/**
 * A buffer that survives two collections leaves the young generation, so this exceeds what a single
 * member's log holds. V8 starts a full collection at about twice as much.
 */
const GROWTH_BYTES = 12 * 1024 * 1024;
/** V8 alone lets about this much garbage pile up. */
const NEAR_LIMIT_BYTES = 128 * 1024 * 1024;

export interface BufferHeap {
  /** The memory of all buffers that have not been freed. */
  bufferBytes(): number;
  collectYoung(): void;
  /** Returns the memory of all dropped buffers to the operating system. */
  collectAll(): void;
  /** Whether the process is near its limit once it has allocated this much more. */
  isNearLimit(addedBytes: number): boolean;
  monotonicMs(): number;
}

/** Returns a function to call with the size of each allocation. */
export function youngBufferCollector(heap: BufferHeap): (bytes: number) => void {
  let uncheckedBytes = 0;
  let lowestBytes = Infinity;
  let nextFullMs = 0;
  return (bytes) => {
    uncheckedBytes += bytes;
    if (uncheckedBytes < CHECK_BYTES) return;
    uncheckedBytes = 0;
    // The next check would come too late for a buffer of this size.
    if (bytes >= GROWTH_BYTES && heap.isNearLimit(bytes)) return heap.collectAll();
    const heldBytes = heap.bufferBytes();
    lowestBytes = Math.min(lowestBytes, heldBytes);
    if (heldBytes - lowestBytes < GROWTH_BYTES) return;
    const startMs = heap.monotonicMs();
    if (startMs >= nextFullMs && heap.isNearLimit(bytes)) {
      heap.collectAll();
      const endMs = heap.monotonicMs();
      nextFullMs = endMs + FULL_PAUSE_FACTOR * (endMs - startMs);
    } else heap.collectYoung();
    // Another thread frees the buffers, so the next check sets the new level.
    lowestBytes = Infinity;
  };
}

export function collectYoungBuffers(): void {
  const { totalBytes } = memoryLimits();
  void prepareToReclaim();
  observeAllocations(
    youngBufferCollector({
      bufferBytes,
      collectYoung,
      // A heap that is full of keys takes long to mark, and has few buffers to free.
      collectAll: () => reclaim(bufferBytes() > totalBytes / 8),
      isNearLimit(addedBytes) {
        const isNear = () => process.memoryUsage.rss() + addedBytes > totalBytes - NEAR_LIMIT_BYTES;
        if (!isNear()) return false;
        freeIdleBlocks();
        return isNear();
      },
      monotonicMs: () => performance.now(),
    }),
  );
}
