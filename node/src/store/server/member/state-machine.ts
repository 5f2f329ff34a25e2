// The replicated state (store, leases, auth, alarms and membership, all in one backend) and the
// code that applies entries to it.
import {
  compareVersions,
  EMPTY_BYTES,
  EtcdError,
  SLICE_MS,
  assert,
  durationText,
  resourceShares,
  runInSlices,
  type Logger,
  type World,
} from '../../../foundation/base/index.ts';
import { threshold } from '../../../foundation/platform/thresholds.ts';
import {
  Alarms,
  Applier,
  LARGE_KEYS,
  Quota,
  StepDownState,
  entryRequest,
  type Applied,
  type Membership,
  confStateOf,
  type ConsistentIndex,
} from '../../apply/index.ts';
import { AuthStore, SimpleTokens } from '../../auth/index.ts';
import { LeaseTable, leaseStoreOf } from '../../lease/index.ts';
import { MvccStore, type Backend, type Bucket } from '../../storage/index.ts';
import { decode } from '../../../foundation/wire/index.ts';
import { ConfChange, EntryType, type Entry } from '../../../foundation/wire/gen/raft.ts';
import type { InternalRaftRequest } from '../../../foundation/wire/gen/raft-internal.ts';
import { AlarmType } from '../../../foundation/wire/gen/rpc.ts';
import { ApplyTimes, operationOf } from './apply-times.ts';
import { type ServerConfig } from '../../server-flags/index.ts';
import { changeMembers } from './change-members.ts';
import { assertNoV2Keys } from '../migration/v2-keys.ts';
import { adoptReceivedV2Store } from '../migration/v2-store.ts';
import { StorageVersion, prepareDatabase } from '../../member-data/index.ts';
import type { MemberObservers } from './observers.ts';
import type { StateEvents } from './state-events.ts';

/** Compactions of a larger database do not compute its hash, unless a feature gate asks for it. */
const HASHED_UP_TO_BYTES = threshold(64 * 1024 * 1024);

export interface StateOptions {
  readonly config: ServerConfig;
  readonly world: World;
  readonly logger: Logger;
  readonly membership: Membership;
  readonly consistentIndex: ConsistentIndex;
  /** The last index in the log at startup. No client waits for entries up to it. */
  readonly replayTo?: number;
}

/** All members must round identically: to whole heartbeats, then to whole seconds. */
function minTtlSecondsOf({ electionTimeoutMs, heartbeatIntervalMs }: ServerConfig): number {
  const electionTicks = Math.floor(electionTimeoutMs / heartbeatIntervalMs);
  return Math.ceil((Math.floor((3 * electionTicks) / 2) * heartbeatIntervalMs) / 1000);
}

export class StateMachine {
  readonly membership: Membership;
  readonly consistentIndex: ConsistentIndex;
  readonly leaseTable: LeaseTable;
  readonly store: MvccStore;
  readonly auth: AuthStore;
  backend: Backend;
  alarms: Alarms;
  stepDown: StepDownState;
  quota: Quota;
  appliedIndex = 0;
  appliedTerm = 0;
  /** The size of the entries that this process has applied. */
  appliedBytes = 0;
  /** The key count from which a request is applied in slices, and the duration of a slice. */
  pace = { largeKeys: LARGE_KEYS, sliceMs: SLICE_MS };
  /** Number of batches that took longer than --warning-apply-duration. */
  slowApplies = 0;
  readonly applyTimes: ApplyTimes;
  readonly storageVersion: StorageVersion;
  private isApplyingLarge = false;
  private applier: Applier;
  private events: StateEvents | undefined;
  private observers: MemberObservers = {};
  private readonly options: StateOptions;

  static async open(backend: Backend, options: StateOptions): Promise<StateMachine> {
    const { config, world, logger } = options;
    prepareDatabase(backend);
    const leaseTable = new LeaseTable(backend, {
      minTtlSeconds: minTtlSecondsOf(config),
      persistCheckpoints: () =>
        config.featureGates.leaseCheckpointPersist ||
        compareVersions(options.membership.clusterVersion ?? '3.0.0', '3.6.0') >= 0,
    });
    const store = await MvccStore.open(backend, {
      clock: world.clock,
      logger,
      compactionBatchLimit: config.compactionBatchLimit,
      compactionSleepIntervalMs: config.compactionSleepIntervalMs,
      compactionHashesUpToBytes: config.featureGates.compactHashCheck
        ? Infinity
        : HASHED_UP_TO_BYTES,
      leaseTable,
    });
    return new StateMachine(backend, store, leaseTable, options);
  }

