// Splits a request body into gRPC messages: one flag byte, a four-byte length, then the message. A
// message contained in one socket chunk is not copied.
import { moveBytes } from '../../../foundation/base/bytes.ts';
import { EMPTY_BYTES } from '../../../foundation/base/text.ts';

export const PREFIX_BYTES = 5;

export interface MessageTarget {
  /** Whether the whole message has memory. If not, the buffer grows with what arrives. */
  readonly isReserved?: boolean;
  /** Called after a message's prefix is read. Return false to discard the rest of the body. */
  begin(length: number): boolean;
  /** Requests `extra` more bytes of memory. Return false to discard the rest of the body. */
  grow(extra: number): boolean;
  message(compressed: number, bytes: Uint8Array): void;
}

export class MessageReader {
  private readonly target: MessageTarget;
  private prefix: Uint8Array | undefined = undefined;
  private prefixBytes = 0;
  private flags = 0;
  private length = -1;
  private body: Uint8Array | undefined = undefined;
  private bodyBytes = 0;
  private dropping = false;

  constructor(target: MessageTarget) {
    this.target = target;
  }

  /** Whether the body may end here. */
  get betweenMessages(): boolean {
    return this.prefixBytes === 0 && this.length < 0;
  }

  /** Bytes still missing from the current message. */
  get missingBytes(): number {
    return this.length < 0 || this.dropping ? 0 : this.length - this.bodyBytes;
  }

  drop(): void {
    this.dropping = true;
    this.body = undefined;
  }

  /** Consumes part of the body. Returns true if a message references `bytes`. */
  push(bytes: Uint8Array, start: number, end: number): boolean {
    let at = start;
    let isKept = false;
    while (at < end && !this.dropping) {
      if (this.length >= 0) {
        at = this.takeBody(bytes, at, end);
      } else if (this.prefixBytes === 0 && end - at >= PREFIX_BYTES) {
        this.begin(bytes, at);
        at += PREFIX_BYTES;
        if (end - at >= this.length && !this.dropping) {
          isKept = true;
          at = this.takeWhole(bytes, at);
        }
      } else {
        at = this.takePrefix(bytes, at, end);
      }
    }
    return isKept;
  }

  private begin(bytes: Uint8Array, at: number): void {
    this.flags = bytes[at] as number; // the whole prefix is available
    this.length = Buffer.prototype.readUInt32BE.call(bytes, at + 1);
    if (!this.target.begin(this.length)) this.drop();
  }

  private takeWhole(bytes: Uint8Array, at: number): number {
    const end = at + this.length;
    const length = this.length;
    this.length = -1;
    if (this.target.grow(length)) this.target.message(this.flags, bytes.subarray(at, end));
    else this.drop();
    return end;
  }

  private takePrefix(bytes: Uint8Array, at: number, end: number): number {
    const prefix = (this.prefix ??= new Uint8Array(PREFIX_BYTES));
    const take = Math.min(PREFIX_BYTES - this.prefixBytes, end - at);
    prefix.set(bytes.subarray(at, at + take), this.prefixBytes);
    this.prefixBytes += take;
    if (this.prefixBytes === PREFIX_BYTES) {
      this.prefixBytes = 0;
      this.begin(prefix, 0);
      if (this.length === 0 && !this.dropping) this.takeWhole(prefix, 0);
    }
    return at + take;
  }

  private takeBody(bytes: Uint8Array, at: number, end: number): number {
    const take = Math.min(this.length - this.bodyBytes, end - at);
    const body = this.bufferFor(this.bodyBytes + take);
    if (body === undefined) return end;
    body.set(bytes.subarray(at, at + take), this.bodyBytes);
    this.bodyBytes += take;
    if (this.bodyBytes === this.length) {
      this.length = -1;
      this.bodyBytes = 0;
      this.body = undefined;
      this.target.message(this.flags, body);
    }
    return at + take;
  }

  private bufferFor(needed: number): Uint8Array | undefined {
    const old = this.body;
    if (old !== undefined && old.length >= needed) return old;
    const before = old?.length ?? 0;
    const size =
      this.target.isReserved !== false
        ? this.length
        : Math.min(this.length, Math.max(needed, before + (before >> 2)));
    if (!this.target.grow(size - before)) {
      this.drop();
      return undefined;
    }
    this.body = moveBytes(old ?? EMPTY_BYTES, this.bodyBytes, size);
    return this.body;
  }
}
