// An in-memory destination that can simulate interrupted reads.
import type { Destination, Listing } from '../destinations/destination.ts';
import { BackupError, ImmutableError } from '../errors.ts';

export class MemoryDestination implements Destination {
  readonly label = 'memory';
  readonly objects = new Map<string, { bytes: Buffer; modifiedAtMs: number }>();
  /** Each read consumes one entry and fails after that many bytes. */
  readonly breaks: number[] = [];
  reads = 0;
  /** A retention policy: no object can be replaced, and only older ones can be removed. */
  lockMs: number | undefined;
  private readonly wallMs: () => number;

  constructor(wallMs: () => number = Date.now) {
    this.wallMs = wallMs;
  }

  prepare(): Promise<void> {
    return Promise.resolve();
  }

  openListing(): Listing {
    return (after, limit) => {
      const names = [...this.objects.keys()].filter((name) => name > after).sort();
      return Promise.resolve(
        names.slice(0, limit).map((name) => {
          const { bytes, modifiedAtMs } = this.objects.get(name)!;
          return { name, bytes: bytes.length, modifiedAtMs };
        }),
      );
    };
  }

  async write(name: string, content: AsyncIterable<Uint8Array>): Promise<void> {
    const pieces: Uint8Array[] = [];
    for await (const piece of content) pieces.push(piece);
    await this.put(name, Buffer.concat(pieces));
  }

  put(name: string, content: Uint8Array): Promise<void> {
    if (this.lockMs !== undefined && this.objects.has(name))
      return Promise.reject(new ImmutableError('write', this.label, name));
    this.objects.set(name, { bytes: Buffer.from(content), modifiedAtMs: this.wallMs() });
    return Promise.resolve();
  }

  get(name: string): Promise<Uint8Array> {
    return Promise.resolve(this.bytesOf(name));
  }

  async *read(name: string, from: number): AsyncGenerator<Uint8Array, void, undefined> {
    this.reads++;
    const bytes = this.bytesOf(name).subarray(from);
    const breakAt = this.breaks.shift();
    await Promise.resolve();
    if (breakAt === undefined) {
      yield bytes;
      return;
    }
    if (breakAt > 0) yield bytes.subarray(0, breakAt);
    throw new Error('the connection was cut');
  }

  remove(name: string): Promise<void> {
    const ageMs = this.wallMs() - (this.objects.get(name)?.modifiedAtMs ?? -Infinity);
    if (ageMs < (this.lockMs ?? -Infinity))
      return Promise.reject(new ImmutableError('delete from', this.label, name));
    this.objects.delete(name);
    return Promise.resolve();
  }

  sweep(): Promise<number> {
    return Promise.resolve(0);
  }

  close(): void {}

  private bytesOf(name: string): Buffer {
    const found = this.objects.get(name);
    if (found === undefined) throw new BackupError('NotFound', `${name} does not exist`);
    return found.bytes;
  }
}
