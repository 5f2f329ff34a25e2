// A socket for benchmarks that discards all writes and never receives anything.
import { Socket } from 'node:net';

export class NullSocket extends Socket {
  writtenBytes = 0;

  override write(bytes: Uint8Array | string): boolean {
    this.writtenBytes += bytes.length;
    return true;
  }

  override cork(): void {}
  override uncork(): void {}
}
