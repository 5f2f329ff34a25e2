// Collects output as bytes, and prints it in blocks. A response can have millions of lines, so
// neither a write for each line nor one string for all of them would do.
import { JsonWriter } from '../../../foundation/wire/json/json-writer.ts';
import { MAX_QUOTED_FACTOR, writeHexEscape, writeQuoted } from './quoted.ts';

const BLOCK_BYTES = 64 * 1024;

export class Printer extends JsonWriter {
  constructor() {
    super(Buffer.allocUnsafeSlow(2 * BLOCK_BYTES));
  }

  /** For example `\x61\x62`. */
  hex(bytes: Uint8Array): void {
    const buffer = this.extend(4 * bytes.length)!;
    let at = this.length - 4 * bytes.length;
    for (let i = 0; i < bytes.length; i++) at = writeHexEscape(bytes[i]!, buffer, at);
  }

  quoted(bytes: Uint8Array): void {
    const mostBytes = MAX_QUOTED_FACTOR * bytes.length + 2;
    const buffer = this.extend(mostBytes)!;
    this.length = writeQuoted(bytes, buffer, this.length - mostBytes);
  }

  flush(): void {
    if (this.length === 0) return;
    const block = this.take();
    // A write that has not completed still needs its bytes.
    process.stdout.write(Buffer.from(block));
  }

  protected override extend(bytes: number): Uint8Array | undefined {
    if (this.length >= BLOCK_BYTES) this.flush();
    return super.extend(bytes);
  }
}
