// Closes the streams that require a leader after three election timeouts without one, as in etcd,
// and those that follow the log when the member stops.
import type { Clock, Timer } from '../../../foundation/base/index.ts';

const ELECTION_TIMEOUTS = 3;

export class LeaderWatch {
  private readonly clock: Clock;
  private readonly timeoutMs: number;
  private readonly listeners = new Set<() => void>();
  private readonly stopListeners = new Set<() => void>();
  private isStopped = false;
  private timer: Timer | undefined;

  constructor(clock: Clock, electionTimeoutMs: number) {
    this.clock = clock;
    this.timeoutMs = ELECTION_TIMEOUTS * electionTimeoutMs;
  }

  onLeaderChanged(hasLeader: boolean): void {
    this.timer?.cancel();
    this.timer = hasLeader ? undefined : this.clock.after(this.timeoutMs, () => this.lost());
  }

  /** Returns a function that unsubscribes. */
  onLeaderLost(callback: () => void): () => void {
    this.listeners.add(callback);
    return () => this.listeners.delete(callback);
  }

  /** Returns a function that unsubscribes. A member that has already stopped calls back soon. */
  onStopped(callback: () => void): () => void {
    if (this.isStopped) {
      const timer = this.clock.after(0, callback);
      return () => timer.cancel();
    }
    this.stopListeners.add(callback);
    return () => this.stopListeners.delete(callback);
  }

  stop(): void {
    this.timer?.cancel();
    this.isStopped = true;
    for (const listener of [...this.stopListeners]) listener();
  }

  private lost(): void {
    for (const listener of [...this.listeners]) listener();
  }
}
