// Flow control for requests. Only streams are ever made to wait: messages are interleaved, so
// withholding the connection's window would also stop those that have been admitted.
import type { Connection } from './connection.ts';
import { settingsFrame, windowUpdateFrame } from './frames.ts';
import { ConnectionError, DEFAULT_WINDOW_BYTES, ErrorCode, SettingId } from './protocol.ts';
import type { Stream } from './stream.ts';

/** Enough for a small request, and for a larger one to announce its size. */
const NARROW_BYTES = 1024;

export class ReceiveWindows {
  /** What a new stream may send without asking. */
  initialBytes: number;
  /** A client uses the previous window until it has seen the narrow one. */
  toleratedBytes = 0;
  private readonly connection: Connection;
  private connectionBytes = DEFAULT_WINDOW_BYTES;

  constructor(connection: Connection) {
    this.connection = connection;
    this.initialBytes = connection.options.streamWindowBytes;
  }

  /**
   * Counts a DATA frame against the connection's window, and reopens it.
   * @throws ConnectionError
   */
  received(bytes: number): void {
    const { options, sender } = this.connection;
    const { budget, connectionWindowBytes, streamWindowBytes } = options;
    this.connectionBytes -= bytes;
    if (this.connectionBytes < 0)
      throw new ConnectionError(ErrorCode.FlowControlError, 'connection window exceeded');
    if (this.connectionBytes >= connectionWindowBytes / 2) return;
    // What is in flight when memory runs out must still fit.
    const shareBytes = Math.floor(budget.ledger.partBytes / budget.ledger.uploads.size);
    const fullBytes = Math.min(connectionWindowBytes, Math.max(2 * streamWindowBytes, shareBytes));
    if (this.connectionBytes >= fullBytes / 2) return;
    sender.push(windowUpdateFrame(0, fullBytes - this.connectionBytes));
    this.connectionBytes = fullBytes;
  }

  /** While memory is short, further requests wait in the client. Call it between chunks. */
  adjust(): void {
    const { options, hold, sender, streams } = this.connection;
    const isShort = hold.waiters > 0 || hold.isUnderPressure;
    const initialBytes = isShort ? NARROW_BYTES : this.shareBytes;
    const change = initialBytes - this.initialBytes;
    if (change === 0) return;
    this.initialBytes = initialBytes;
    this.toleratedBytes = options.streamWindowBytes;
    sender.push(settingsFrame([[SettingId.InitialWindowSize, initialBytes]]));
    // The setting also applies to open streams (RFC 9113 section 6.9.2).
    for (const stream of streams.values()) {
      stream.receiveWindow += change;
      stream.sink?.reopen?.();
    }
  }

  /**
   * Every connection can start a request at once. Halving keeps the setting from changing often.
   */
  private get shareBytes(): number {
    const { budget, streamWindowBytes } = this.connection.options;
    const shareBytes = Math.max(budget.ledger.partBytes / 2 / budget.accounts.size, NARROW_BYTES);
    let bytes = streamWindowBytes;
    while (bytes > shareBytes) bytes /= 2;
    return bytes;
  }

  /** The handler consumed `bytes` of the body, so the window can reopen. */
  consumed(stream: Stream, bytes: number): void {
    // A reader that consumes everything has also consumed the current frame's padding.
    stream.unconsumedBytes = Math.max(0, stream.unconsumedBytes - bytes);
    const { streamWindowBytes } = this.connection.options;
    const targetBytes = streamWindowBytes - stream.unconsumedBytes;
    if (targetBytes - stream.receiveWindow >= streamWindowBytes / 2)
      this.expect(stream, targetBytes);
  }

  /** Opens the window far enough for the remaining `bytes` of a message. */
  expect(stream: Stream, bytes: number): void {
    if (stream.remoteClosed || stream.localClosed || bytes <= stream.receiveWindow) return;
    this.connection.sender.push(windowUpdateFrame(stream.id, bytes - stream.receiveWindow));
    stream.receiveWindow = bytes;
  }
}
