// Writes to inherited descriptors without changing their flags. Node's own streams make a pipe
// non-blocking, so that writes fail in every other process that shares it.
import { writeSync } from 'node:fs';
import { Writable } from 'node:stream';
import { isatty } from 'node:tty';
import { codeOf } from '../../base/thrown.ts';

const FULL_PIPE_RETRY_MS = 2;

/** Blocks while a pipe is full, even if it was inherited as non-blocking. */
export function writeFully(descriptor: number, bytes: Uint8Array): void {
  for (let written = 0; written < bytes.length;) {
    try {
      written += writeSync(descriptor, bytes, written);
    } catch (error) {
      if (codeOf(error) !== 'EAGAIN') throw error;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, FULL_PIPE_RETRY_MS);
    }
  }
}

/** Replaces `process.stdout` and `process.stderr`, unless they are terminals. */
export function useBlockingOutput(): void {
  for (const [name, descriptor] of Object.entries({ stdout: 1, stderr: 2 })) {
    if (isatty(descriptor)) continue;
    const write = (chunk: Buffer, _: unknown, done: (error?: Error) => void): void => {
      try {
        writeFully(descriptor, chunk);
      } catch (error) {
        // A failure of stderr cannot be reported anywhere.
        if (name === 'stdout') return done(error as Error);
      }
      done();
    };
    Object.defineProperty(process, name, { value: new Writable({ write }) });
  }
}
