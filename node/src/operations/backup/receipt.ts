// Proves that a backup reads back as this process has just written it. The SHA-256 of those bytes
// is already checked, and a GMAC with a random key detects any difference at a fraction of its
// cost.
import { createCipheriv, randomBytes } from 'node:crypto';
import { BackupError } from './errors.ts';

type Bytes = AsyncIterable<Uint8Array>;

export class Receipt {
  private readonly key = randomBytes(16);
  /** The tags never leave the process, so they can share a nonce. */
  private readonly tags = new Map<string, Buffer>();

  async *record(what: string, content: Bytes): AsyncGenerator<Uint8Array, void, undefined> {
    this.tags.set(what, yield* this.tagged(content));
  }

  has(what: string): boolean {
    return this.tags.has(what);
  }

  /** @throws BackupError Damaged at the end of the stream */
  async *confirm(what: string, content: Bytes): AsyncGenerator<Uint8Array, void, undefined> {
    const tag = yield* this.tagged(content);
    if (this.tags.get(what)?.equals(tag) !== true)
      throw new BackupError('Damaged', `${what} does not read back as it was written`);
  }

  private async *tagged(content: Bytes): AsyncGenerator<Uint8Array, Buffer, undefined> {
    const cipher = createCipheriv('aes-128-gcm', this.key, Buffer.alloc(12));
    for await (const piece of content) {
      cipher.setAAD(piece);
      yield piece;
    }
    cipher.final();
    return cipher.getAuthTag();
  }
}
