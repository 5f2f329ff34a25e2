// The timer for raft/deferred-replication.ts. Raft defers messages that no client is waiting for:
// entries for a follower that the quorum does not need, commit index updates, and read
// confirmations that other followers can provide. They are normally piggybacked on the next
// message. If there is none, this timer sends them.
import type { Clock } from '../../base/index.ts';
import type { RawNode } from '../../raft/index.ts';
import type { WatchHub } from '../../watch/index.ts';
import type { Waiters } from './proposals.ts';

/** A deferred message waits between one and two times this long if no other message carries it. */
const DEFER_MS = 5;

export interface DeferredMessagesDeps {
  readonly clock: Clock;
  readonly node: Pick<RawNode, 'hasNoWatchers' | 'deferredIndex' | 'deferredRead' | 'sendDeferred'>;
  readonly waiters: Pick<Waiters, 'size'>;
  readonly hub: Pick<WatchHub, 'streamCount'>;
  /** Schedules the raft loop to check for a Ready. */
  readonly wake: () => void;
}

export class DeferredMessages {
  private readonly deps: DeferredMessagesDeps;
  private isArmed = false;

  constructor(deps: DeferredMessagesDeps) {
    this.deps = deps;
  }

  /** Whether a local client is waiting for commits, with either a write or a watch. */
  get isAwaited(): boolean {
    const { waiters, hub } = this.deps;
    return waiters.size > 0 || hub.streamCount > 0;
  }

  /**
   * Call before stepping messages into raft, whose responses report whether this member has
   * watchers.
   */
  beforeStep(): void {
    this.deps.node.hasNoWatchers = this.deps.hub.streamCount === 0;
  }

  /** Call after each Ready. Arms the timer if anything is deferred. */
  afterReady(): void {
    const { clock, node } = this.deps;
    const { deferredIndex, deferredRead } = node;
    if (this.isArmed || (deferredIndex === 0 && deferredRead === 0)) return;
    this.isArmed = true;
    clock.after(DEFER_MS, () => this.send(deferredIndex, deferredRead));
  }

  private send(index: number, read: number): void {
    this.isArmed = false;
    this.deps.node.sendDeferred(index, read);
    this.deps.wake();
    this.afterReady();
  }
}
