// One server process of a test cluster.
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync } from 'node:fs';
import { BINARY } from './binary.ts';

const running = new Set<ChildProcess>();

process.on('exit', () => {
  for (const child of running) child.kill('SIGKILL');
});

export interface MemberDescription {
  readonly name: string;
  readonly dataDir: string;
  /** The concatenated standard error of all of the member's processes. */
  readonly logFile: string;
  readonly clientUrl: string;
  readonly peerUrl: string;
}

/** Overrides how a member's process is started. */
export interface Launch {
  /** A command prefix such as `['nsenter', '--net=…']`, which must exec the rest. */
  readonly command?: readonly string[];
  /** Defaults to Binnacle. */
  readonly binary?: string;
  /** Added to the test's own environment. */
  readonly env?: Readonly<Record<string, string>>;
  /** Runs it in a session of its own, which Linux gives its own share of the CPU. */
  readonly detached?: boolean;
}

/** A member and the process that serves it, which may be killed and started again. */
export class TestMember implements MemberDescription {
  readonly name: string;
  readonly dataDir: string;
  readonly logFile: string;
  readonly clientUrl: string;
  readonly peerUrl: string;
  /** Called when a process starts and when it exits. */
  onRun: ((isRunning: boolean) => void) | undefined;
  readonly #args: readonly string[];
  readonly #launch: () => Launch;
  #child: ChildProcess | undefined;

  /** @param launch called before each start */
  constructor(
    description: MemberDescription,
    args: readonly string[],
    launch: () => Launch = () => ({}),
  ) {
    this.name = description.name;
    this.dataDir = description.dataDir;
    this.logFile = description.logFile;
    this.clientUrl = description.clientUrl;
    this.peerUrl = description.peerUrl;
    this.#args = args;
    this.#launch = launch;
  }

  /** The ID of the running process. */
  get pid(): number {
    const pid = this.#child?.pid;
    if (pid === undefined) throw new Error(`${this.name} is not running`);
    return pid;
  }

  /** The latest process's exit status. Undefined while it runs, and null after a signal. */
  get exitCode(): number | null | undefined {
    return this.isRunning ? undefined : this.#child?.exitCode;
  }

  /** The signal that terminated the latest process. */
  get exitSignal(): NodeJS.Signals | undefined {
    return this.#child?.signalCode ?? undefined;
  }

  get isRunning(): boolean {
    const child = this.#child;
    return child !== undefined && child.exitCode === null && child.signalCode === null;
  }

  /** Starts a process on the same data directory without waiting. See TestCluster.untilHealthy. */
  start(extraArgs: readonly string[] = []): void {
    if (this.isRunning) throw new Error(`${this.name} is running`);
    const { command = [], binary = BINARY, env = {}, detached = false } = this.#launch();
    const [file, ...args] = [...command, binary, ...this.#args, ...extraArgs];
    const log = openSync(this.logFile, 'a');
    const child = spawn(file ?? BINARY, args, {
      stdio: ['ignore', log, log],
      env: { ...process.env, ...env },
      detached,
    });
    closeSync(log);
    running.add(child);
    child.once('exit', () => {
      running.delete(child);
      this.onRun?.(false);
    });
    this.#child = child;
    this.onRun?.(true);
  }

  /** Sends SIGKILL and waits for the process to exit. */
  async kill(): Promise<void> {
    await this.#end('SIGKILL');
  }

  /** Sends the signal, then SIGKILL after `graceMs`, and waits for the process to exit. */
  async stop(signal: NodeJS.Signals = 'SIGTERM', graceMs = 30_000): Promise<void> {
    const timer = setTimeout(() => void this.kill(), graceMs);
    await this.#end(signal);
    clearTimeout(timer);
  }

  /** Kills the process and starts another one on the same data. */
  async restart(): Promise<void> {
    await this.kill();
    this.start();
  }

  /** Sends SIGSTOP, so that connections stay open but get no response. */
  pause(): void {
    process.kill(this.pid, 'SIGSTOP');
  }

  resume(): void {
    process.kill(this.pid, 'SIGCONT');
  }

  /** Resolves once the process has exited for any reason. */
  async ended(): Promise<void> {
    const child = this.#child;
    if (child !== undefined && this.isRunning) await once(child, 'exit');
  }

  async #end(signal: NodeJS.Signals): Promise<void> {
    const child = this.#child;
    if (child === undefined || !this.isRunning) return;
    const ended = once(child, 'exit');
    child.kill(signal);
    await ended;
  }
}
