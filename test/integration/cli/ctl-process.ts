// Runs `binnacle` as a process that a test can write to and interrupt.
import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { BINARY } from '../../support/binary.ts';
import type { Outcome } from '../../support/run-binnacle.ts';

const LIMIT_MS = 60_000;

export class CtlProcess {
  stdout = '';
  stderr = '';
  readonly outcome: Promise<Outcome>;
  readonly #child: ChildProcessWithoutNullStreams;

  /** @param endsInput false leaves standard input open after `input`, like a terminal */
  constructor(
    args: readonly string[],
    environment: Readonly<Record<string, string>>,
    input = '',
    endsInput = true,
  ) {
    const child = spawn(BINARY, args, { env: { ...process.env, ...environment } });
    this.#child = child;
    child.stdout.on('data', (chunk: Buffer) => (this.stdout += chunk.toString()));
    child.stderr.on('data', (chunk: Buffer) => (this.stderr += chunk.toString()));
    // A command that ignores its input may exit before the input is written.
    child.stdin.on('error', () => undefined);
    child.stdin.write(input);
    if (endsInput) child.stdin.end();
    const timer = setTimeout(() => child.kill('SIGKILL'), LIMIT_MS);
    this.outcome = new Promise((resolve, reject) => {
      child.once('error', reject);
      child.once('close', (code) => {
        clearTimeout(timer);
        resolve({ code: code ?? undefined, stdout: this.stdout, stderr: this.stderr });
      });
    });
  }

  interrupt(): void {
    this.#child.kill('SIGINT');
  }
}
