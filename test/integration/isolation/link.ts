// A TCP connection in simulated time. The server's end is a stream that passes for a socket.
import { Duplex } from 'node:stream';

const CHUNK_BYTES = 64 * 1024;

export class Link extends Duplex {
  /** In each direction, for each tick. */
  rateBytes: number;
  /** The size of the server's kernel buffer, which hides what the client has read. */
  sendBufferBytes = 0;
  bytesRead = 0;
  readonly remoteAddress: string;
  readonly remotePort: number;
  /** What the client has received, and not parsed yet. */
  inbox: Buffer = Buffer.alloc(0);
  /** For `flushedBytesOf` and node:http. */
  readonly _handle = { bytesWritten: 0, readStart() {}, readStop() {} };
  private outbox: Buffer = Buffer.alloc(0);
  private sendQueue: Buffer = Buffer.alloc(0);
  private pending: { rest: Buffer; done: () => void } | undefined;
  private isFull = false;
  private credit = { up: 0, down: 0 };

  constructor(host: number, port: number, rateBytes: number) {
    super({ allowHalfOpen: false, read() {} });
    this.remoteAddress = `10.0.${host >> 8}.${host & 255}`;
    this.remotePort = port;
    this.rateBytes = rateBytes;
  }

  get unsentBytes(): number {
    return this.outbox.length;
  }

  get sendQueueBytes(): number {
    return this.sendQueue.length;
  }

  setTimeout(): this {
    return this;
  }

  send(...parts: Uint8Array[]): void {
    this.outbox = Buffer.concat([this.outbox, ...parts]);
  }

  override _write(rest: Buffer, _: string, done: () => void): void {
    this.pending = { rest, done };
  }

  startTick(): void {
    this.credit = { up: this.rateBytes, down: this.rateBytes };
  }

  /** Returns whether anything has moved. */
  transfer(): boolean {
    const { credit } = this;
    const hasAccepted = this.acceptWrites();
    const arrived = this.sendQueue.subarray(0, credit.down);
    this.sendQueue = this.sendQueue.subarray(arrived.length);
    credit.down -= arrived.length;
    if (arrived.length > 0)
      this.inbox = this.inbox.length > 0 ? Buffer.concat([this.inbox, arrived]) : arrived;
    const bytes = this.readableLength > 0 ? 0 : Math.min(credit.up, CHUNK_BYTES, this.unsentBytes);
    if (bytes === 0) return hasAccepted || arrived.length > 0;
    // The server frees its chunks, so each needs its own memory.
    const chunk = Buffer.alloc(bytes, this.outbox.subarray(0, bytes));
    this.outbox = this.outbox.subarray(bytes);
    credit.up -= bytes;
    this.bytesRead += bytes;
    this.push(chunk);
    return true;
  }

  /** As in Linux, a socket that was full becomes writable when a third of its buffer is free. */
  private acceptWrites(): boolean {
    if (this.isFull && this.sendQueueBytes > (2 / 3) * this.sendBufferBytes) return false;
    let freeBytes = this.sendBufferBytes - this.sendQueueBytes + this.credit.down;
    const parts = [this.sendQueue];
    while (this.pending && freeBytes > 0) {
      const { rest, done } = this.pending;
      const part = Buffer.from(rest.subarray(0, freeBytes));
      parts.push(part);
      freeBytes -= part.length;
      this._handle.bytesWritten += part.length;
      this.pending =
        part.length < rest.length ? { rest: rest.subarray(part.length), done } : undefined;
      if (!this.pending) done();
    }
    this.isFull = freeBytes <= 0;
    if (parts.length > 1) this.sendQueue = Buffer.concat(parts);
    return parts.length > 1;
  }

  /** Removes bytes from the inbox, if that many have arrived. */
  consume(bytes: number): Buffer | undefined {
    if (this.inbox.length < bytes) return undefined;
    const taken = this.inbox.subarray(0, bytes);
    this.inbox = this.inbox.subarray(bytes);
    return taken;
  }
}
