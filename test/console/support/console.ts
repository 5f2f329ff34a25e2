// Runs `binnacle console` as a separate process.
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { BINARY } from '../../support/binary.ts';

export class ConsoleProcess {
  /** Includes the token. */
  readonly url: string;
  readonly #process: ChildProcess;

  private constructor(url: string, process: ChildProcess) {
    this.url = url;
    this.#process = process;
  }

  static async start(endpoints: readonly string[], ...flags: string[]): Promise<ConsoleProcess> {
    return ConsoleProcess.startIn('.', '--endpoints', endpoints.join(','), ...flags);
  }

  static async startIn(cwd: string, ...flags: string[]): Promise<ConsoleProcess> {
    const child = spawn(BINARY, ['console', ...flags], {
      cwd,
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    for await (const line of createInterface({ input: child.stdout })) {
      const url = /http:\S+/.exec(line)?.[0];
      if (url !== undefined) return new ConsoleProcess(url, child);
    }
    throw new Error('the console exited without printing a URL');
  }

  async stop(): Promise<void> {
    const ended = once(this.#process, 'exit');
    this.#process.kill('SIGTERM');
    await ended;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}
