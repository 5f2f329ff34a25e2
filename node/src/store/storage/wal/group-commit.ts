// Group commit: all saves that arrive during one sync share the next.
import type { Entry, HardState } from '../../../foundation/wire/gen/raft.ts';
import type { Snapshot } from '../../../foundation/wire/gen/record.ts';

/** A batch stops growing at this size, so that encoding it does not block the event loop. */
export const BATCH_BYTES = 2 * 1024 * 1024;

/** Approximate framing overhead per record. */
const RECORD_OVERHEAD_BYTES = 48;

/** The records of one save, in the order they are written. */
export interface SaveRequest {
  readonly entries: readonly Entry[];
  readonly hardState: HardState | undefined;
  readonly snapshot: Snapshot | undefined;
}

/** Saves that are written and synced together and share one promise. */
export class Batch {
  readonly requests: SaveRequest[] = [];
  mustSync = false;
  /** Every caller allowed the sync to block the main thread. */
  mayBlock = true;
  bytes = 0;
  readonly promise: Promise<void>;
  resolve!: () => void;
  reject!: (error: unknown) => void;

  constructor() {
    this.promise = new Promise((resolve, reject) => {
      this.resolve = resolve;
      this.reject = reject;
    });
  }
}

export class BatchQueue {
  private readonly batches: Batch[] = [];

  add(request: SaveRequest, mustSync: boolean, mayBlock: boolean): Promise<void> {
    let batch = this.batches.at(-1);
    if (batch === undefined || batch.bytes >= BATCH_BYTES) {
      batch = new Batch();
      this.batches.push(batch);
    }
    batch.requests.push(request);
    if (mustSync) batch.mustSync = true;
    if (!mayBlock) batch.mayBlock = false;
    for (const entry of request.entries) batch.bytes += entry.data.length + RECORD_OVERHEAD_BYTES;
    return batch.promise;
  }

  take(): Batch | undefined {
    return this.batches.shift();
  }

  rejectAll(error: unknown): void {
    for (const batch of this.batches.splice(0)) batch.reject(error);
  }
}
