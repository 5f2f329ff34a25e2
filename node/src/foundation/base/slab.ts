// Carves many short byte strings out of one allocation. Allocating costs more than copying, and the
// garbage collector has fewer objects to track.
import { uninitializedBytes } from './bytes.ts';
import type { MemoryPool } from './memory-pool.ts';
import { EMPTY_BYTES } from './text.ts';

const NEW_BYTES = 65_536;

export class Slab {
  private readonly pool: MemoryPool | undefined;
  /** Longer strings get their own allocation. */
  private readonly maxBytes: number;
  private readonly taken: Uint8Array[] = [];
  private bytes: Uint8Array = EMPTY_BYTES;
  private used = 0;

  /** With a pool, allocations are valid until `reset`. Without one they stay valid indefinitely. */
  constructor(pool?: MemoryPool) {
    this.pool = pool;
    this.maxBytes = pool?.pieceBytes ?? NEW_BYTES / 4;
  }

  /** Returns uninitialized bytes for the caller's exclusive use. */
  take(length: number): Uint8Array {
    if (length > this.maxBytes) return uninitializedBytes(length);
    if (this.used + length > this.bytes.length) {
      this.bytes = this.pool?.take() ?? new Uint8Array(NEW_BYTES);
      if (this.pool !== undefined) this.taken.push(this.bytes);
      this.used = 0;
    }
    const start = this.used;
    this.used += length;
    return this.bytes.subarray(start, this.used);
  }

  copy(source: Uint8Array): Uint8Array {
    const copy = this.take(source.length);
    copy.set(source);
    return copy;
  }

  /** Releases all pieces to the pool. Later allocations use new ones. */
  reset(): void {
    for (const piece of this.taken.splice(0).reverse()) this.pool?.release(piece);
    this.bytes = EMPTY_BYTES;
    this.used = 0;
  }
}
