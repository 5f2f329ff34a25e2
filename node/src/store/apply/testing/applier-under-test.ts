// An applier over the real store and the real lease table, with everything else in memory.
import { SILENT_LOGGER } from '../../../foundation/base/index.ts';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import { AuthStore, SimpleTokens } from '../../auth/index.ts';
import { LeaseTable, leaseStoreOf } from '../../lease/index.ts';
import { MvccStore } from '../../storage/mvcc/index.ts';
import { MemoryBackend } from '../../storage/mvcc/testing/memory-backend.ts';
import { InternalRaftRequest } from '../../../foundation/wire/gen/raft-internal.ts';
import { Alarms } from '../alarms.ts';
import { Applier, type Applied } from '../applier.ts';
import { Membership } from '../membership.ts';
import { Quota } from '../quota.ts';
import { StepDownState } from '../step-down.ts';

export class ApplierUnderTest {
  readonly store: MvccStore;
  readonly leaseTable: LeaseTable;
  readonly alarms: Alarms;
  readonly auth: AuthStore;
  readonly membership: Membership;
  readonly backend: MemoryBackend;
  readonly versions: string[] = [];
  /** The backend size that the quota sees. */
  sizeBytes = 0;
  indexBefore = 0;
  private readonly applier: Applier;

  static async start(quotaBytes = -1): Promise<ApplierUnderTest> {
    const backend = new MemoryBackend();
    const clock = new FakeClock();
    const leaseTable = new LeaseTable(backend, { minTtlSeconds: 1 });
    const store = await MvccStore.open(backend, { clock, logger: SILENT_LOGGER, leaseTable });
    return new ApplierUnderTest(backend, leaseTable, store, quotaBytes);
  }

  private constructor(
    backend: MemoryBackend,
    leaseTable: LeaseTable,
    store: MvccStore,
    quotaBytes: number,
  ) {
    this.backend = backend;
    this.leaseTable = leaseTable;
    this.store = store;
    this.alarms = new Alarms(backend);
    const tokens = new SimpleTokens(new FakeClock(), 300);
    this.auth = new AuthStore(backend, tokens, SILENT_LOGGER);
    this.membership = new Membership({
      clusterId: 0xc1n,
      localId: 1n,
      maxLearners: 1,
      logger: SILENT_LOGGER,
    });
    this.membership.recover(backend);
    this.applier = new Applier({
      store,
      leases: leaseStoreOf(leaseTable, store),
      stepDown: new StepDownState(backend.bucket('meta')),
      alarms: this.alarms,
      auth: this.auth,
      membership: this.membership,
      quota: new Quota(quotaBytes, () => this.sizeBytes),
      onClusterVersion: (version) => this.versions.push(version),
      indexBefore: () => this.indexBefore,
    });
  }

  apply(request: Partial<InternalRaftRequest>, isAwaited = true): Applied {
    return this.applier.apply(InternalRaftRequest.create(request), isAwaited);
  }

  /**
   * Applies in steps even if the request is small, and calls `between` after each. Returns
   * undefined for request types without steps.
   */
  applyInSteps(request: Partial<InternalRaftRequest>, between: () => void): Applied | undefined {
    const whole = InternalRaftRequest.create(request);
    if (!this.applier.isLarge(whole, 0)) return undefined;
    const steps = this.applier.applyInSteps(whole);
    for (;;) {
      const step = steps.next();
      if (step.done === true) return step.value;
      between();
    }
  }

  /** Applies a request and returns its error code, or `ok`. */
  outcome(request: Partial<InternalRaftRequest>): string {
    const { error } = this.apply(request);
    if (error === undefined) return 'ok';
    return 'code' in error ? error.code : error.message;
  }
}
