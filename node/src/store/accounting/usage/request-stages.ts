// Breaks down the latency of slow requests. Nothing is recorded per request. Instead, the member
// reports when it proposes writes, confirms reads, syncs and applies, and a slow request is matched
// against that timeline afterwards, to within about 20 ms.
import type { Clock } from '../../../foundation/base/index.ts';

const SPAN_MS = 20;
/** Covers 41 s, which is longer than any unary request takes. */
const SPANS = 2048;

/** Durations in milliseconds. */
export interface Stages {
  /** Waiting to be passed to raft, behind other requests or for a leader. */
  readonly queue: number;
  /** Waiting for a quorum. */
  readonly raft: number;
  /** Writing the local WAL. */
  readonly disk: number;
  /** Applying this entry and those before it. */
  readonly apply: number;
  /** Building the response. */
  readonly answer: number;
}

export class RequestStages {
  private readonly clock: Clock;
  /** The span number that each slot of the ring buffer currently holds. */
  private readonly numbers = new Float64Array(SPANS).fill(-1);
  private readonly proposedMs = new Float64Array(SPANS);
  private readonly requestedMs = new Float64Array(SPANS);
  private readonly confirmedMs = new Float64Array(SPANS);
  private readonly disk = new Float64Array(SPANS);
  private readonly apply = new Float64Array(SPANS);
  /** When the current batch started to be applied. Undefined between batches. */
  private applyingSinceMs: number | undefined;

  constructor(clock: Clock) {
    this.clock = clock;
  }

  /** Call when queued writes are passed to raft. */
  proposed(): void {
    const nowMs = this.clock.monotonicMs();
    this.proposedMs[this.slotAt(nowMs)] = nowMs;
  }

  /** Call when a ReadIndex request is sent. */
  readRequested(): void {
    const nowMs = this.clock.monotonicMs();
    this.requestedMs[this.slotAt(nowMs)] = nowMs;
  }

  /** Call when reads are confirmed. */
  confirmed(): void {
    const nowMs = this.clock.monotonicMs();
    this.confirmedMs[this.slotAt(nowMs)] = nowMs;
  }

  /** Call when a WAL sync finishes. */
  synced(durationMs: number): void {
    const nowMs = this.clock.monotonicMs();
    this.spread(this.disk, nowMs - durationMs, nowMs);
  }

  applying(nowMs: number): void {
    this.applyingSinceMs = nowMs;
  }

  applied(nowMs: number): void {
    this.spread(this.apply, this.applyingSinceMs ?? nowMs, nowMs);
    this.applyingSinceMs = undefined;
  }

  /** The stages of a write that finishes now. */
  ofWrite(durationMs: number): Stages {
    const nowMs = this.clock.monotonicMs();
    const beganMs = nowMs - durationMs;
    const proposedMs = this.firstSince(this.proposedMs, beganMs, nowMs) ?? nowMs;
    const left = nowMs - proposedMs;
    const apply = Math.min(
      left,
      this.sum(this.apply, proposedMs, nowMs) + this.applyingMs(proposedMs, nowMs),
    );
    const disk = Math.min(left - apply, this.sum(this.disk, proposedMs, nowMs));
    return { queue: proposedMs - beganMs, raft: left - apply - disk, disk, apply, answer: 0 };
  }

  /** The stages of a read that finishes now. */
  ofRead(durationMs: number): Stages {
    const nowMs = this.clock.monotonicMs();
    const beganMs = nowMs - durationMs;
    const requestedMs = this.firstSince(this.requestedMs, beganMs, nowMs);
    // A sole voter sends no ReadIndex request.
    if (requestedMs === undefined) return { ...NOTHING, answer: durationMs };
    const confirmedMs = this.firstSince(this.confirmedMs, requestedMs, nowMs) ?? nowMs;
    const apply = Math.min(
      confirmedMs - requestedMs,
      this.sum(this.apply, requestedMs, confirmedMs),
    );
    return {
      queue: requestedMs - beganMs,
      raft: confirmedMs - requestedMs - apply,
      disk: 0,
      apply,
      answer: nowMs - confirmedMs,
    };
  }

  private applyingMs(fromMs: number, nowMs: number): number {
    return this.applyingSinceMs === undefined ? 0 : nowMs - Math.max(fromMs, this.applyingSinceMs);
  }

  /** Returns the first recorded time since `fromMs`. Each span keeps only its last time. */
  private firstSince(times: Float64Array, fromMs: number, nowMs: number): number | undefined {
    for (const slot of this.slots(fromMs, nowMs)) if (times[slot]! >= fromMs) return times[slot];
    return undefined;
  }

  private sum(amounts: Float64Array, fromMs: number, toMs: number): number {
    let sum = 0;
    for (const slot of this.slots(fromMs, toMs)) sum += amounts[slot]!;
    return sum;
  }

  /** Distributes [fromMs, toMs) over the spans that it covers. */
  private spread(amounts: Float64Array, fromMs: number, toMs: number): void {
    const oldestMs = toMs - (SPANS - 1) * SPAN_MS;
    for (let atMs = Math.max(fromMs, oldestMs); atMs < toMs;) {
      const endMs = Math.min(toMs, (Math.floor(atMs / SPAN_MS) + 1) * SPAN_MS);
      amounts[this.slotAt(atMs)]! += endMs - atMs;
      atMs = endMs;
    }
  }

  private *slots(fromMs: number, toMs: number): Iterable<number> {
    const last = Math.floor(toMs / SPAN_MS);
    const first = Math.max(Math.floor(fromMs / SPAN_MS), last - SPANS + 1);
    for (let number = first; number <= last; number++) {
      const slot = number % SPANS;
      if (this.numbers[slot] === number) yield slot;
    }
  }

  private slotAt(atMs: number): number {
    const number = Math.floor(atMs / SPAN_MS);
    const slot = number % SPANS;
    if (this.numbers[slot] !== number) {
      this.numbers[slot] = number;
      for (const values of [
        this.proposedMs,
        this.requestedMs,
        this.confirmedMs,
        this.disk,
        this.apply,
      ])
        values[slot] = 0;
    }
    return slot;
  }
}

const NOTHING: Stages = { queue: 0, raft: 0, disk: 0, apply: 0, answer: 0 };