  private constructor(
    backend: Backend,
    store: MvccStore,
    leaseTable: LeaseTable,
    options: StateOptions,
  ) {
    this.options = options;
    this.applyTimes = new ApplyTimes(options.world.clock);
    this.membership = options.membership;
    this.consistentIndex = options.consistentIndex;
    this.backend = backend;
    this.store = store;
    this.leaseTable = leaseTable;
    this.alarms = new Alarms(backend);
    this.stepDown = new StepDownState(backend.bucket('meta'));
    const { clock, memory } = options.world;
    const { simpleTokens } = resourceShares(memory);
    const tokens = new SimpleTokens(clock, options.config.authTokenTtlSeconds, simpleTokens);
    this.auth = new AuthStore(backend, tokens, options.logger);
    this.quota = this.newQuota();
    this.applier = this.newApplier();
    const meta = (): Bucket => this.backend.bucket('meta');
    this.storageVersion = new StorageVersion(meta, this.membership, options.logger);
  }

  /** Called once, by the member that is built around this state. */
  bind(events: StateEvents, observers: MemberObservers = {}): void {
    this.events = events;
    this.observers = observers;
  }

  /**
   * Whether a large entry is being applied that no client can know of yet, so that the state from
   * before it is still the latest. That requires that no other member applies it, and that it is
   * not from an earlier term, in which this member may have acknowledged it before a restart.
   */
  isApplyingUnseen(term: number): boolean {
    return this.isApplyingLarge && this.appliedTerm === term && this.membership.list().length === 1;
  }

  /** Reloads all state from a backend received from the leader, with the snapshot's v2 store. */
  async restore(
    backend: Backend,
    index: number,
    term: number,
    v2Store: Uint8Array = EMPTY_BYTES,
  ): Promise<void> {
    this.backend = backend;
    this.consistentIndex.load(backend.bucket('meta'));
    // Recover leases first, because the store attaches its keys to them.
    this.leaseTable.load(backend);
    await this.store.restore(backend);
    this.alarms = new Alarms(backend);
    this.stepDown = new StepDownState(backend.bucket('meta'));
    this.auth.recover(backend);
    this.membership.recover(backend);
    adoptReceivedV2Store(this.options.config, this.membership, v2Store);
    this.publishMembers();
    this.quota = this.newQuota();
    this.applier = this.newApplier();
    this.appliedIndex = index;
    this.appliedTerm = term;
    this.bound().progressed();
  }

  /**
   * Applies committed entries, skipping those already in the backend. Returns a promise if it is
   * still working, or if the backend needs to commit first, since a replay would otherwise build
   * one huge batch. Pass more entries only after the promise resolves.
   */
  applyEntries(entries: readonly Entry[]): Promise<void> | undefined {
    if (entries.length === 0) return undefined;
    const { clock } = this.options.world;
    const startedMs = clock.monotonicMs();
    this.applyTimes.begin(startedMs);
    this.observers.stages?.applying(startedMs);
    return this.applyFrom(entries, 0, startedMs);
  }

  private applyFrom(
    entries: readonly Entry[],
    first: number,
    startedMs: number,
  ): Promise<void> | undefined {
    const { clock } = this.options.world;
    for (let at = first; at < entries.length; at++) {
      const entry = entries[at]!;
      if (entry.index <= this.appliedIndex) continue;
      if (this.appliedIndex !== 0 && entry.index !== this.appliedIndex + 1)
        assert(false, `entry ${entry.index} follows ${this.appliedIndex}`);
      const isNew = entry.index > this.consistentIndex.index;
      if (entry.type === EntryType.EntryNormal) {
        const large = this.applyNormal(entry, isNew);
        if (large !== undefined) return this.applyLarge(large, entries, at, startedMs);
      } else this.applyChange(entry, isNew);
      this.moveTo(entry, isNew);
      // Short entries can write much, as the deletions of long keys do.
      const committing = at + 1 < entries.length ? this.backpressure() : undefined;
      if (committing !== undefined) {
        this.bound().progressed();
        return committing.then(() => this.applyFrom(entries, at + 1, startedMs));
      }
    }
    const endedMs = clock.monotonicMs();
    this.applyTimes.end(endedMs);
    this.observers.stages?.applied(endedMs);
    const tookMs = endedMs - startedMs;
    if (tookMs > this.options.config.warningApplyMs) this.warnSlowApply(entries, tookMs);
    this.bound().progressed();
    return this.backpressure();
  }

  private backpressure(): Promise<void> | undefined {
    return this.appliedIndex < (this.options.replayTo ?? 0) || this.backend.isBacklogFull
      ? this.backend.backpressure()
      : undefined;
  }

  private moveTo({ index, term, data }: Entry, isNew: boolean): void {
    this.appliedBytes += data.length;
    if (isNew) this.consistentIndex.set(index, term);
    this.appliedIndex = index;
    this.appliedTerm = term;
  }

