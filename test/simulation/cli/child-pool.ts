// Runs scenarios in child processes on all cores. Unlike worker threads, processes isolate module
// state, memory and crashes, and a run that never yields can still be killed.
import { fork, type ChildProcess } from 'node:child_process';
import type { Response } from './child.ts';
import { startRunTime } from './run-time.ts';
import { failedReport, RunnerCheck, type Run, type Runner, type Task } from './runner.ts';

export interface PoolSettings {
  readonly jobs: number;
  /** The child's program, which responds to each Task with a Response. */
  readonly program: URL;
  /** The time after which a run counts as hung. Waiting for a CPU does not count. */
  readonly hangLimitMs: number;
  /** A child that uses more memory after a run is replaced. */
  readonly maxResidentBytes?: number;
}

interface Waiting {
  readonly task: Task;
  readonly settle: (run: Run) => void;
}

const DEFAULT_MAX_RESIDENT_BYTES = 2 ** 30;
/** The number of characters of a child's output that are kept. */
const MAX_LAST_WORDS = 4000;
const HANG_CHECKS_PER_LIMIT = 10;

export class ChildPool implements Runner {
  readonly jobs: number;
  readonly #settings: PoolSettings;
  readonly #waiting: Waiting[] = [];
  readonly #idle: Child[] = [];
  readonly #all = new Set<Child>();
  #isClosed = false;

  constructor(settings: PoolSettings) {
    this.jobs = settings.jobs;
    this.#settings = settings;
  }

  run(task: Task): Promise<Run> {
    return new Promise((settle) => {
      this.#waiting.push({ task, settle });
      this.#assign();
    });
  }

  close(): void {
    this.#isClosed = true;
    for (const child of this.#all) child.end();
  }

  #assign(): void {
    while (this.#waiting.length > 0 && !this.#isClosed) {
      if (this.#all.size - this.#idle.length >= this.jobs) return;
      const next = this.#waiting.shift()!;
      void this.#serve(this.#childFor(next.task), next);
    }
  }

  /** Used children are kept through a fresh run, because their compiled code is twice as fast. */
  #childFor({ isFresh = false }: Task): Child {
    const used = isFresh ? undefined : this.#idle.pop();
    if (used?.hasEnded === false) return used;
    if (used !== undefined) this.#retire(used);
    const child = new Child(this.#settings.program);
    this.#all.add(child);
    return child;
  }

  async #serve(child: Child, { task, settle }: Waiting): Promise<void> {
    const startMs = performance.now();
    const response = await child.run(task, this.#settings.hangLimitMs);
    if (this.#isClosed) return;
    const limit = this.#settings.maxResidentBytes ?? DEFAULT_MAX_RESIDENT_BYTES;
    if (child.hasEnded || task.isFresh === true || response.residentBytes > limit)
      this.#retire(child);
    else this.#idle.push(child);
    settle({ report: response.report, realMs: performance.now() - startMs });
    this.#assign();
  }

  #retire(child: Child): void {
    this.#all.delete(child);
    child.end();
  }
}

class Child {
  readonly #process: ChildProcess;
  #lastWords = '';
  #hasEnded = false;
  #responded: ((response: Response) => void) | undefined;
  #died: ((text: string) => void) | undefined;

  constructor(program: URL) {
    this.#process = fork(program, {
      serialization: 'advanced',
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
    });
    const listen = (text: string): void => {
      this.#lastWords = (this.#lastWords + text).slice(-MAX_LAST_WORDS);
    };
    this.#process.stdout!.setEncoding('utf8').on('data', listen);
    this.#process.stderr!.setEncoding('utf8').on('data', listen);
    this.#process.on('message', (response: Response) => this.#responded?.(response));
    this.#process.on('error', (error) => this.#end(error.message));
    // 'close' follows 'exit', once all output has been read.
    this.#process.on('close', (code, signal) =>
      this.#end(signal === null ? `exit code ${code}` : `signal ${signal}`),
    );
  }

  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  run(task: Task, hangLimitMs: number): Promise<Response> {
    return new Promise((resolve) => {
      const fail = (check: string, text: string): void =>
        finish({ report: failedReport(task.scenario, check, text), residentBytes: 0 });
      const runTimeMs = startRunTime(this.#process.pid);
      const hanging = setInterval(() => {
        if (runTimeMs() < hangLimitMs) return;
        fail(RunnerCheck.Hang, `the run had not ended after ${Math.round(hangLimitMs / 1000)} s`);
        this.end();
      }, hangLimitMs / HANG_CHECKS_PER_LIMIT);
      const finish = (response: Response): void => {
        clearInterval(hanging);
        this.#responded = undefined;
        this.#died = undefined;
        resolve(response);
      };
      this.#responded = finish;
      this.#died = (how) =>
        fail(RunnerCheck.Crash, `the process ended with ${how}\n${this.#lastWords}`.trim());
      if (!this.#hasEnded) this.#process.send(task, () => {});
    });
  }

  end(): void {
    this.#hasEnded = true;
    this.#process.kill('SIGKILL');
  }

  #end(how: string): void {
    this.#hasEnded = true;
    this.#died?.(how);
  }
}
