/**
 * Runs child processes in the foreground or background. Any that are still running are killed on
 * exit.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { createWriteStream } from 'node:fs';

export interface Outcome {
  /** The exit status, or -1 if a signal killed the process. */
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

export interface RunOptions {
  readonly input?: string;
  readonly env?: Record<string, string>;
  readonly cwd?: string;
  readonly timeoutMs?: number;
  /** Output goes to the terminal as well. */
  readonly echo?: boolean;
  /** Receives stderr as it is written. */
  readonly onStderr?: (chunk: Buffer) => void;
}

const running = new Set<ChildProcess>();

/** Waits for them to exit, which frees their ports. */
export async function killChildren(): Promise<void> {
  const exits = [...running]
    .filter(({ exitCode, signalCode }) => exitCode === null && signalCode === null)
    .map((child) => once(child, 'exit'));
  running.forEach(killGroup);
  await Promise.allSettled(exits);
}

/** Each child leads a process group, so this kills its descendants too. */
function killGroup(child: ChildProcess): void {
  if (child.pid === undefined) return;
  try {
    process.kill(-child.pid, 'SIGKILL');
  } catch {
    child.kill('SIGKILL');
  }
}

process.on('exit', () => running.forEach(killGroup));
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  process.on(signal, () => process.exit(1));
}

function track(child: ChildProcess): void {
  running.add(child);
  child.once('close', () => running.delete(child));
}

/** Rejects only if the program cannot start or exceeds `timeoutMs` (default 60 s). */
export function run(
  command: string,
  args: readonly string[],
  options: RunOptions = {},
): Promise<Outcome> {
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, {
      cwd: options.cwd,
      env: { ...process.env, ...options.env },
      detached: true,
      stdio: [options.input === undefined ? 'ignore' : 'pipe', 'pipe', 'pipe'],
    });
    track(child);
    const stdout: Buffer[] = [];
    const stderr: Buffer[] = [];
    const timeoutMs = options.timeoutMs ?? 60_000;
    let timedOut = false;
    const timer = setTimeout(() => {
      timedOut = true;
      killGroup(child);
    }, timeoutMs);
    child.stdout?.on('data', (chunk: Buffer) => {
      stdout.push(chunk);
      if (options.echo) process.stdout.write(chunk);
    });
    child.stderr?.on('data', (chunk: Buffer) => {
      stderr.push(chunk);
      options.onStderr?.(chunk);
      if (options.echo) process.stderr.write(chunk);
    });
    child.stdin?.on('error', () => undefined); // it may exit without reading its input
    child.stdin?.end(options.input);
    child.once('error', (error) => {
      clearTimeout(timer);
      reject(error);
    });
    child.once('close', (code) => {
      clearTimeout(timer);
      const outcome = {
        code: code ?? -1,
        stdout: Buffer.concat(stdout).toString(),
        stderr: Buffer.concat(stderr).toString(),
      };
      if (!timedOut) return resolve(outcome);
      const line = [command, ...args].join(' ');
      reject(new Error(`took over ${timeoutMs} ms: ${line}\n${outcome.stdout}${outcome.stderr}`));
    });
  });
}

/** A background process and its stdout so far. */
export class Background {
  readonly #child: ChildProcess;
  readonly #ended: Promise<number>;
  readonly #waiting = new Set<() => void>();
  #output = '';
  #errors = '';

  /** stderr goes to `logFile` when there is one. */
  constructor(
    command: string,
    args: readonly string[],
    options: RunOptions & { readonly logFile?: string } = {},
  ) {
    this.#child = spawn(command, args, {
      cwd: options.cwd,
      env: { ...process.env, ...options.env },
      detached: true,
      stdio: ['pipe', 'pipe', 'pipe'],
    });
    track(this.#child);
    this.#child.stdin?.on('error', () => undefined);
    if (options.input !== undefined) this.#child.stdin?.write(options.input);
    this.#child.stdout?.on('data', (chunk: Buffer) => {
      this.#output += chunk.toString();
      this.#wake();
    });
    if (options.logFile === undefined) {
      this.#child.stderr?.on('data', (chunk: Buffer) => (this.#errors += chunk.toString()));
    } else this.#child.stderr?.pipe(createWriteStream(options.logFile, { flags: 'a' }));
    this.#ended = new Promise((resolve) => {
      this.#child.once('error', () => resolve(-1));
      this.#child.once('close', (code) => resolve(code ?? -1));
    });
    void this.#ended.then(() => this.#wake());
  }

  get pid(): number {
    return this.#child.pid ?? -1;
  }

  get output(): string {
    return this.#output;
  }

  get hasEnded(): boolean {
    return this.#child.exitCode !== null || this.#child.signalCode !== null;
  }

  write(text: string): void {
    this.#child.stdin?.write(text);
  }

  /** Resolves with the output once `found` accepts it; rejects after `timeoutMs`. */
  async until(found: (output: string) => boolean, timeoutMs = 15_000): Promise<string> {
    const deadline = Date.now() + timeoutMs;
    while (!found(this.#output)) {
      const leftMs = deadline - Date.now();
      if (leftMs <= 0 || this.hasEnded) {
        throw new Error(`waited in vain; the output was:\n${this.#output}${this.#errors}`);
      }
      await this.#change(leftMs);
    }
    return this.#output;
  }

  /** Resolves with the exit code. */
  ended(): Promise<number> {
    return this.#ended;
  }

  /** Sends `signal`, then SIGKILL after `graceMs`. Returns the exit status. */
  async stop(signal: NodeJS.Signals = 'SIGTERM', graceMs = 5_000): Promise<number> {
    const timer = setTimeout(() => killGroup(this.#child), graceMs);
    if (!this.hasEnded) this.#child.kill(signal);
    const code = await this.#ended;
    clearTimeout(timer);
    return code;
  }

  #change(timeoutMs: number): Promise<void> {
    return new Promise((resolve) => {
      const done = (): void => {
        clearTimeout(timer);
        this.#waiting.delete(done);
        resolve();
      };
      const timer = setTimeout(done, timeoutMs);
      this.#waiting.add(done);
    });
  }

  #wake(): void {
    for (const done of [...this.#waiting]) done();
  }
}
