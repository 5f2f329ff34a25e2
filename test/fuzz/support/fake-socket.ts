// An in-memory socket that records writes and delivers scripted input.
import { Socket } from 'node:net';
import { concatBytes } from '../../../node/src/foundation/base/bytes.ts';

export class FakeSocket extends Socket {
  override destroyed = false;
  private readonly written: Uint8Array[] = [];
  private ended = false;
  private paused = false;

  constructor() {
    // Otherwise, node:net replaces `write` when the input ends.
    super({ allowHalfOpen: true });
  }

  get output(): Uint8Array {
    return concatBytes(this.written);
  }

  /** Whether we ended our side or closed the connection. */
  get isOver(): boolean {
    return this.ended || this.destroyed;
  }

  override write(bytes: Uint8Array): boolean {
    if (this.isOver) throw new Error('written behind the end');
    // Slice of a Buffer is a view, and its memory is used again.
    this.written.push(Uint8Array.from(bytes));
    return true;
  }

  override end(): this {
    this.ended = true;
    return this;
  }

  override destroy(): this {
    if (this.destroyed) return this;
    this.destroyed = true;
    this.emit('close');
    return this;
  }

  override pause(): this {
    this.paused = true;
    return this;
  }

  override resume(): this {
    this.paused = false;
    return this;
  }

  override isPaused(): boolean {
    return this.paused;
  }

  override cork(): void {}

  override uncork(): void {}
}
