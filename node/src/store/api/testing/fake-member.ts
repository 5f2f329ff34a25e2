// A member without raft, disk or network. The store, lease table, applier and watch hub are real,
// and proposals are applied directly.
import {
  SILENT_LOGGER,
  utf8FromText,
  type EtcdError,
  type Random,
} from '../../../foundation/base/index.ts';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import { Alarms, Applier, Membership, Quota, StepDownState } from '../../apply/index.ts';
import { ANONYMOUS, AuthStore, SimpleTokens } from '../../auth/index.ts';
import { LeaseTable, leaseStoreOf, type Timekeeper } from '../../lease/index.ts';
import { FakeLeader } from '../../lease/testing/fake-leader.ts';
import { MvccStore } from '../../storage/mvcc/index.ts';
import { MemoryBackend } from '../../storage/mvcc/testing/memory-backend.ts';
import { WatchHub, type FitsInMemory } from '../../watch/index.ts';
import { encode } from '../../../foundation/wire/index.ts';
import { InternalRaftRequest } from '../../../foundation/wire/gen/raft-internal.ts';
import { AccessControl } from '../access.ts';
import type { LeaseDependencies, WatchDependencies } from '../deps.ts';
import type { MemberApi } from '../member-api.ts';

const IDS = { clusterId: 0xc1n, localId: 0x1dn };

export class FakeMember {
  readonly clock = new FakeClock();
  readonly random: Random;
  readonly api: MemberApi;
  readonly leaseTable: LeaseTable;
  readonly leaseLeader: FakeLeader;
  readonly auth: AuthStore;
  readonly store: MvccStore;
  readonly hub: WatchHub;
  leader = 1n;
  /** If set, renewals throw this error, which simulates an unreachable leader. */
  renewError: EtcdError | undefined = undefined;
  private readonly applier: Applier;
  private readonly lost = new Set<() => void>();

  static async start(fitsInMemory?: FitsInMemory): Promise<FakeMember> {
    const clock = new FakeClock();
    const backend = new MemoryBackend();
    const leaseTable = new LeaseTable(backend, { minTtlSeconds: 1 });
    const store = await MvccStore.open(backend, { clock, logger: SILENT_LOGGER, leaseTable });
    return new FakeMember(clock, backend, leaseTable, store, fitsInMemory);
  }

  private constructor(
    clock: FakeClock,
    backend: MemoryBackend,
    leaseTable: LeaseTable,
    store: MvccStore,
    fitsInMemory: FitsInMemory = () => true,
  ) {
    this.clock = clock;
    this.leaseTable = leaseTable;
    this.leaseLeader = new FakeLeader(leaseTable, clock);
    this.store = store;
    this.random = seededRandom();
    this.hub = new WatchHub(store, { clock, logger: SILENT_LOGGER, fitsInMemory });
    const membership = new Membership({ ...IDS, maxLearners: 1, logger: SILENT_LOGGER });
    membership.recover(backend);
    const leases = leaseStoreOf(leaseTable, store);
    this.auth = new AuthStore(backend, new SimpleTokens(clock, 300), SILENT_LOGGER);
    const quota = new Quota(-1, () => 0);
    this.applier = new Applier({
      store,
      leases,
      stepDown: new StepDownState(backend.bucket('meta')),
      alarms: new Alarms(backend),
      auth: this.auth,
      membership,
      quota,
      onClusterVersion: () => {},
      indexBefore: () => 0,
    });
    const leader = () => this.leader;
    const used: Partial<MemberApi> = {
      get isLeaderless() {
        return leader() === 0n;
      },
      membership,
      store,
      leases,
      quota,
      maxRequestBytes: 1024 * 1024,
      maxTxnOps: 128,
      raft: () => ({ leader: this.leader, term: 7, commitIndex: 1, appliedIndex: 1 }),
      access: new AccessControl({
        auth: this.auth,
        signedTokens: undefined,
        namesInCertificates: true,
        applied: async () => {},
      }),
      propose: async (request, caller = ANONYMOUS) => {
        const header = { id: 0n, ...caller };
        return this.applier.apply(InternalRaftRequest.create({ ...request, header }));
      },
      submit: (request, outcome, caller) => {
        const header = { id: 0n, ...(caller ?? ANONYMOUS) };
        const whole = InternalRaftRequest.create({ ...request, header });
        outcome.proposed?.(encode(InternalRaftRequest, whole));
        this.api.propose(request, caller).then(
          (applied) => outcome.applied(applied),
          (error: Error) => outcome.failed(error),
        );
      },
      admitResult: () => {},
      linearizableRead: async () => {},
      world: { clock: this.clock },
    };
    // The services under test use only these members.
    this.api = used as MemberApi;
  }

  get timekeeper(): Timekeeper {
    return this.leaseLeader.timekeeper;
  }

  get streaming(): WatchDependencies & LeaseDependencies {
    return {
      hub: this.hub,
      clock: this.clock,
      random: this.random,
      logger: SILENT_LOGGER,
      progressNotifyIntervalMs: 1000,
      timekeeper: this.timekeeper,
      renewLease: async (id) => {
        if (this.renewError !== undefined) throw this.renewError;
        return this.timekeeper.renewNow(id) ?? this.timekeeper.renew(id);
      },
      leaseTimeToLive: (id, withKeys) => this.timekeeper.timeLeft(id, withKeys),
      onLeaderLost: (callback) => {
        this.lost.add(callback);
        return () => this.lost.delete(callback);
      },
    };
  }

  loseLeader(): void {
    this.leader = 0n;
    for (const callback of this.lost) callback();
  }

  async put(key: string, value: string, lease = 0n): Promise<void> {
    const bytes = { key: utf8FromText(key), value: utf8FromText(value) };
    const more = { lease, prevKv: false, ignoreValue: false, ignoreLease: false };
    const { error } = await this.api.propose({ put: { ...bytes, ...more } });
    if (error !== undefined) throw error;
  }

  async delete(key: string): Promise<void> {
    await this.api.propose({
      deleteRange: {
        key: utf8FromText(key),
        rangeEnd: new Uint8Array(0),
        prevKv: false,
      },
    });
  }
}

function seededRandom(): Random {
  let seed = 42;
  const uint32 = (): number => {
    seed = (Math.imul(seed, 1664525) + 1013904223) >>> 0;
    return seed;
  };
  return { uint32, bytes: (length) => Uint8Array.from({ length }, () => uint32() & 0xff) };
}
