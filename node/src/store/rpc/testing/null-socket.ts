// A socket for benchmarks that discards all writes and never receives anything.
import { EventEmitter } from 'node:events';
import type { Socket } from 'node:net';

class DiscardingSocket extends EventEmitter {
  readonly writableLength = 0;
  readonly writableNeedDrain = false;
  readonly destroyed = false;
  writtenBytes = 0;

  write(bytes: Uint8Array): boolean {
    this.writtenBytes += bytes.length;
    return true;
  }

  pause(): this {
    return this;
  }

  resume(): this {
    return this;
  }

  isPaused(): boolean {
    return false;
  }

  cork(): void {}
  uncork(): void {}
  end(): void {}
  destroy(): void {}
}

export interface NullSocket {
  readonly socket: Socket;
  writtenBytes(): number;
}

export function nullSocket(): NullSocket {
  const fake = new DiscardingSocket();
  // A connection uses only these members.
  return { socket: fake as unknown as Socket, writtenBytes: () => fake.writtenBytes };
}
