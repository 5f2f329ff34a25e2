// Pending operations on a simulated disk. Each has a latency, takes effect in one event and is then
// reported to its process, if that is still running.
import type { Timer } from '../../../node/src/foundation/base/index.ts';
import type { SimRandom } from '../world/random.ts';
import type { Scheduler } from '../world/scheduler.ts';
import type { Trace } from '../world/trace.ts';

/** Operation latencies. A `slowOneIn` of 0 means never slow. */
export interface DiskRates {
  readonly latencyMs: number;
  readonly syncLatencyMs: number;
  readonly slowOneIn: number;
  readonly slowMs: number;
}

/** Operations that can change what the disk holds after a crash. */
export type ChangingOperation =
  | 'create'
  | 'write'
  | 'truncate'
  | 'datasync'
  | 'makeDirectory'
  | 'rename'
  | 'remove'
  | 'syncDirectory';
export type ReadingOperation = 'open' | 'read' | 'list' | 'exists' | 'lock';

/** When a crash happens relative to its operation. */
export type CrashMoment = 'before' | 'halfway' | 'after';
const CRASH_MOMENTS: readonly CrashMoment[] = ['before', 'halfway', 'after'];

export interface Operation<T> {
  readonly kind: ChangingOperation | ReadingOperation;
  readonly path: string;
  readonly sizeBytes: number;
  /** If it throws, the operation rejects with that error. */
  readonly apply: () => T;
  /** Applies part of the operation, for those that a process exit can leave incomplete. */
  readonly applyPart?: ((random: SimRandom) => void) | undefined;
}

/** One process's operations. */
export interface OperationOwner {
  isAlive: boolean;
  readonly inFlight: Set<InFlight>;
}

interface InFlight {
  readonly operation: Operation<unknown>;
  readonly finish: () => void;
  timer: Timer;
}

interface CrashPlan {
  left: number;
  readonly moment: CrashMoment;
  /** Whether operations on this path count. */
  readonly counts: (path: string) => boolean;
  readonly onCrash: () => void;
}

export interface DiskCounters {
  /** Completed operations, including reads. */
  operations: number;
  /** Completed mutating operations, which `crashAt` counts. */
  changes: number;
  syncs: number;
  writtenBytes: number;
  readBytes: number;
}

const SYNCS: ReadonlySet<string> = new Set(['datasync', 'syncDirectory']);
const READS: ReadonlySet<string> = new Set(['open', 'read', 'list', 'exists', 'lock']);

export interface OperationQueueParts {
  readonly name: string;
  readonly scheduler: Scheduler;
  readonly random: SimRandom;
  readonly trace: Trace;
  readonly rates: () => DiskRates;
}

export class OperationQueue {
  readonly counters: DiskCounters = {
    operations: 0,
    changes: 0,
    syncs: 0,
    writtenBytes: 0,
    readBytes: 0,
  };
  private readonly parts: OperationQueueParts;
  private readonly latencies: SimRandom;
  private readonly fates: SimRandom;
  /** Called before each mutating operation takes effect. */
  onChange: ((kind: string, path: string) => void) | undefined;
  /** Added to every sync of this disk. */
  syncDelayMs = 0;
  /** A sync also waits until everything written so far, to any file, is flushed at this rate. */
  bytesPerMs = Infinity;
  private flushedBytes = 0;
  private flushedAtMs = 0;
  private readonly stalls: { readonly untilMs: number; readonly part: string }[] = [];
  private plan: CrashPlan | undefined;

  constructor(parts: OperationQueueParts) {
    this.parts = parts;
    this.latencies = parts.random.fork('latency');
    this.fates = parts.random.fork('crash');
  }

  /** Settles after the operation's latency, or never if its process exits first. */
  start<T>(owner: OperationOwner, operation: Operation<T>): Promise<T> {
    if (!owner.isAlive) return new Promise(() => {});
    return new Promise((resolve, reject) => {
      const finish = (): void => {
        try {
          resolve(operation.apply());
        } catch (error) {
          reject(error instanceof Error ? error : new Error(String(error)));
        }
      };
      this.schedule(owner, operation, finish, this.delayMs(operation.kind));
    });
  }

  stall(untilMs: number, part: string): void {
    this.stalls.push({ untilMs, part });
  }

