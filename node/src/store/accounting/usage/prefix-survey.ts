// Scans the key index to find the largest prefixes. A full-depth prefix takes one step, however
// many keys it has. Keys with fewer segments lie between longer prefixes and are measured one run
// at a time.
import {
  bytesFromLatin1,
  latin1FromBytes,
  prefixEnd,
  type Clock,
} from '../../../foundation/base/index.ts';
import type { StoredSize } from '../../storage/index.ts';
import type { SizedStore } from './prefix-sizes.ts';
import { isFullDepth, prefixOf } from './prefixes.ts';

/** Maximum number of prefixes listed individually. */
export const MAX_PREFIXES = 1000;
/** More candidates are kept during the scan, because a prefix can still grow. */
const MAX_CANDIDATES = 4 * MAX_PREFIXES;
const SLICE_MS = 1;

export interface Survey {
  readonly sizes: ReadonlyMap<string, StoredSize>;
  /** False if some prefixes were left out. */
  readonly isComplete: boolean;
}

/**
 * The pause between surveys as a multiple of their duration. It limits them to 1% of the thread,
 * however often clients ask.
 */
const PAUSE_PER_WORK = 100;
/** A client waits this long for a running survey, and then gets the best result available. */
const MAX_WAIT_MS = 500;

export class PrefixSurveys {
  private readonly store: SizedStore;
  private readonly depth: number;
  private readonly clock: Clock;
  private latest: Survey | undefined;
  /** The survey in progress. */
  private walk: Walk | undefined;
  private made: Promise<void> = Promise.resolve();
  private tookMs = 0;
  private nextMs = 0;

  constructor(store: SizedStore, depth: number, clock: Clock) {
    this.store = store;
    this.depth = depth;
    this.clock = clock;
  }

  async current(): Promise<Survey> {
    if (this.walk === undefined && this.clock.monotonicMs() >= this.nextMs) {
      this.walk = new Walk(this.store, this.depth);
      this.made = this.finish(this.walk);
    }
    const shouldWait = this.latest === undefined || this.tookMs < MAX_WAIT_MS;
    if (this.walk !== undefined && shouldWait) await this.waitForSurvey();
    return this.latest ?? this.walk?.soFar() ?? EMPTY_SURVEY;
  }

  private async finish(walk: Walk): Promise<void> {
    const { clock } = this;
    const beganMs = clock.monotonicMs();
    let endMs = beganMs + SLICE_MS;
    while (walk.step()) {
      if (clock.monotonicMs() < endMs) continue;
      await clock.yieldNow();
      endMs = clock.monotonicMs() + SLICE_MS;
    }
    const endedMs = clock.monotonicMs();
    this.latest = walk.result();
    this.walk = undefined;
    this.tookMs = endedMs - beganMs;
    this.nextMs = endedMs + PAUSE_PER_WORK * this.tookMs;
  }

  private async waitForSurvey(): Promise<void> {
    await new Promise<void>((resolve, reject) => {
      const timer = this.clock.after(MAX_WAIT_MS, resolve);
      this.made.then(() => {
        timer.cancel();
        resolve();
      }, reject);
    });
  }
}

const EMPTY_SURVEY: Survey = { sizes: new Map(), isComplete: false };

export const bytesOf = ({ liveBytes, historyBytes }: StoredSize): number =>
  liveBytes + historyBytes;

class Walk {
  private readonly store: SizedStore;
  private readonly depth: number;
  private sizes = new Map<string, StoredSize>();
  private isComplete = true;
  /** The first key not yet visited. */
  private from = '';

  constructor(store: SizedStore, depth: number) {
    this.store = store;
    this.depth = depth;
  }

  /** Visits the next hundred or so keys. Returns false at the end. */
  step(): boolean {
    const keys = this.store.keysFrom(this.from);
    for (let i = 0; i < keys.length;) {
      // A slice would keep its whole key in memory, even after the key is deleted.
      const prefix = latin1FromBytes(bytesFromLatin1(prefixOf(keys[i]!, this.depth)));
      const next = isFullDepth(prefix, this.depth)
        ? this.takeWhole(prefix, keys, i)
        : this.takeRun(prefix, keys, i);
      i = next;
    }
    if (this.sizes.size > MAX_CANDIDATES) this.keepLargest();
    return keys.length > 0;
  }

  soFar(): Survey {
    return { sizes: this.sizes, isComplete: false };
  }

  result(): Survey {
    if (this.sizes.size > MAX_PREFIXES) this.keepLargest();
    return { sizes: this.sizes, isComplete: this.isComplete };
  }

  private takeWhole(prefix: string, keys: readonly string[], at: number): number {
    const end = prefixEnd(prefix);
    this.sizes.set(prefix, this.store.sizeOf(prefix, end));
    this.from = end;
    let next = at + 1;
    while (next < keys.length && keys[next]! < end) next++;
    return next;
  }

  /** Measures consecutive keys that belong to a prefix shorter than the full depth. */
  private takeRun(prefix: string, keys: readonly string[], at: number): number {
    let next = at + 1;
    while (next < keys.length && prefixOf(keys[next]!, this.depth) === prefix) next++;
    this.from = `${keys[next - 1]!}\0`;
    const run = this.store.sizeOf(keys[at]!, this.from);
    const size = this.sizes.get(prefix);
    this.sizes.set(prefix, size === undefined ? run : sumOf(size, run));
    return next;
  }

  /** Also keeps the prefixes that the scan is still inside, because they can grow. */
  private keepLargest(): void {
    const all = [...this.sizes].sort(([, a], [, b]) => bytesOf(b) - bytesOf(a));
    this.sizes = new Map(
      all.filter(([prefix], i) => i < MAX_PREFIXES || this.from.startsWith(prefix)),
    );
    this.isComplete = false;
  }
}

export const sumOf = (a: StoredSize, b: StoredSize): StoredSize => ({
  keys: a.keys + b.keys,
  liveBytes: a.liveBytes + b.liveBytes,
  historyBytes: a.historyBytes + b.historyBytes,
});
