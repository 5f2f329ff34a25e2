// A watcher receives all events of a revision together, so they are buffered until the revision
// ends. One deletion can produce more events than fit in memory. The watchers with the most events
// are then canceled as if the revision were compacted, which makes their clients read the current
// state and watch from there.
import type { Logger } from '../base/logger.ts';
import type { SharedEvent } from './shared-event.ts';
import type { Watcher } from './watcher.ts';

/** Whether this much can be allocated on the heap and outside it. */
export type FitsInMemory = (heapBytes: number, bufferBytes: number) => boolean;

/** The heap cost of one event, and of a reference to it in a watcher's batch. */
const EVENT_BYTES = 350;
const REFERENCE_BYTES = 12;
/** Always allowed. */
const SMALL_BYTES = 8 * 1024 ** 2;
/**
 * Headroom to free when canceling watchers, so that the next event does not exceed the limit again.
 */
const HEADROOM = 1.25;

export class BatchMemory {
  private readonly fits: FitsInMemory;
  private readonly logger: Logger;
  private events = 0;
  private references = 0;
  private bufferBytes = 0;

  constructor(logger: Logger, fits: FitsInMemory = () => true) {
    this.logger = logger;
    this.fits = fits;
  }

  /** Call after the batches are sent or dropped. */
  reset(): void {
    this.events = 0;
    this.references = 0;
    this.bufferBytes = 0;
  }

  /** Counts an event that was added to the batches of `watcherCount` watchers. */
  addEvent(event: SharedEvent, watcherCount: number): void {
    if (watcherCount === 0) return;
    this.events++;
    this.references += watcherCount;
    this.bufferBytes += event.payloadBytes;
  }

  addEncoded(bytes: number): void {
    this.bufferBytes += bytes;
  }

  get isExceeded(): boolean {
    return this.exceeds(1);
  }

  private exceeds(factor: number): boolean {
    const heapBytes = this.events * EVENT_BYTES + this.references * REFERENCE_BYTES;
    if (heapBytes + this.bufferBytes <= SMALL_BYTES) return false;
    return !this.fits(factor * heapBytes, factor * this.bufferBytes);
  }

  /** Cancels the watchers with the longest batches until the rest fits. */
  shed(watchers: Iterable<Watcher>, revision: number): void {
    const left = [...watchers].filter((watcher) => lengthOf(watcher) > 0);
    left.sort((a, b) => lengthOf(a) - lengthOf(b));
    this.shrinkTo(left.reduce((sum, watcher) => sum + lengthOf(watcher), 0));
    let canceled = 0;
    while (this.exceeds(HEADROOM)) {
      const watcher = left.pop();
      if (watcher === undefined) return this.reset();
      // Canceling one watcher can end others of its stream.
      if (watcher.state === 'ended') continue;
      this.shrinkTo(this.references - lengthOf(watcher));
      watcher.stream.endCompacted(watcher, revision + 1);
      canceled++;
    }
    if (canceled === 0) return;
    this.logger.warn('canceled watchers because the events of one revision do not fit in memory', {
      revision,
      watchers: canceled,
    });
  }

  private shrinkTo(references: number): void {
    if (references < this.events) {
      this.bufferBytes *= references / this.events;
      this.events = references;
    }
    this.references = references;
  }
}

const lengthOf = ({ batch }: Watcher): number => batch?.length ?? 0;
