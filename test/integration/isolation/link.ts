// A TCP connection in simulated time. The server's end is a stream that passes for a socket.
import { Duplex } from 'node:stream';

const CHUNK_BYTES = 64 * 1024;

export class Link extends Duplex {
  /** In each direction, for each tick. */
  rateBytes: number;
  bytesRead = 0;
  readonly remoteAddress: string;
  readonly remotePort: number;
  /** What the client has received, and not parsed yet. */
  inbox: Buffer = Buffer.alloc(0);
  /** For `flushedBytesOf` and node:http. */
  readonly _handle = { bytesWritten: 0, readStart() {}, readStop() {} };
  private outbox: Buffer = Buffer.alloc(0);
  private pending: { rest: Buffer; done: () => void } | undefined;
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
    const parts = [this.inbox];
    while (this.pending && credit.down > 0) {
      const { rest, done } = this.pending;
      const part = Buffer.from(rest.subarray(0, credit.down));
      parts.push(part);
      credit.down -= part.length;
      this._handle.bytesWritten += part.length;
      this.pending =
        part.length < rest.length ? { rest: rest.subarray(part.length), done } : undefined;
      if (!this.pending) done();
    }
    if (parts.length > 1) this.inbox = Buffer.concat(parts);
    const bytes = this.readableLength > 0 ? 0 : Math.min(credit.up, CHUNK_BYTES, this.unsentBytes);
    if (bytes === 0) return parts.length > 1;
    // The server frees its chunks, so each needs its own memory.
    const chunk = Buffer.alloc(bytes, this.outbox.subarray(0, bytes));
    this.outbox = this.outbox.subarray(bytes);
    credit.up -= bytes;
    this.bytesRead += bytes;
    this.push(chunk);
    return true;
  }

  /** Removes bytes from the inbox, if that many have arrived. */
  consume(bytes: number): Buffer | undefined {
    if (this.inbox.length < bytes) return undefined;
    const taken = this.inbox.subarray(0, bytes);
    this.inbox = this.inbox.subarray(bytes);
    return taken;
  }
}
