// Linearizable reads (Raft thesis §6.4): request the leader's commit index, confirmed by a quorum,
// and wait until it is applied locally. A request covers every read that began before it, so reads
// share requests, and a retry is just another request, to whichever member leads by then.
import { EtcdError, type CallContext, type Clock } from '../../../foundation/base/index.ts';

const RETRY_TICKS = 2;
const WAKE_BATCH_SIZE = 64;
const CURRENT = Promise.resolve();

export interface LinearizableReadsDeps {
  readonly clock: Clock;
  readonly timeoutMs: number;
  /** The response arrives at `onReadIndex`, unless it is lost. */
  readonly requestReadIndex: (context: Uint8Array) => void;
  /** Schedules a call to `gather`. */
  readonly wake: () => void;
  readonly appliedIndex: () => number;
  /**
   * Whether this member is the only voter and has applied everything, and so needs no request. For
   * a client, it is enough to have applied what any client can know of.
   */
  readonly isCurrent: (isForClient: boolean) => boolean;
  /** Returns an ID that is unique across members and restarts. */
  readonly nextId: () => bigint;
  /** Notified when a request is sent for the waiting readers, and when they can proceed. */
  readonly stages?: { readRequested(): void; confirmed(): void } | undefined;
}

interface Reader {
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
  readonly call: CallContext | undefined;
  /** It needs only the quorum's confirmation, and not the entries. */
  readonly skipsApply?: boolean;
}

/** A request, and the reads that began between the previous one and it. */
interface Batch {
  readonly id: bigint;
  readers: Reader[];
  readonly deadlineMs: number;
  index: number;
}

export class LinearizableReads {
  /** The number of requests that timed out, or whose response was no longer needed. */
  slow = 0;
  /** The number of requests that were outstanding when the leader changed. */
  failed = 0;
  private readonly deps: LinearizableReadsDeps;
  // A read passes through these three queues.
  private waiting: Reader[] = [];
  private readonly requested: Batch[] = [];
  private readonly confirmed: Batch[] = [];
  private ticksUntilRetry = 0;
  private isYielding = false;
  private stopped = false;
  private readonly scratch = new Uint8Array(8);
  private readonly scratchView = new DataView(this.scratch.buffer);

  constructor(deps: LinearizableReadsDeps) {
    this.deps = deps;
  }

  /**
   * Resolves once a read of the local store is linearizable.
   * @throws EtcdError Timeout, Stopped
   */
  notify(call?: CallContext): Promise<void> {
    if (this.stopped) return Promise.reject(new EtcdError('Stopped'));
    if (this.deps.isCurrent(call !== undefined)) return CURRENT;
    return new Promise((resolve, reject) => {
      this.waiting.push({ resolve, reject, call });
      if (this.requested.length === 0) this.deps.wake();
    });
  }

  /**
   * Resolves once a quorum has confirmed a leader after this call, even if entries are unapplied.
   * @throws EtcdError Timeout, Stopped
   */
  confirmLeader(): Promise<void> {
    if (this.stopped) return Promise.reject(new EtcdError('Stopped'));
    return new Promise((resolve, reject) => {
      this.waiting.push({ resolve, reject, call: undefined, skipsApply: true });
      if (this.requested.length === 0) this.deps.wake();
    });
  }

  /** Sends one request for all waiting reads, unless a recent one is in flight. */
  gather(): void {
    if (this.requested.length === 0 ? this.waiting.length === 0 : this.ticksUntilRetry > 0) return;
    const { clock, timeoutMs, nextId } = this.deps;
    const id = nextId();
    const deadlineMs = clock.monotonicMs() + timeoutMs;
    if (this.requested.length === 0) this.deps.stages?.readRequested();
    this.requested.push({ id, readers: this.waiting, deadlineMs, index: Infinity });
    this.waiting = [];
    this.ticksUntilRetry = RETRY_TICKS;
    this.scratchView.setBigUint64(0, id);
    this.deps.requestReadIndex(this.scratch.slice());
  }

  onReadIndex(context: Uint8Array, index: number): void {
    if (context.length !== this.scratch.length) return;
    this.scratch.set(context);
    const id = this.scratchView.getBigUint64(0);
    const count = this.requested.findIndex((batch) => batch.id === id) + 1;
    if (count === 0) this.slow++;
    for (const batch of this.requested.splice(0, count)) {
      batch.index = index;
      this.confirmed.push(batch);
      for (const reader of batch.readers) if (reader.skipsApply) reader.resolve();
    }
    this.dropEmptyRetries();
    this.onApplied();
    if (this.waiting.length > 0) this.deps.wake();
  }

  /** Wakes a few readers at a time, because all their responses might not fit in memory. */
  onApplied(): void {
    const { confirmed } = this;
    let budget = WAKE_BATCH_SIZE;
    while (confirmed.length > 0 && !this.isYielding) {
      const { index, readers } = confirmed[0]!;
      if (index > this.deps.appliedIndex()) return;
      this.deps.stages?.confirmed();
      const woken = readers.splice(0, budget);
      budget -= woken.length;
      for (const reader of woken) reader.resolve();
      if (readers.length === 0) confirmed.shift();
      else void this.continueLater();
    }
  }

  tick(): void {
    const { requested } = this;
    this.ticksUntilRetry--;
    while (requested.length > 0 && requested[0]!.deadlineMs <= this.deps.clock.monotonicMs()) {
      this.slow++;
      for (const reader of requested.shift()!.readers) reader.reject(new EtcdError('Timeout'));
      this.dropEmptyRetries();
    }
  }

  onLeaderChanged(): void {
    if (this.requested.length > 0) this.failed++;
    this.ticksUntilRetry = 0;
  }

  /**
   * Retries early, but at most once per tick, because a failed retry also causes a call to this
   * method.
   */
  onPathChanged(): void {
    if (this.ticksUntilRetry < RETRY_TICKS) this.ticksUntilRetry = 0;
  }

  /** Fails the waiting reads of the chosen calls. */
  abandon(error: Error, isChosen: (call: CallContext | undefined) => boolean): void {
    const stays = (reader: Reader): boolean => {
      if (!isChosen(reader.call)) return true;
      reader.reject(error);
      return false;
    };
    for (const batch of [...this.confirmed, ...this.requested])
      batch.readers = batch.readers.filter(stays);
    this.waiting = this.waiting.filter(stays);
    this.dropEmptyRetries();
  }

  stop(): void {
    this.stopped = true;
    this.abandon(new EtcdError('Stopped'), () => true);
  }

  private dropEmptyRetries(): void {
    while (this.requested[0]?.readers.length === 0) this.requested.shift();
  }

  private async continueLater(): Promise<void> {
    this.isYielding = true;
    await this.deps.clock.yieldNow();
    this.isYielding = false;
    this.onApplied();
  }
}
