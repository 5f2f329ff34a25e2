// Simulated time as an event queue. Each event runs to completion, including its promises, before
// the next starts.
import type { Timer } from '../../../node/src/foundation/base/index.ts';

/**
 * An event-loop iteration costs as much as an event, but it is what reports unhandled rejections.
 */
const EVENTS_PER_ITERATION = 256;

interface Event {
  readonly atMs: number;
  /** Breaks ties in scheduling order. */
  readonly order: number;
  readonly callback: () => void;
  canceled: boolean;
}

export class Scheduler {
  /** True time since the run began. */
  nowMs = 0;
  /** Events handled so far. */
  handled = 0;
  private readonly heap: Event[] = [];
  private scheduled = 0;
  private readonly onError: (error: unknown) => void;

  /** @param onError receives exceptions from callbacks */
  constructor(onError: (error: unknown) => void) {
    this.onError = onError;
  }

  after(delayMs: number, callback: () => void): Timer {
    const event: Event = {
      atMs: this.nowMs + Math.max(0, delayMs),
      order: this.scheduled++,
      callback,
      canceled: false,
    };
    this.push(event);
    return {
      cancel() {
        event.canceled = true;
      },
    };
  }

  pause(delayMs: number): Promise<void> {
    return new Promise((resolve) => void this.after(delayMs, resolve));
  }

  /** Runs events in order until `untilMs` or until `isDone` returns true. */
  async run(untilMs: number, isDone: () => boolean = () => false): Promise<void> {
    await nextIteration();
    for (;;) {
      if (isDone()) return nextIteration();
      const next = this.heap[0];
      if (next === undefined || next.atMs > untilMs) break;
      this.pop();
      if (next.canceled) continue;
      this.nowMs = next.atMs;
      this.handled++;
      try {
        next.callback();
      } catch (error) {
        this.onError(error);
      }
      await (this.handled % EVENTS_PER_ITERATION === 0 ? nextIteration() : settled());
    }
    this.nowMs = Math.max(this.nowMs, untilMs);
    await nextIteration();
  }

  private push(event: Event): void {
    const { heap } = this;
    let at = heap.length;
    heap.push(event);
    while (at > 0) {
      const parent = (at - 1) >> 1;
      if (isBefore(heap[parent]!, event)) break;
      heap[at] = heap[parent]!;
      at = parent;
    }
    heap[at] = event;
  }

  private pop(): void {
    const { heap } = this;
    const last = heap.pop()!; // the caller has seen heap[0]
    if (heap.length === 0) return;
    let at = 0;
    for (;;) {
      let child = 2 * at + 1;
      if (child >= heap.length) break;
      if (child + 1 < heap.length && isBefore(heap[child + 1]!, heap[child]!)) child++;
      if (isBefore(last, heap[child]!)) break;
      heap[at] = heap[child]!;
      at = child;
    }
    heap[at] = last;
  }
}

function isBefore(a: Event, b: Event): boolean {
  return a.atMs < b.atMs || (a.atMs === b.atMs && a.order < b.order);
}

/** Resolves when the microtask queue is drained. There is no real I/O that could add to it. */
function settled(): Promise<void> {
  return new Promise((resolve) => process.nextTick(resolve));
}

function nextIteration(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}
