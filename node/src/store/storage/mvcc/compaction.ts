// Runs physical compactions in the background and paces them.
import {
  DataLossError,
  durationText,
  EtcdError,
  sizeText,
} from '../../../foundation/base/index.ts';
import type { Clock, Logger } from '../../../foundation/base/index.ts';
import { CompactionPass } from './compaction-pass.ts';
import type { Exclusive } from './exclusive.ts';
import { ambiguityOf, startHash, type KeyValueHash } from './hash.ts';
import type { StoreState } from './state.ts';
import type { StoreTimes } from './store-times.ts';

export interface CompactionOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Revisions processed per `sleepIntervalMs` of pause. */
  readonly batchLimit: number;
  readonly sleepIntervalMs: number;
  /** A larger database is not hashed during compaction, because that reads all of it. */
  readonly hashesUpToBytes: number;
  readonly times: StoreTimes;
}

/**
 * A slice delays requests, so it is short. When requests keep the thread busy, it lasts as long as
 * they did, so that compaction keeps up with any rate of writes.
 */
const MIN_SLICE_MS = 0.5;
const MAX_SLICE_MS = 10;
const REVISIONS_PER_MS = 500;
/**
 * After this many long pauses in a row, slices read their own pages. Each read by the thread pool
 * would wait for an event-loop iteration, and compaction would fall behind.
 */
const BUSY_PAUSES = 4;
/** Timers are only this precise. */
const TIMER_MS = 1;
/** Modified leaves are held in memory and serialized without yielding, so commit them early. */
const COMMIT_BYTES = 2 * 1024 * 1024;
const RETAINED_HASHES = 10;

/** Compacts up to `revision`. `previous` is the previous compaction's revision, or -1. */
export interface CompactionJob {
  readonly state: StoreState;
  readonly revision: number;
  readonly previous: number;
  /** The previous compaction finished, so this one's hash is complete. */
  readonly storeHash: boolean;
}

/** Why compaction was aborted: a restore replaced the state ('swap'), or the store closed. */
export type StopReason = 'swap' | 'close';

/** Runs compactions one at a time. */
export class Compactor {
  /** The hashes of the latest compactions, oldest first. */
  hashes: readonly KeyValueHash[] = [];
  private readonly options: CompactionOptions;
  private readonly exclusive: Exclusive;
  private tail: Promise<void> = Promise.resolve();
  private readonly stopped = new WeakMap<StoreState, StopReason>();
  /** Interrupts the pause between slices. */
  private wake: () => void = () => {};

  constructor(options: CompactionOptions, exclusive: Exclusive) {
    this.options = options;
    this.exclusive = exclusive;
  }

  /**
   * Resolves when the job finishes or a restore supersedes it. Rejects with EtcdError Stopped if
   * the store closes first. The rejection may be left unhandled.
   */
  schedule(job: CompactionJob): Promise<void> {
    const done = this.tail
      .then(() => this.run(job))
      .catch((error: unknown) => {
        if (error instanceof DataLossError) job.state.compactionFailure = error;
        throw error;
      });
    this.tail = done.catch((error: unknown) => {
      this.options.logger.warn('compaction did not finish', { error: String(error) });
    });
    return done;
  }

  /** Resolves when all scheduled jobs have ended. */
  idle(): Promise<void> {
    return this.tail;
  }

  /** Aborts all jobs for `state`. A running job stops before its next slice. */
  stop(state: StoreState, reason: StopReason): void {
    this.stopped.set(state, reason);
    this.wake();
  }

  /** Returns immediately if the job has been stopped. */
  private async rest(state: StoreState, delayMs: number): Promise<void> {
    const { clock } = this.options;
    if (this.stopped.has(state)) return;
    await new Promise<void>((resolve) => {
      const timer = clock.after(delayMs, resolve);
      this.wake = () => {
        timer.cancel();
        resolve();
      };
    });
    this.wake = () => {};
  }

