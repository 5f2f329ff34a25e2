// Collects events in the watchers' batches, and is the one place that limits their size. It
// measures each event, including its previous value, before anything is encoded. The encoded events
// are charged to the calls that receive them (`WatchSink`).
//
// A watcher receives all events of a revision together, and one deletion can produce more than fit
// in memory. The watcher is then canceled as if the revision were compacted, which makes its client
// read the current state and watch from there.
import type { Logger } from '../../foundation/base/logger.ts';
import { empty } from '../../foundation/base/lists.ts';
import type { SharedEvent } from './shared-event.ts';
import type { VersionReader } from './store.ts';
import { wantsPrevious, type Watcher } from './watcher.ts';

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
  /** The total size of the batches' previous values, most of which are still in the store. */
  previousBytes = 0;
  private readonly fits: FitsInMemory;
  private readonly logger: Logger;
  private events = 0;
  private references = 0;
  private bufferBytes = 0;
  /** Watchers whose response would not fit even if there were no others. */
  private readonly oversized: Watcher[] = [];
  /** The events of this step that keep their previous values, so that those are read only once. */
  private readonly keeping: SharedEvent[] = [];
  private keptBytes = 0;
  private reader: VersionReader | undefined = undefined;

  constructor(logger: Logger, fits: FitsInMemory = () => true) {
    this.logger = logger;
    this.fits = fits;
  }

  /** What the batches occupy before they are encoded. */
  get heldBytes(): number {
    return this.heapBytes + this.bufferBytes;
  }

  get isExceeded(): boolean {
    return this.oversized.length > 0 || this.exceeds(1);
  }

  /** Adds an event to the batch of each of `watchers`. Check `isExceeded` afterward. */
  add(event: SharedEvent, watchers: readonly Watcher[]): void {
    if (watchers.length === 0) return;
    this.events++;
    this.references += watchers.length;
    this.bufferBytes += event.payloadBytes;
    if (watchers.some(wantsPrevious)) this.measurePrevious(event);
    const plainBytes = event.sizeBytes(false);
    const fullBytes = event.isMeasured ? event.sizeBytes(true) : plainBytes;
    for (const watcher of watchers) {
      if (watcher.batch === undefined) watcher.batchBytes = 0;
      (watcher.batch ??= []).push(event);
      watcher.batchBytes += wantsPrevious(watcher) ? fullBytes : plainBytes;
      if (watcher.batchBytes > SMALL_BYTES && !this.fitsAlone(watcher))
        this.oversized.push(watcher);
    }
  }

  /** Call before the store's next write, and before yielding to the event loop. */
  endStep(): void {
    for (const event of this.keeping) event.forgetPrevious();
    empty(this.keeping);
    this.keptBytes = 0;
    this.reader = undefined;
  }

  /** Call after the batches are sent or dropped. */
  reset(): void {
    this.endStep();
    empty(this.oversized);
    this.events = 0;
    this.references = 0;
    this.bufferBytes = 0;
    this.previousBytes = 0;
  }

  /** Cancels the oversized watchers, and then those with the longest batches until the rest fits. */
  shed(watchers: Iterable<Watcher>, revision: number): void {
    let canceled = 0;
    const cancel = (watcher: Watcher): void => {
      // Canceling one watcher can end others of its stream.
      if (watcher.state === 'ended') return;
      this.shrinkTo(this.references - lengthOf(watcher));
      watcher.stream.endCompacted(watcher, revision + 1);
      canceled++;
    };
    for (const watcher of this.oversized.splice(0)) cancel(watcher);
    const left = [...watchers].filter((watcher) => lengthOf(watcher) > 0);
    left.sort((a, b) => lengthOf(b) - lengthOf(a));
    this.shrinkTo(left.reduce((sum, watcher) => sum + lengthOf(watcher), 0));
    for (const watcher of left) if (this.exceeds(HEADROOM)) cancel(watcher);
    if (canceled === 0) return;
    this.logger.warn('canceled watchers because the events of one revision do not fit in memory', {
      revision,
      watchers: canceled,
    });
  }

  private measurePrevious(event: SharedEvent): void {
    const bytes = event.measurePrevious((this.reader ??= event.store.nearbyReader()));
    this.previousBytes += bytes;
    this.keptBytes += bytes;
    if (this.keptBytes <= SMALL_BYTES) this.keeping.push(event);
    else event.forgetPrevious();
  }

  /** Responses wait for each other in the budget of the calls, so each only has to fit alone. */
  private fitsAlone(watcher: Watcher): boolean {
    const { batchBytes, stream } = watcher;
    const payloadBytes = Math.min(this.bufferBytes, batchBytes);
    const copyBytes = stream.sink.copyBytes?.(watcher) ?? 0;
    return this.fits(lengthOf(watcher) * EVENT_BYTES, payloadBytes + batchBytes + copyBytes);
  }

  private get heapBytes(): number {
    return this.events * EVENT_BYTES + this.references * REFERENCE_BYTES;
  }

  private exceeds(factor: number): boolean {
    if (this.heldBytes <= SMALL_BYTES) return false;
    return !this.fits(factor * this.heapBytes, factor * this.bufferBytes);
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
