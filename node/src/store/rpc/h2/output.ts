// A connection's output buffer for one event-loop iteration: large parts are referenced, and small
// ones are packed into slabs.
import type { Writable } from 'node:stream';
import { empty, pushAll } from '../../../foundation/base/lists.ts';
import { MemoryPool } from '../../../foundation/base/memory-pool.ts';
import { EMPTY_BYTES } from '../../../foundation/base/text.ts';
import type { Clock } from '../../../foundation/base/world.ts';

/** Fits a few maximum-size frames. */
export const SLAB_BYTES = 128 * 1024;
/** Fits a connection's typical output per iteration. */
export const SMALL_SLAB_BYTES = 8 * 1024;
/** Up to this size, concatenating the parts is cheaper than a vectored write. */
const JOIN_BYTES = 16 * 1024;
/** Parts up to this size are copied into a slab. */
const COPIED_BYTES = 1024;

/** Slab pools shared by all connections of a server. */
export type OutputMemory = Readonly<Record<'small' | 'large', MemoryPool>>;

export const outputMemory = (clock: Clock): OutputMemory => ({
  small: new MemoryPool(clock, SMALL_SLAB_BYTES),
  large: new MemoryPool(clock, SLAB_BYTES),
});

export class Output {
  /** Bytes waiting to be written. */
  bytes = 0;
  /** The write offset in the slab returned by `reserve`. */
  at = 0;
  private readonly socket: Writable;
  private readonly memory: OutputMemory;
  private parts: Uint8Array[] = [];
  private slabs: Uint8Array[] = [];
  /** Called once the buffered output has been written. */
  private waiters: (() => void)[] = [];
  /** Waiters whose bytes have been passed to the socket but not yet written. */
  private handedOver: (() => void)[] = [];
  private isClosed = false;
  private slab: Uint8Array | undefined = undefined;
  /** Start of the current slab's bytes that are not yet in `parts`. */
  private start = 0;
  /** Small slabs that the socket may still be reading. */
  private unwritten: Uint8Array[] = [];

  constructor(socket: Writable, memory: OutputMemory) {
    this.socket = socket;
    this.memory = memory;
  }

  push(part: Uint8Array): void {
    const { length } = part;
    if (length <= COPIED_BYTES) {
      this.reserve(length).set(part, this.at);
      this.placed(length);
      return;
    }
    this.bytes += length;
    if (this.slab !== undefined) this.closePart(this.slab);
    this.parts.push(part);
  }

  /**
   * Returns a slab with `bytes` (at most SLAB_BYTES) free at `at`. Call `placed` after filling
   * them.
   */
  reserve(bytes: number): Uint8Array {
    const open = this.slab;
    if (open !== undefined) {
      if (this.at + bytes <= open.length) return open;
      this.closePart(open);
    }
    this.recycleUnwritten();
    // A connection that needs a second slab probably needs much more.
    const isSmall = open === undefined && bytes <= SMALL_SLAB_BYTES / 2;
    // A closed socket never completes a write, so a pooled slab would leak.
    if (this.isClosed) this.slab = new Uint8Array(bytes);
    else {
      this.slab = (isSmall ? this.memory.small : this.memory.large).take();
      this.slabs.push(this.slab);
    }
    this.start = 0;
    this.at = 0;
    return this.slab;
  }

  placed(bytes: number): void {
    this.at += bytes;
    this.bytes += bytes;
  }

  /**
   * Calls `waiter` once, when everything pushed so far has been written or the socket has closed.
   */
  afterWrite(waiter: () => void): void {
    const { socket } = this;
    if (this.isClosed || (this.bytes === 0 && socket.writableLength === 0)) waiter();
    // Force a write callback, because the next write may be a long way off.
    else if (this.bytes === 0 && socket.writable)
      socket.write(EMPTY_BYTES, this.whenWritten([waiter]));
    else this.waiters.push(waiter);
  }

  /** Releases everything after the socket has closed. */
  closed(): void {
    this.isClosed = true;
    this.slab = undefined;
    this.giveBack(this.slabs);
    this.giveBack(this.unwritten);
    const left = [...this.handedOver, ...this.waiters];
    this.handedOver = [];
    empty(this.waiters);
    for (const waiter of left) waiter();
  }

  /** Passes all buffered output to the socket. */
  write(): void {
    if (this.slab !== undefined) this.closePart(this.slab);
    const { parts, bytes, slabs, waiters } = this;
    this.parts = [];
    this.bytes = 0;
    this.slab = undefined;
    const isSmall = slabs.length === 0 || (slabs.length === 1 && slabs[0]?.length !== SLAB_BYTES);
    if (isSmall && waiters.length === 0) {
      this.writeAll(parts, bytes, undefined);
      for (const slab of slabs) this.unwritten.push(slab);
      empty(slabs);
      this.recycleUnwritten();
      return;
    }
    this.slabs = [];
    this.waiters = [];
    waiters.push(() => this.giveBack(slabs));
    const written = this.whenWritten(waiters);
    this.writeAll(parts, bytes, written);
    // The write completed synchronously, so there is no need to wait for the callback.
    if (this.socket.writableLength === 0) written();
  }

  /**
   * Releases slabs once the socket is drained. An idle connection may keep a small slab until its
   * next write.
   */
  private recycleUnwritten(): void {
    if (this.unwritten.length > 0 && this.socket.writableLength === 0)
      this.giveBack(this.unwritten);
  }

  private giveBack(slabs: Uint8Array[]): void {
    const { small, large } = this.memory;
    for (const slab of slabs) (slab.length === SLAB_BYTES ? large : small).release(slab);
    empty(slabs);
  }

  private writeAll(
    parts: readonly Uint8Array[],
    bytes: number,
    written: (() => void) | undefined,
  ): void {
    const last = parts.length - 1;
    if (last === 0) {
      this.socket.write(parts[0] as Uint8Array, written); // the length is 1
    } else if (bytes <= JOIN_BYTES) {
      this.socket.write(Buffer.concat(parts, bytes), written);
    } else {
      this.socket.cork();
      for (let i = 0; i < last; i++) this.socket.write(parts[i] as Uint8Array); // i < length
      this.socket.write(parts[last] as Uint8Array, written); // `parts` is not empty
      this.socket.uncork();
    }
  }

  /**
   * Returns a write callback that runs the waiters once. After a write error they wait for
   * `closed`.
   */
  private whenWritten(waiters: readonly (() => void)[]): (error?: Error | null) => void {
    let given = false;
    pushAll(this.handedOver, waiters);
    return (error) => {
      if (given || (error !== undefined && error !== null)) return;
      given = true;
      for (const waiter of waiters) this.release(waiter);
    };
  }

  /** Runs a waiter unless `closed` already has. */
  private release(waiter: () => void): void {
    const index = this.handedOver.indexOf(waiter); // almost always the first
    if (index < 0) return;
    this.handedOver.splice(index, 1);
    waiter();
  }

  private closePart(slab: Uint8Array): void {
    if (this.at > this.start) this.parts.push(slab.subarray(this.start, this.at));
    this.start = this.at;
  }
}