  private async run(job: CompactionJob): Promise<void> {
    const { clock, logger, hashesUpToBytes } = this.options;
    const { state, revision, previous, storeHash } = job;
    if (state.compactionFailure !== undefined) throw state.compactionFailure;
    logger.info('compaction started', { revision });
    const startedMs = clock.monotonicMs();
    // The compaction request must be durable before any revision is removed.
    await state.backend.commitNow();
    const isHashed = storeHash && state.backend.sizeInUseBytes <= hashesUpToBytes;
    const hasher = isHashed ? startHash() : undefined;
    const pass = new CompactionPass(state, previous, revision, clock, hasher);
    await this.runSlices(state, pass);
    if (!pass.finished) return;
    const hash = hasher?.value;
    this.report(job, pass.removed, hash, clock.monotonicMs() - startedMs);
    if (hash === undefined) return;
    const ambiguity = ambiguityOf(previous, state.index.anyAt(revision));
    const latest = { hash, compactRevision: previous, revision, ...ambiguity };
    this.hashes = [...this.hashes, latest].slice(-RETAINED_HASHES);
  }

  /** Returns when the pass has finished or is superseded. */
  private async runSlices(state: StoreState, pass: CompactionPass): Promise<void> {
    const { clock, batchLimit, sleepIntervalMs, times } = this.options;
    let durationMs = MIN_SLICE_MS;
    let owedRestMs = 0;
    let busyPauses = 0;
    let committed: Promise<unknown> | undefined;
    const slice = (): void => {
      if (this.isStopped(state)) return;
      const beganMs = clock.monotonicMs();
      const revisions = Math.min(batchLimit, durationMs * REVISIONS_PER_MS);
      owedRestMs += (pass.slice({ durationMs, revisions }) / batchLimit) * sleepIntervalMs;
      times.compactionSliceMs.observe(clock.monotonicMs() - beganMs);
    };
    while (!this.isStopped(state)) {
      const { defragmentationLag } = state.backend;
      if (defragmentationLag !== undefined) await defragmentationLag;
      if (busyPauses < BUSY_PAUSES) await pass.prefetch();
      else pass.skipPrefetch();
      await this.exclusive.run(slice);
      if (pass.finished) return;
      if (pass.changedBytes >= COMMIT_BYTES) {
        pass.changedBytes = 0;
        // The next slices run while this commit is written.
        await committed;
        committed = state.backend.commitNow();
        committed.catch(() => undefined); // the backend reports it
      }
      const restMs = Math.floor(owedRestMs);
      const pausedMs = clock.monotonicMs();
      await (restMs >= TIMER_MS ? this.rest(state, restMs) : clock.yieldNow());
      const waitedMs = clock.monotonicMs() - pausedMs;
      owedRestMs = Math.max(0, owedRestMs - Math.max(restMs, waitedMs));
      const busyMs = restMs >= TIMER_MS ? waitedMs - restMs - TIMER_MS : waitedMs;
      durationMs = Math.min(MAX_SLICE_MS, Math.max(MIN_SLICE_MS, busyMs));
      busyPauses = busyMs > MIN_SLICE_MS ? busyPauses + 1 : 0;
    }
  }

  private isStopped(state: StoreState): boolean {
    const reason = this.stopped.get(state);
    if (reason === 'close') throw new EtcdError('Stopped');
    return reason === 'swap';
  }

  private report(
    { state, revision }: CompactionJob,
    removed: number,
    hash: number | undefined,
    tookMs: number,
  ): void {
    const { clock, times } = this.options;
    times.compactionMs.observe(tookMs);
    times.compactedRevisions += removed;
    times.lastCompactionMs = clock.wallMs();
    const { sizeBytes, sizeInUseBytes } = state.backend;
    this.options.logger.info('finished scheduled compaction', {
      'compact-revision': revision,
      took: durationText(tookMs),
      'number-of-keys-compacted': removed,
      ...(hash !== undefined && { hash }),
      'current-db-size-bytes': sizeBytes,
      'current-db-size': sizeText(sizeBytes),
      'current-db-size-in-use-bytes': sizeInUseBytes,
      'current-db-size-in-use': sizeText(sizeInUseBytes),
    });
  }
}
