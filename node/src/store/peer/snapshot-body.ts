// Reads the body of POST /raft/snapshot. Memory use is limited to AHEAD_BYTES plus the write in
// progress.
import type { IncomingMessage } from 'node:http';
import { concatBytes, type Clock } from '../../foundation/base/index.ts';
import { EMPTY_BYTES } from '../../foundation/base/text.ts';
import { Message } from '../../foundation/wire/gen/raft.ts';
import { decode } from '../../foundation/wire/index.ts';
import { readUint64 } from './codec/frames.ts';
import { ENVELOPE_LIMIT_BYTES, SNAPSHOT_STALL_TIMEOUT_MS } from './limits.ts';

const LENGTH_BYTES = 8;
/** Read-ahead limit, which keeps the transfer going while the member is busy. */
const AHEAD_BYTES = 4 * 1024 * 1024;

/** Reads the raft message, then streams the database. Disconnects a sender that stalls. */
export class SnapshotBody {
  receivedBytes = 0;
  private readonly request: IncomingMessage;
  private readonly clock: Clock;
  /** Received but not yet consumed. */
  private pieces: Uint8Array[] = [];
  private waitingBytes = 0;
  private left: Uint8Array = EMPTY_BYTES;
  private failure: Error | undefined = undefined;
  private wake = (): void => {};

  constructor(request: IncomingMessage, clock: Clock) {
    this.request = request;
    this.clock = clock;
    // The async iterator is avoided because it concatenates, and so copies, buffered chunks.
    request.on('data', ({ buffer, byteOffset, length }: Uint8Array) => {
      this.arrived(new Uint8Array(buffer, byteOffset, length)); // a plain view instead of a Buffer
    });
    request.on('end', () => this.wake());
    request.on('error', (error) => this.failed(error));
    request.on('close', () => {
      if (!request.readableEnded) this.failed(new Error('unexpected EOF'));
    });
  }

  async message(): Promise<Message> {
    const head = await this.take(LENGTH_BYTES);
    const length = readUint64(head, 0);
    if (length > ENVELOPE_LIMIT_BYTES) throw new Error('the raft message is too large');
    return decode(Message, await this.take(length));
  }

  async *rest(): AsyncGenerator<Uint8Array, void, undefined> {
    for (;;) {
      const piece = this.left.length > 0 ? this.left : await this.next();
      this.left = EMPTY_BYTES;
      if (piece === undefined) return;
      yield piece;
    }
  }

  /** A partially read database must not count as saved. */
  assertEnded(): void {
    if (!this.request.readableEnded || this.waitingBytes > 0) {
      throw new Error('the database was not read completely');
    }
  }

  /** Discards the rest of the body. */
  close(): void {
    this.request.removeAllListeners('data');
    this.pieces = [];
    this.request.resume();
  }

  private arrived(piece: Uint8Array): void {
    this.pieces.push(piece);
    this.receivedBytes += piece.length;
    this.waitingBytes += piece.length;
    if (this.waitingBytes >= AHEAD_BYTES) this.request.pause();
    this.wake();
  }

  private failed(error: Error): void {
    this.failure ??= error;
    this.wake();
  }

  private async take(length: number): Promise<Uint8Array> {
    const parts: Uint8Array[] = [];
    let missing = length;
    while (missing > 0) {
      const piece = this.left.length > 0 ? this.left : await this.next();
      if (piece === undefined) throw new Error('unexpected EOF');
      const part = piece.subarray(0, missing);
      this.left = piece.subarray(part.length);
      missing -= part.length;
      parts.push(part);
    }
    return parts.length === 1 && parts[0] !== undefined ? parts[0] : concatBytes(parts);
  }

  /** Returns undefined at the end of the body, and throws if it is truncated. */
  private async next(): Promise<Uint8Array | undefined> {
    let piece = this.pieces.shift();
    while (piece === undefined) {
      if (this.failure !== undefined) throw this.failure;
      if (this.request.readableEnded) return undefined;
      await this.more();
      piece = this.pieces.shift();
    }
    this.waitingBytes -= piece.length;
    if (this.request.isPaused() && this.waitingBytes < AHEAD_BYTES / 2) this.request.resume();
    return piece;
  }

  private async more(): Promise<void> {
    const timer = this.clock.after(SNAPSHOT_STALL_TIMEOUT_MS, () => {
      this.request.destroy(new Error('read: i/o timeout'));
    });
    await new Promise<void>((resolve) => (this.wake = resolve));
    timer.cancel();
  }
}
