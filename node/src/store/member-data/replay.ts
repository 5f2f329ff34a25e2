// Applies archived log entries to a copy of the database. There is no Raft, no port and no lease or
// compaction timer, so nothing happens that the log does not contain.
import {
  Alarms,
  Applier,
  Membership,
  Quota,
  StepDownState,
  entryRequest,
  type ApplierDeps,
  ConsistentIndex,
} from '../apply/index.ts';
import { threshold } from '../../foundation/platform/thresholds.ts';
import { AuthStore, SimpleTokens } from '../auth/index.ts';
import { assert, type Clock, type Logger, type World } from '../../foundation/base/index.ts';
import { LeaseTable, leaseStoreOf, retireLeases } from '../lease/index.ts';
import { Backend, CheckpointTotals, MvccStore } from '../storage/index.ts';
import { EntryType, type Entry } from '../../foundation/wire/gen/raft.ts';
import type { InternalRaftRequest } from '../../foundation/wire/gen/raft-internal.ts';
import { CHECKPOINT_FROM_BYTES, canShrink, isTight } from './sizes.ts';
import { prepareDatabase } from './new-database.ts';
import { StorageVersion } from './storage-version.ts';
import { NextRevision, withoutKeyWrites } from './same-revision.ts';

const NO_QUOTA = -1;
/** A member raises shorter TTLs to its own minimum when it loads the leases. */
const MIN_TTL_SECONDS = 1;
/**
 * Each compaction pass reads the whole database, so it waits until the data has grown by this much.
 */
const GROWTH_BEFORE_COMPACTION = { share: 0.1, minBytes: threshold(32 * 1024 * 1024) };

export interface ReplayLimit {
  readonly revision?: number | undefined;
  readonly compactRevision?: number;
  /** Continues after `revision` is reached, up to the request that would create the next one. */
  readonly isLastState?: boolean;
}

export class Replay {
  readonly store: MvccStore;
  readonly leaseTable: LeaseTable;
  readonly auth: AuthStore;
  readonly alarms: Alarms;
  readonly stepDown: StepDownState;
  readonly backend: Backend;
  readonly position: ConsistentIndex;
  /** The request that is being applied, for listeners of `store.onChanges`. */
  request: InternalRaftRequest | undefined;
  private readonly applier: Applier;
  private readonly sameRevisionApplier: Applier;
  private readonly failures: readonly unknown[];
  private isBeforeNextRevision = false;
  private compactedSizeBytes: number;
  private reclaimedIndex: number | undefined;

  /**
   * Opens the database at `path`, which is modified in place.
   * @param checkpointPath keeps an index checkpoint there, so that a member starts quickly
   * @throws BackendCorruptError, or the disk's error
   */
  static async open(
    world: World,
    path: string,
    logger: Logger,
    checkpointPath?: string,
  ): Promise<Replay> {
    const position = new ConsistentIndex();
    const failures: unknown[] = [];
    const backend: Backend = await Backend.open(world, path, {
      logger,
      onFatal: (error) => failures.push(error),
      beforeCommit: () => position.write(backend.bucket('meta')),
      checkpoint:
        checkpointPath === undefined
          ? undefined
          : {
              path: checkpointPath,
              minDatabaseBytes: CHECKPOINT_FROM_BYTES,
              totals: new CheckpointTotals(),
            },
    });
    try {
      prepareDatabase(backend);
      position.load(backend.bucket('meta'));
      const clock = withoutPauses(world.clock);
      const leaseTable = new LeaseTable(backend, { minTtlSeconds: MIN_TTL_SECONDS });
      const store = await MvccStore.open(backend, {
        clock,
        logger,
        leaseTable,
        defersCompaction: true,
      });
      return new Replay({ backend, position, store, leaseTable, clock, logger, failures });
    } catch (error) {
      await backend.close();
      throw error;
    }
  }

  private constructor({
    backend,
    position,
    store,
    leaseTable,
    clock,
    logger,
    failures,
  }: ReplayDeps) {
    this.failures = failures;
    this.backend = backend;
    this.position = position;
    this.store = store;
    this.leaseTable = leaseTable;
    this.alarms = new Alarms(backend);
    this.stepDown = new StepDownState(backend.bucket('meta'));
    this.auth = new AuthStore(backend, new SimpleTokens(clock, 0), logger);
    this.compactedSizeBytes = backend.sizeInUseBytes;
    const membership = new Membership({ clusterId: 0n, localId: 0n, maxLearners: 0, logger });
    membership.recover(backend);
    const storageVersion = new StorageVersion(() => backend.bucket('meta'), membership, logger);
    const deps: ApplierDeps = {
      store,
      leases: leaseStoreOf(leaseTable, store),
      alarms: this.alarms,
      stepDown: this.stepDown,
      auth: this.auth,
      membership,
      quota: new Quota(NO_QUOTA, () => 0),
      onClusterVersion: (version) => storageVersion.follow(version),
      indexBefore: () => position.index,
    };
    this.applier = new Applier(deps);
    this.sameRevisionApplier = new Applier(withoutKeyWrites(deps));
  }