  crashAt(
    operations: number,
    onCrash: () => void,
    moment?: CrashMoment,
    counts: (path: string) => boolean = () => true,
  ): void {
    const at = moment ?? this.fates.pick(CRASH_MOMENTS);
    this.plan = { left: Math.max(1, operations), moment: at, counts, onCrash };
  }

  forgetCrash(): void {
    this.plan = undefined;
  }

  /**
   * On process exit, each pending operation takes effect, is lost or, for writes, is partly
   * applied.
   */
  end(owner: OperationOwner): void {
    if (!owner.isAlive) return;
    owner.isAlive = false;
    for (const { operation, timer } of owner.inFlight) {
      timer.cancel();
      if (!READS.has(operation.kind)) this.applyAt(this.fates.pick(CRASH_MOMENTS), operation);
    }
    owner.inFlight.clear();
  }

  private schedule(
    owner: OperationOwner,
    operation: Operation<unknown>,
    finish: () => void,
    delayMs: number,
  ): void {
    const flight: InFlight = {
      operation,
      finish,
      timer: this.parts.scheduler.after(delayMs, () => this.arrive(owner, flight)),
    };
    owner.inFlight.add(flight);
  }

  private arrive(owner: OperationOwner, flight: InFlight): void {
    const { scheduler, trace, name } = this.parts;
    const { operation } = flight;
    owner.inFlight.delete(flight);
    const stall = this.stalls.find(
      ({ untilMs, part }) => scheduler.nowMs < untilMs && operation.path.includes(part),
    );
    if (stall !== undefined) {
      const leftMs = stall.untilMs - scheduler.nowMs;
      this.schedule(owner, operation, flight.finish, leftMs);
      return;
    }
    this.count(operation);
    const text = `${operation.kind} ${operation.path} ${operation.sizeBytes}`;
    trace.add(scheduler.nowMs, name, 'disk', text);
    if (!READS.has(operation.kind)) this.onChange?.(operation.kind, operation.path);
    if (this.crashes(operation)) this.crash(owner, operation);
    else flight.finish();
  }

  private crashes({ kind, path }: Operation<unknown>): boolean {
    const { plan } = this;
    if (plan === undefined || READS.has(kind) || !plan.counts(path)) return false;
    return --plan.left === 0;
  }

  private crash(owner: OperationOwner, operation: Operation<unknown>): void {
    const { plan } = this;
    if (plan === undefined) return;
    this.plan = undefined;
    this.end(owner);
    this.applyAt(plan.moment, operation);
    plan.onCrash();
  }

  private applyAt(moment: CrashMoment, operation: Operation<unknown>): void {
    if (moment === 'before') return;
    try {
      if (moment === 'halfway' && operation.applyPart !== undefined)
        operation.applyPart(this.fates);
      else operation.apply();
    } catch {
      return; // it failed, and nobody is there any more to be told
    }
  }

  private count(operation: Operation<unknown>): void {
    const { counters } = this;
    counters.operations++;
    if (SYNCS.has(operation.kind)) counters.syncs++;
    if (!READS.has(operation.kind)) counters.changes++;
    if (operation.kind === 'write') counters.writtenBytes += operation.sizeBytes;
    else if (operation.kind === 'read') counters.readBytes += operation.sizeBytes;
  }

  /**
   * Between 0.5 and 1.5 times the configured latency. Metadata operations and reads are faster than
   * writes.
   */
  private delayMs(kind: Operation<unknown>['kind']): number {
    const { latencyMs, syncLatencyMs, slowOneIn, slowMs } = this.parts.rates();
    const { latencies } = this;
    const usualMs = SYNCS.has(kind) ? syncLatencyMs : kind === 'write' ? latencyMs : latencyMs / 2;
    const slowness = latencies.onceIn(slowOneIn) ? slowMs : 0;
    const delayMs = SYNCS.has(kind) ? this.syncDelayMs + this.flushMs() : 0;
    return usualMs * (0.5 + latencies.fraction()) + slowness + delayMs;
  }

  private flushMs(): number {
    const { nowMs } = this.parts.scheduler;
    const addedMs = (this.counters.writtenBytes - this.flushedBytes) / this.bytesPerMs;
    this.flushedBytes = this.counters.writtenBytes;
    this.flushedAtMs = Math.max(this.flushedAtMs, nowMs) + addedMs;
    return this.flushedAtMs - nowMs;
  }
}
