// A pool of fixed-size buffers for large responses, connection output and large values that await a
// commit. Fresh memory is expensive: the kernel zeroes each page, and V8 marks the whole heap for
// every 30 MB allocated. Without the pool, a 100 kB put uses 40% more CPU and a list of 50,000 keys
// 60% more.
import { present } from './assert.ts';
import { freeBuffer, reportAllocation } from './bytes.ts';
import type { Clock, Timer } from './world.ts';

/** Size of the first block, which is never freed. */
const KEPT_BYTES = 4 * 1024 * 1024;
/**
 * Size of additional blocks. glibc's malloc uses a dedicated mmap above 32 MiB, so untouched pages
 * cost nothing and freeing the block returns its memory to the OS. Smaller blocks would be
 * retained.
 */
const BLOCK_BYTES = 32 * 1024 * 1024 + 1;
/** A block is freed after being unused for this long. */
const IDLE_MS = 2000;

interface Block {
  readonly buffer: ArrayBuffer;
  readonly pieceCount: number;
  /** Used as a stack, so that most pages stay untouched under light load. */
  readonly free: Uint8Array[];
  /** Reset on each check for idle blocks. */
  wasUsed: boolean;
}

const isFree = (block: Block): boolean => block.free.length === block.pieceCount;

/** The pools that may have an unused block. */
const waitingPools = new Set<MemoryPool>();

/** For a process that is short of memory, and cannot wait until they have been idle. */
export function freeIdleBlocks(): void {
  for (const pool of waitingPools) pool.freeBlocks(() => true);
}

export class MemoryPool {
  readonly pieceBytes: number;
  private readonly clock: Clock;
  /** Older blocks are used first, so that newer ones become idle. */
  private readonly blocks = new Map<ArrayBufferLike, Block>();
  private timer: Timer | undefined = undefined;

  constructor(clock: Clock, pieceBytes: number) {
    this.clock = clock;
    this.pieceBytes = pieceBytes;
  }

  /** Returns an uninitialized piece. The caller must release it, or its block is never freed. */
  take(): Uint8Array {
    const block = this.blockWithFreePiece();
    block.wasUsed = true;
    return present(block.free.pop(), 'the block has a free piece');
  }

  /** The caller must not use the piece afterwards. */
  release(piece: Uint8Array): void {
    const block = present(
      this.blocks.get(piece.buffer),
      'a piece is released to the pool it came from',
    );
    block.free.push(piece);
    if (this.blocks.size > 1 && isFree(block)) this.freeIdleLater();
  }

  /**
   * Cancels the timer so that it does not keep the process alive. The blocks are left to the
   * garbage collector.
   */
  close(): void {
    this.timer?.cancel();
    waitingPools.delete(this);
  }

  /** Frees the unused blocks that `isDue` accepts, except for the first. */
  freeBlocks(isDue: (block: Block) => boolean): void {
    for (const block of [...this.blocks.values()].slice(1).filter(isFree).filter(isDue)) {
      this.blocks.delete(block.buffer);
      freeBuffer(block.buffer);
    }
  }

  private blockWithFreePiece(): Block {
    for (const block of this.blocks.values()) if (block.free.length > 0) return block;
    const { pieceBytes } = this;
    const pieceCount = Math.ceil((this.blocks.size === 0 ? KEPT_BYTES : BLOCK_BYTES) / pieceBytes);
    reportAllocation(pieceCount * pieceBytes);
    const buffer = new ArrayBuffer(pieceCount * pieceBytes);
    const block: Block = { buffer, pieceCount, free: [], wasUsed: true };
    for (let at = pieceCount - 1; at >= 0; at--)
      block.free.push(new Uint8Array(buffer, at * pieceBytes, pieceBytes));
    this.blocks.set(buffer, block);
    return block;
  }

  private freeIdleLater(): void {
    if (this.timer !== undefined) return;
    waitingPools.add(this);
    this.timer = this.clock.after(IDLE_MS, () => {
      this.timer = undefined;
      waitingPools.delete(this);
      this.freeBlocks((block) => {
        if (!block.wasUsed) return true;
        block.wasUsed = false;
        this.freeIdleLater();
        return false;
      });
    });
  }
}
