// Measures apply duration by operation. Reading the clock for every entry would slow down writes,
// so consecutive entries of the same kind in a batch are timed together and each is assigned the
// average.
import { Distribution, exponentialBounds, type Clock } from '../../../foundation/base/index.ts';
import { InternalRaftRequest } from '../../../foundation/wire/gen/raft-internal.ts';

/** The operation fields of a request. Exactly one is set. */
const OPERATIONS = Object.keys(InternalRaftRequest.create())
  .filter((field) => field !== 'id' && field !== 'header')
  .map((field) => ({
    field: field as keyof InternalRaftRequest, // Object.keys loses the key type
    name: field.slice(0, 1).toUpperCase() + field.slice(1),
  }));

/** Returns etcd's name for the request's operation. */
export function operationOf(request: InternalRaftRequest): string {
  if (request.put !== undefined) return 'Put';
  if (request.txn !== undefined) return 'Txn';
  return OPERATIONS.find(({ field }) => request[field] !== undefined)?.name ?? 'unknown';
}

export interface OperationTimes {
  readonly succeeded: Distribution;
  readonly failed: Distribution;
}

const newSeconds = (): Distribution => new Distribution(exponentialBounds(0.0001, 20));

export class ApplyTimes {
  /** Durations in seconds, keyed by etcd's operation name. */
  readonly byOperation = new Map<string, OperationTimes>();
  private readonly clock: Clock;
  private operation: string | undefined;
  private startedMs = 0;
  private succeeded = 0;
  private failed = 0;

  constructor(clock: Clock) {
    this.clock = clock;
  }

  /** Call at the start of a batch. */
  begin(nowMs: number): void {
    this.operation = undefined;
    this.startedMs = nowMs;
  }

  /** Call before applying each entry. */
  next(operation: string): void {
    if (operation === this.operation) return;
    if (this.operation !== undefined) this.end(this.clock.monotonicMs());
    this.operation = operation;
  }

  /** Call after applying each entry. */
  applied(isSuccess: boolean): void {
    if (isSuccess) this.succeeded++;
    else this.failed++;
  }

  /** Call at the end of a batch. */
  end(nowMs: number): void {
    const { operation, succeeded, failed } = this;
    const seconds = (nowMs - this.startedMs) / 1000 / (succeeded + failed);
    this.startedMs = nowMs;
    if (operation === undefined || succeeded + failed === 0) return;
    const times = this.timesOf(operation);
    if (succeeded > 0) times.succeeded.observe(seconds, succeeded);
    if (failed > 0) times.failed.observe(seconds, failed);
    this.succeeded = 0;
    this.failed = 0;
  }

  private timesOf(operation: string): OperationTimes {
    let times = this.byOperation.get(operation);
    if (times === undefined) {
      times = { succeeded: newSeconds(), failed: newSeconds() };
      this.byOperation.set(operation, times);
    }
    return times;
  }
}
