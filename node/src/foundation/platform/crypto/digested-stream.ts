// Computes the SHA-256 of a stream as it passes through. A snapshot ends with the SHA-256 of the
// bytes before, and the same pass checks that too.
import { createHash } from 'node:crypto';

export const DIGEST_BYTES = 32;

/** The stream can be read once. Its digests are valid after that. */
export class DigestedStream implements AsyncIterable<Uint8Array> {
  bytes = 0;
  /** Wrapping the stream for this would hide it from `of`. */
  onProgress: ((bytes: number) => void) | undefined;
  private readonly content: AsyncIterable<Uint8Array>;
  private readonly atEnd: (() => void) | undefined;
  private readonly hash = createHash('sha256');
  /** The last bytes, which are hashed only when more arrive. */
  private tail: Uint8Array = Buffer.alloc(0);

  /** @param atEnd may throw, which fails the stream before the reader sees its end */
  constructor(content: AsyncIterable<Uint8Array>, atEnd?: () => void) {
    this.content = content;
    this.atEnd = atEnd;
  }

  /** Does not hash a stream twice. */
  static of(content: AsyncIterable<Uint8Array>): DigestedStream {
    return content instanceof DigestedStream ? content : new DigestedStream(content);
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array, void, undefined> {
    for await (const piece of this.content) {
      this.add(piece);
      this.onProgress?.(this.bytes);
      yield piece;
    }
    this.atEnd?.();
  }

  /** The SHA-256 of the whole stream, in hex. */
  get sha256(): string {
    return this.hash.copy().update(this.tail).digest('hex');
  }

  get endsWithOwnDigest(): boolean {
    return this.hash.copy().digest().equals(this.tail);
  }

  private add(piece: Uint8Array): void {
    this.bytes += piece.length;
    const isShort = piece.length < DIGEST_BYTES;
    if (!isShort) this.hash.update(this.tail);
    const unhashed = isShort ? Buffer.concat([this.tail, piece]) : piece;
    const end = Math.max(0, unhashed.length - DIGEST_BYTES);
    this.hash.update(unhashed.subarray(0, end));
    this.tail = new Uint8Array(unhashed.subarray(end));
  }
}
