// A process's view of its machine's clock. It drifts from true time, its wall time can jump, and no
// callbacks run while the process is paused or dead.
import type { Clock, Timer } from '../../../node/src/foundation/base/index.ts';
import type { Scheduler } from './scheduler.ts';

/** 2026-01-01T00:00:00Z; each machine adds its own error. */
const EPOCH_MS = 1_767_225_600_000;
/** An event-loop iteration takes some time, so that a yield loop cannot stop simulated time. */
const TURN_MS = 0.005;
/** Linux enforces a container's CPU limit in periods of this length. */
const QUOTA_PERIOD_MS = 100;
/** The CPU time of a callback in a process with a limit. */
const CALLBACK_MS = 0.1;

/** A machine's oscillator and wall clock, which outlive its processes. */
export class MachineClock {
  /** Monotonic milliseconds per true millisecond. */
  readonly rate: number;
  private wallOffsetMs: number;
  private readonly scheduler: Scheduler;

  constructor(scheduler: Scheduler, driftPpm: number, wallOffsetMs: number) {
    this.scheduler = scheduler;
    this.rate = 1 + driftPpm / 1_000_000;
    this.wallOffsetMs = wallOffsetMs;
  }

  wallMs(): number {
    return Math.floor(EPOCH_MS + this.wallOffsetMs + this.monotonicMs());
  }

  monotonicMs(): number {
    return this.scheduler.nowMs * this.rate;
  }

  /** Steps the wall clock, as NTP or an operator would. Monotonic time is unaffected. */
  jump(byMs: number): void {
    this.wallOffsetMs += byMs;
  }
}

/** One process's clock. Callbacks are delayed while it is paused and dropped once it has exited. */
export class ProcessClock implements Clock {
  private readonly machine: MachineClock;
  private readonly scheduler: Scheduler;
  private readonly onError: (error: unknown) => void;
  pausedUntilMs = 0;
  /** The CPU limit. The process pauses whenever it has used up its quota for a period. */
  millicores = Infinity;
  private period = 0;
  private usedMs = 0;
  private ended = false;

  /** @param onError receives exceptions from the process's callbacks */
  constructor(machine: MachineClock, scheduler: Scheduler, onError: (error: unknown) => void) {
    this.machine = machine;
    this.scheduler = scheduler;
    this.onError = onError;
  }

  get hasEnded(): boolean {
    return this.ended;
  }

  get isPaused(): boolean {
    return this.scheduler.nowMs < this.pausedUntilMs;
  }

  wallMs(): number {
    return this.machine.wallMs();
  }

  monotonicMs(): number {
    return this.machine.monotonicMs();
  }

  after(delayMs: number, callback: () => void): Timer {
    return this.scheduler.after(delayMs / this.machine.rate, () => this.enter(callback));
  }

  /** Runs `callback` in the process: immediately, after its pause, or never if it has exited. */
  enter(callback: () => void): void {
    if (this.ended) return;
    const waitMs = this.pausedUntilMs - this.scheduler.nowMs;
    if (waitMs > 0) {
      this.scheduler.after(waitMs, () => this.enter(callback));
      return;
    }
    try {
      callback();
    } catch (error) {
      this.onError(error);
    }
    this.compute(CALLBACK_MS);
  }

  /** Uses CPU time, which is free without a limit. */
  compute(cpuMs: number): void {
    if (this.millicores === Infinity) return;
    const quotaMs = (this.millicores / 1000) * QUOTA_PERIOD_MS;
    const period = Math.floor(this.scheduler.nowMs / QUOTA_PERIOD_MS);
    this.usedMs = Math.max(0, this.usedMs - (period - this.period) * quotaMs) + cpuMs;
    this.period = period;
    const resumesMs = (period + Math.floor(this.usedMs / quotaMs)) * QUOTA_PERIOD_MS;
    this.pausedUntilMs = Math.max(this.pausedUntilMs, resumesMs);
  }

  yieldNow(): Promise<void> {
    return new Promise((resolve) => this.soon(resolve));
  }

  soon(callback: () => void): void {
    this.scheduler.after(TURN_MS, () => this.enter(callback));
  }

  pauseFor(durationMs: number): void {
    this.pausedUntilMs = Math.max(this.pausedUntilMs, this.scheduler.nowMs + durationMs);
  }

  end(): void {
    this.ended = true;
  }
}
