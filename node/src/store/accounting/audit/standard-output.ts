// Writes the audit log to standard output. Each start begins a new chain, because the member cannot
// read earlier output.
import { write } from 'node:fs';
import { pause, type Clock } from '../../../foundation/base/index.ts';
import { headLine, type Batch, type ChainPosition } from './chain.ts';
import type { AuditOutput } from './log-file.ts';

const DESCRIPTOR = 1;
/** Retry delay after EAGAIN, which a full non-blocking pipe returns. */
const FULL_PIPE_MS = 10;

export class StandardOutput implements AuditOutput {
  private readonly clock: Clock;
  /** The unwritten rest of the first batch. Undefined until writing it starts. */
  private left: Uint8Array | undefined;

  constructor(clock: Clock, place: ChainPosition) {
    this.clock = clock;
    this.head = Buffer.from(headLine(place));
  }

  private head: Uint8Array;

  async write([first]: readonly Batch[]): Promise<number> {
    if (first === undefined) return 0;
    while (this.head.length > 0) this.head = this.head.subarray(await this.writeSome(this.head));
    this.left ??= first.bytes;
    while (this.left.length > 0) this.left = this.left.subarray(await this.writeSome(this.left));
    this.left = undefined;
    return 1;
  }

  private async writeSome(bytes: Uint8Array): Promise<number> {
    for (;;) {
      const result = await new Promise<number | NodeJS.ErrnoException>((resolve) => {
        write(DESCRIPTOR, bytes, (error, written) => resolve(error ?? written));
      });
      if (typeof result === 'number') return result;
      if (result.code !== 'EAGAIN') throw result;
      await pause(this.clock, FULL_PIPE_MS);
    }
  }

  close(): Promise<void> {
    return Promise.resolve();
  }
}