  /** The last entry that the database contains. */
  get index(): number {
    return this.position.index;
  }

  get revision(): number {
    return this.store.revision;
  }

  /**
   * Applies consecutive entries, skipping those that the database already contains.
   * @param until stops as soon as the store has reached it
   */
  async apply(entries: readonly Entry[], until: ReplayLimit = {}): Promise<void> {
    for (const entry of entries) {
      if (this.hasReached(until)) return;
      if (entry.index <= this.index) continue;
      if (entry.index !== this.index + 1)
        assert(false, `entry ${entry.index} follows ${this.index}`);
      // A restored cluster has members of its own, so membership changes are skipped.
      if (entry.type === EntryType.EntryNormal && entry.data.length > 0)
        this.applyRequest(entryRequest(entry.data), until);
      if (this.isBeforeNextRevision) return;
      this.position.set(entry.index, entry.term);
      const room = this.backend.backpressure();
      if (room !== undefined) await room.then(() => this.maintain());
    }
    await this.maintain();
  }

  hasReached({ revision = Infinity, compactRevision = -1, isLastState }: ReplayLimit): boolean {
    if (isLastState === true) return this.isBeforeNextRevision;
    return this.revision >= revision && this.store.compactRevision >= compactRevision;
  }

  private applyRequest(request: InternalRaftRequest, until: ReplayLimit): void {
    if (request.clusterMemberAttrSet !== undefined || request.authenticate !== undefined) return;
    this.request = request;
    if (until.isLastState !== true || this.revision !== until.revision) {
      this.applier.apply(request, false);
      return;
    }
    try {
      this.sameRevisionApplier.apply(request, false);
    } catch (error) {
      if (!(error instanceof NextRevision)) throw error;
      this.isBeforeNextRevision = true;
    }
  }

  private async maintain(): Promise<void> {
    if (this.failures.length > 0) throw this.failures[0];
    const { share, minBytes } = GROWTH_BEFORE_COMPACTION;
    const grownBytes = this.backend.sizeInUseBytes - this.compactedSizeBytes;
    if (grownBytes >= Math.max(this.compactedSizeBytes * share, minBytes)) await this.compact();
  }

  /**
   * The log has no entry for a defragmentation. Without one, a member that starts on this database
   * would reject writes after its source had once been full.
   * @param configuredQuotaBytes as in --quota-backend-bytes
   */
  async reclaimSpace(configuredQuotaBytes: number): Promise<void> {
    const { backend, index } = this;
    if (index === this.reclaimedIndex) return;
    const { limitBytes } = new Quota(configuredQuotaBytes, () => backend.sizeBytes);
    // The size does not include uncommitted writes.
    await backend.commitNow();
    if (isTight(backend.sizeBytes, limitBytes)) {
      await this.compact();
      if (canShrink(backend.sizeBytes, backend.sizeInUseBytes)) await backend.defragment();
    }
    this.reclaimedIndex = index;
  }

  /** For data that may lack acknowledged writes. No entry may be applied afterwards. */
  breakWithPast(revision: number): void {
    this.store.raiseRevision(revision);
    retireLeases(this.backend);
  }

  private async compact(): Promise<void> {
    if (!this.store.hasUnfinishedCompaction) return;
    await this.store.runDeferredCompaction();
    await this.backend.commitNow();
    this.compactedSizeBytes = this.backend.sizeInUseBytes;
  }

  /** Commits and closes the database. A member that starts on it finishes a deferred compaction. */
  async close(): Promise<void> {
    await this.store.close();
    await this.backend.close();
  }
}

interface ReplayDeps {
  readonly backend: Backend;
  readonly position: ConsistentIndex;
  readonly store: MvccStore;
  readonly leaseTable: LeaseTable;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The errors of commits, which run in the background. */
  readonly failures: readonly unknown[];
}

/** Compaction pauses to leave time for clients, and there are none here. */
function withoutPauses(clock: Clock): Clock {
  return {
    monotonicMs: () => clock.monotonicMs(),
    wallMs: () => clock.wallMs(),
    yieldNow: () => clock.yieldNow(),
    soon: (run) => clock.soon(run),
    after(_delayMs, run) {
      let isCancelled = false;
      clock.soon(() => isCancelled || run());
      return { cancel: () => void (isCancelled = true) };
    },
  };
}
