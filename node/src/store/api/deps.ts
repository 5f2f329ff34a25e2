// Dependencies of the streaming services in addition to MemberApi. The server module provides them,
// and tests use fakes.
import type { Identity } from '../auth/index.ts';
import type { CallContext, Clock, LeaseId, Logger, Random } from '../../foundation/base/index.ts';
import type { Timekeeper, LeaseTimes } from '../lease/index.ts';
import type { Watcher, WatchHub, WatchOptions } from '../watch/index.ts';

export interface LeaderWatch {
  /**
   * Calls `lost` once there has been no leader for three election timeouts. Returns a function that
   * unsubscribes.
   */
  onLeaderLost(lost: () => void): () => void;
  /** Calls `end` if the stream should move to another member. */
  onUnavailable?: ((call: CallContext, end: (error: Error) => void) => () => void) | undefined;
  /** Calls `end` once the member has stopped applying entries, for streams that depend on them. */
  onStopped?: ((end: () => void) => () => void) | undefined;
}

export interface WatchDependencies extends LeaderWatch {
  readonly hub: WatchHub;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** --watch-progress-notify-interval. Values below 100 ms are treated as 100 ms. */
  readonly progressNotifyIntervalMs: number;
  /**
   * Checks that the caller may read the range. `rangeEnd` is as the client sent it. If omitted,
   * everything is allowed.
   * @throws EtcdError PermissionDenied, InvalidAuthToken, AuthOldRevision, UserEmpty
   */
  readonly authorizeRange?: (
    call: CallContext,
    key: Uint8Array,
    rangeEnd: Uint8Array,
  ) => Promise<Identity> | undefined;
  /**
   * Calls `open` if limits allow one more watcher.
   * @throws StatusError why the watcher is rejected; the call continues
   */
  readonly admitWatcher?: (
    call: CallContext,
    user: string,
    options: WatchOptions,
    open: () => Watcher,
  ) => Watcher;
}

export interface LeaseDependencies extends LeaderWatch {
  readonly timekeeper: Pick<Timekeeper, 'list' | 'leaseCount'>;
  readonly random: Random;
  /**
   * Renews the lease on the leader and returns the TTL in seconds. The leader first confirms its
   * leadership and applies all committed entries.
   * @throws EtcdError LeaseNotFound, Timeout, NoLeader, …
   */
  renewLease(id: LeaseId, call: CallContext): number | Promise<number>;
  /**
   * Fetches the lease's TTL and keys from the leader.
   * @throws EtcdError LeaseNotFound, Timeout, LeaderChanged, …
   */
  leaseTimeToLive(id: LeaseId, withKeys: boolean, call: CallContext): Promise<LeaseTimes>;
}

export interface RecipeDependencies {
  readonly hub: WatchHub;
  readonly random: Random;
}
