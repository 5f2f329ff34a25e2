// Log lines are normally written synchronously, so that a crash loses none. While the data's disk
// does not respond, that could freeze the member, because the log is often on the same disk.
import { write } from 'node:fs';
import { codeOf } from '../../base/thrown.ts';
import { writeFully } from '../process/output.ts';
import { isDiskUnresponsive } from '../real-file.ts';

/** Further lines are dropped. */
const MAX_WAITING_BYTES = 1024 * 1024;
const FULL_PIPE_RETRY_MS = 10;

export class BackgroundWrites {
  /** Defined while a write is in progress. */
  private descriptor: number | undefined;
  private readonly waiting: Buffer[] = [];
  private waitingBytes = 0;

  /** Returns false if the caller should write the line itself. Lines stay in order either way. */
  takes(descriptor: number, line: Buffer): boolean {
    if (this.descriptor !== undefined) {
      if (this.waitingBytes >= MAX_WAITING_BYTES) return true;
      this.waiting.push(line);
      this.waitingBytes += line.length;
      return true;
    }
    if (!isDiskUnresponsive()) return false;
    this.descriptor = descriptor;
    process.once('exit', this.onExit);
    this.write(descriptor, line);
    return true;
  }

  private write(descriptor: number, bytes: Buffer): void {
    write(descriptor, bytes, (error, written) => {
      if (codeOf(error) === 'EAGAIN')
        return void setTimeout(() => this.write(descriptor, bytes), FULL_PIPE_RETRY_MS);
      if (error === null && written < bytes.length)
        return this.write(descriptor, bytes.subarray(written));
      if (this.waitingBytes > 0) return this.write(descriptor, this.takeWaiting());
      this.descriptor = undefined;
      process.off('exit', this.onExit);
    });
  }

  private takeWaiting(): Buffer {
    this.waitingBytes = 0;
    return Buffer.concat(this.waiting.splice(0));
  }

  private readonly onExit = (): void => {
    try {
      if (this.descriptor !== undefined) writeFully(this.descriptor, this.takeWaiting());
    } catch {
      // There is nowhere to report it.
    }
  };
}
