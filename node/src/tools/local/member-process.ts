// Runs one member as a child process and restarts it when it dies.
import { spawn, type ChildProcess } from 'node:child_process';
import * as fs from 'node:fs';
import { backoffDelayMs, messageOf } from '../../foundation/base/index.ts';
import { lastErrorIn } from './member-log.ts';
import type { Notices } from './notices.ts';
import { SERVER } from './paths.ts';

const FIRST_PAUSE_MS = 500;
const LONGEST_PAUSE_MS = 15_000;
/** After a member has run this long, the restart backoff resets. */
const SETTLED_AFTER_MS = 30_000;
const STOP_GRACE_MS = 10_000;
/** A larger log is rotated to `.1` at the next start. */
const LOG_BYTES = 32 * 2 ** 20;

export interface MemberProcessOptions {
  readonly name: string;
  /** Evaluated at each start. */
  readonly flags: () => readonly string[];
  readonly logFile: string;
  readonly notices: Notices;
  /** Called when the process starts or exits. */
  readonly onChange: () => void;
  /** Called when the process exits unexpectedly, unless it was killed. */
  readonly onFailure: (text: string) => void;
}

export class MemberProcess {
  /** Set before a member is removed from the cluster, which makes it exit. */
  isExitExpected = false;
  /** True from `stop` until the next start. */
  isStopping = false;
  private readonly options: MemberProcessOptions;
  private child: ChildProcess | undefined;
  private ended: Promise<void> = Promise.resolve();
  private retry: NodeJS.Timeout | undefined;
  private failures = 0;

  constructor(options: MemberProcessOptions) {
    this.options = options;
  }

  /** Undefined if the process is not running. */
  get pid(): number | undefined {
    return this.child?.pid;
  }

  /** True while a restart is pending. */
  get isWaiting(): boolean {
    return this.retry !== undefined;
  }

  /** A failure to start is retried like a crash. */
  start(): void {
    this.isExitExpected = false;
    this.isStopping = false;
    clearTimeout(this.retry);
    this.retry = undefined;
    const { flags, logFile, onChange } = this.options;
    let log: number;
    try {
      rotate(logFile);
      log = fs.openSync(logFile, 'a', 0o600);
    } catch (error) {
      this.died(`failed to start: ${messageOf(error)}`, 0);
      return;
    }
    const logStart = fs.fstatSync(log).size;
    const startedAt = Date.now();
    // Use a separate session, so that Ctrl-C reaches only the supervisor, which stops the members.
    const child = spawn(SERVER, flags(), {
      detached: true,
      stdio: ['ignore', log, log],
      env: childEnvironment(),
    });
    fs.closeSync(log);
    this.child = child;
    this.ended = new Promise((resolve) => {
      const end = (how: string) => {
        if (this.child !== child) return;
        this.child = undefined;
        resolve();
        if (!this.isExitExpected) this.died(how, Date.now() - startedAt, logStart);
        onChange();
      };
      child.once('error', (error) => end(`failed to start: ${error.message}`));
      child.once('exit', (code, signal) =>
        end(signal === null ? `exited with status ${code}` : `was killed by ${signal}`),
      );
    });
    onChange();
  }

  /** Sends SIGTERM, then SIGKILL after the grace period. Resolves once the process has exited. */
  async stop(): Promise<void> {
    this.isExitExpected = true;
    this.isStopping = true;
    clearTimeout(this.retry);
    this.retry = undefined;
    const { child } = this;
    if (child === undefined) return;
    child.kill('SIGTERM');
    const kill = setTimeout(() => {
      const { name, notices } = this.options;
      notices.warn(`${name} did not stop within ${STOP_GRACE_MS / 1000} s; killing it`);
      child.kill('SIGKILL');
    }, STOP_GRACE_MS);
    await this.ended;
    clearTimeout(kill);
  }

  kill(): void {
    this.isExitExpected = true;
    this.child?.kill('SIGKILL');
  }

  /** @param logStart the log offset at which the process started, if it did */
  private died(how: string, ranMs: number, logStart?: number): void {
    this.failures = ranMs > SETTLED_AFTER_MS ? 0 : this.failures;
    const pauseMs = backoffDelayMs(this.failures, FIRST_PAUSE_MS, LONGEST_PAUSE_MS);
    this.failures++;
    const { name, logFile, notices } = this.options;
    const error = logStart === undefined ? undefined : lastErrorIn(logFile, logStart);
    const reason = error === undefined ? '' : `; last error: ${error}`;
    notices.warn(`${name} ${how}; restarting in ${pauseMs / 1000} s${reason}`);
    if (how.startsWith('exited')) this.options.onFailure(`${name} ${how}${reason}`);
    this.retry = setTimeout(() => this.start(), pauseMs);
  }
}

/**
 * Without variables that act as flags: ETCD_ ones would apply to every member, and the others may
 * name another cluster.
 */
export function childEnvironment(): NodeJS.ProcessEnv {
  const isFlag = /^(ETCD_|ETCDCTL_(?!USER$|PASSWORD$))/;
  const entries = Object.entries(process.env).filter(([name]) => !isFlag.test(name));
  return Object.fromEntries(entries);
}

function rotate(logFile: string): void {
  const size = fs.existsSync(logFile) ? fs.statSync(logFile).size : 0;
  if (size > LOG_BYTES) fs.renameSync(logFile, `${logFile}.1`);
}