  /**
   * Applies a large entry in slices, then the entries after it. Between slices, clients read the
   * state from before the entry. The backend commits it atomically with its index, so after a crash
   * it is reapplied from the start.
   */
  private async applyLarge(
    request: InternalRaftRequest,
    entries: readonly Entry[],
    at: number,
    startedMs: number,
  ): Promise<void> {
    const { clock } = this.options.world;
    this.bound().progressed();
    await this.backend.inOneCommit(async (pause) => {
      this.isApplyingLarge = true;
      let workedMs = 0;
      const steps = this.applier.applyInSteps(request, this.isAwaited(request));
      const applied = await runInSlices(steps, clock, this.pace.sliceMs, (sliceMs) => {
        workedMs += sliceMs;
        return pause();
      });
      this.isApplyingLarge = false;
      const piece = this.observers.work?.begin(undefined) ?? 0;
      this.reportResult(request, applied);
      this.observers.work?.add(workedMs);
      this.observers.work?.end(piece);
      this.moveTo(entries[at]!, true);
    });
    await this.applyFrom(entries, at + 1, startedMs);
  }

  /** Entries are applied in batches, so the duration is that of the whole batch. */
  private warnSlowApply(entries: readonly Entry[], tookMs: number): void {
    this.slowApplies++;
    this.options.logger.warn('apply request took too long', {
      took: durationText(tookMs),
      'expected-duration': durationText(this.options.config.warningApplyMs),
      'first-index': entries[0]?.index,
      entries: entries.length,
    });
  }

  /** Applies the entry unless it is large. A large request is returned unapplied. */
  private applyNormal(entry: Entry, isNew: boolean): InternalRaftRequest | undefined {
    if (entry.data.length === 0) {
      this.bound().firstCommitInTerm(entry.term);
      return undefined;
    }
    if (!isNew) return undefined;
    // The client to charge is not known until a local waiter is resolved.
    const startedMs = this.observers.work?.begin(undefined) ?? 0;
    const request = entryRequest(entry.data);
    if (request.alarm !== undefined) {
      // The v2 requests that were in the log at startup were already checked together at that time.
      if (entry.index > (this.options.replayTo ?? 0))
        assertNoV2Keys(this.options.config, [], [entry]);
      this.observers.onTimestamp?.(entry);
    }
    this.applyTimes.next(operationOf(request));
    const isLarge = this.applier.isLarge(request, this.pace.largeKeys);
    if (!isLarge) this.reportResult(request, this.applier.apply(request, this.isAwaited(request)));
    this.observers.work?.end(startedMs);
    return isLarge ? request : undefined;
  }

  /** Only requests that can return many keys are worth the lookup. */
  private isAwaited(request: InternalRaftRequest): boolean {
    const { txn, deleteRange, header, id } = request;
    if (txn === undefined && deleteRange === undefined) return true;
    return this.bound().isAwaited(header?.id ?? id, request);
  }

  private reportResult(request: InternalRaftRequest, result: Applied): void {
    const changes = this.observers.takeChanges?.();
    const applied = changes === undefined ? result : { ...result, changes };
    const { error } = applied;
    const code = error instanceof EtcdError ? error.code : undefined;
    this.applyTimes.applied(error === undefined || code === 'Compacted'); // as in etcd
    const id = request.header?.id ?? request.id;
    const overQuota = code === 'NoSpace';
    if (overQuota && !this.alarms.has(AlarmType.NOSPACE)) this.bound().quotaExceeded(id, applied);
    else this.bound().applied(id, applied);
  }

  private applyChange(entry: Entry, isNew: boolean): void {
    this.applyTimes.next('ConfChange'); // not counted, as in etcd
    assert(entry.type === EntryType.EntryConfChange, 'only ConfChange v1 entries are supported');
    const change = decode(ConfChange, entry.data);
    // The backend's member list, and therefore raft's initial configuration, already includes this
    // change.
    if (!isNew) return;
    const events = this.bound();
    try {
      this.membership.validate(change);
    } catch (error) {
      if (!(error instanceof EtcdError)) throw error;
      return events.applied(change.id, { error });
    }
    changeMembers(this.membership, change, events);
    this.publishMembers();
    events.applied(change.id, {});
  }

  /**
   * The list is stored by the next commit, and included in the snapshots that this member sends.
   */
  private publishMembers(): void {
    this.consistentIndex.confState = confStateOf(this.membership.list());
    this.bound().membersChanged(this.consistentIndex.confState);
  }

  private newQuota(): Quota {
    return new Quota(this.options.config.quotaBackendBytes, () => this.backend.sizeBytes);
  }

  private newApplier(): Applier {
    return new Applier({
      store: this.store,
      leases: leaseStoreOf(this.leaseTable, this.store),
      alarms: this.alarms,
      stepDown: this.stepDown,
      auth: this.auth,
      membership: this.membership,
      quota: this.quota,
      onClusterVersion: (version) => this.storageVersion.follow(version),
      indexBefore: () => this.consistentIndex.index,
    });
  }

  private bound(): StateEvents {
    assert(this.events !== undefined, 'events are bound before entries are applied');
    return this.events;
  }
}
