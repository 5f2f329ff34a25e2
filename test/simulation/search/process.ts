// One run of a member's process: the real start-up decisions, replica and proposal queue. It holds no
// closures over its own state, so that `copyOf` can copy it.
import {
  assert,
  SILENT_LOGGER,
  type Clock,
  type MemberId,
} from '../../../node/src/foundation/base/index.ts';
import { FakeClock } from '../../../node/src/foundation/base/testing/fake-clock.ts';
import { Replica, type DiskWrite, type ReplicaHost } from '../../../node/src/store/raft/index.ts';
import {
  firstStartState,
  replicaStartOptions,
  restartState,
} from '../../../node/src/store/server/data-dir/start-state.ts';
import { bootstrapEntry } from '../../../node/src/store/member-data/bootstrap-plan.ts';
import { RequestIds, Waiters } from '../../../node/src/store/server/member/proposals.ts';
import { Proposer } from '../../../node/src/store/server/member/proposer.ts';
import type { Entry, Message, Snapshot } from '../../../node/src/foundation/wire/gen/raft.ts';
import { PutRequest } from '../../../node/src/foundation/wire/gen/rpc.ts';
import type { ClusterMember } from '../../../node/src/store/apply/index.ts';
import type { ModelDisk } from './disk.ts';
import { idOf, MemberList } from './entries.ts';
import { constant } from './values.ts';

export interface Setup {
  /** The members are 1 to `size`. */
  readonly size: number;
  /** Members 1 to this bootstrap the cluster. The others start when they are added. */
  readonly initialSize: number;
  /**
   * `strict` is --vouch-timeout=0s, and `default` times out at the second tick. Without either, there
   * is no stale-disk check, as after a timeout without evidence.
   */
  readonly check?: 'strict' | 'default' | undefined;
  /** Messages that are not urgent wait for an event of their own. */
  readonly defers?: boolean | undefined;
  /** Each append carries one entry, as with large values. */
  readonly splitsAppends?: boolean | undefined;
}

export interface ProcessOptions {
  readonly id: number;
  readonly setup: Setup;
  readonly disk: ModelDisk;
  /** The number of this start. */
  readonly start: number;
  readonly hasLostState: boolean;
  /** The members to bootstrap or join, if the disk has no log. */
  readonly plan: { readonly members: readonly ClusterMember[]; readonly isJoining: boolean };
}

/** A large write fills an append, so it is acknowledged separately from the next. */
const LARGE_BYTES = 1_000;
const LIMITS = { appendBytes: LARGE_BYTES, applyBytes: LARGE_BYTES, writeBytes: 4 * LARGE_BYTES };
const CONFIG = { forceNewCluster: false, heartbeatIntervalMs: 100 };

const ignore = (): void => {};
const OUTCOME = constant({ applied: ignore, failed: ignore });
const LENIENT = constant({ ...SILENT_LOGGER }, 'lenient');
/** A member that has lost nothing must not report that it has. */
const PICKY = constant({ ...SILENT_LOGGER, error: (text: string) => assert(false, text) });

/** No client times out, so every write that may be proposed again is proposed again. */
class StoppedClock extends FakeClock {
  override after(): ReturnType<Clock['after']> {
    return NO_TIMER;
  }
}
const NO_TIMER = constant({ cancel: ignore });
const CLOCK = constant(new StoppedClock());

/** The search chooses each request's ID, so that its entry is the same on any member. */
class ChosenIds extends RequestIds {
  chosen = 0n;

  override next(): bigint {
    return this.chosen;
  }
}
const IDS = constant(new ChosenIds(0n, 0));

export class Process implements ReplicaHost {
  readonly replica: Replica;
  readonly waiters = new Waiters(CLOCK, 1, () => new Error('timed out'));
  readonly proposer: Proposer;
  readonly start: number;
  /** The peers that the stale-disk check begins with. */
  readonly peers: readonly MemberId[];
  readonly queried = new Set<MemberId>();
  /** The index of the database at the start. */
  readonly storedIndex: number;
  writing: DiskWrite | undefined = undefined;
  applying: Entry[] | Snapshot | undefined = undefined;
  isDeferring = false;
  isRecordingLoss = false;
  private readonly disk: ModelDisk;
  private readonly setup: Setup;

  constructor({ id, setup, disk, start, hasLostState, plan }: ProcessOptions) {
    this.disk = disk;
    this.setup = setup;
    this.start = start;
    const localId = BigInt(id);
    const { log, joined, lost } = disk;
    const stored = idOf(disk.database.at(-1));
    this.storedIndex = stored.index;
    const hasLog = log.hardState.term > 0;
    if (!hasLog) disk.entries = [];
    const state = hasLog
      ? restartState({ localId, log, stored, joined, lost, membership: this })
      : firstStartState(plan.members, plan.isJoining, lost);
    disk.joined = state.joined;
    const config = { ...CONFIG, vouchTimeoutMs: setup.check === 'default' ? 100 : 0 };
    const options = replicaStartOptions({ ...state, localId, membership: this }, config);
    const diskCheck = setup.check && options.diskCheck;
    this.peers = diskCheck?.peers ?? [];
    this.replica = new Replica({
      ...options,
      diskCheck,
      electionTicks: 4,
      preVote: true,
      limits: setup.splitsAppends === true ? { ...LIMITS, appendBytes: 1 } : LIMITS,
      random: this,
      logger: hasLostState ? LENIENT : PICKY,
      host: this,
    });
    if (!hasLog && !plan.isJoining) this.replica.bootstrap(plan.members.map(bootstrapEntry));
    this.proposer = new Proposer({
      replica: this.replica,
      waiters: this.waiters,
      clock: CLOCK,
      ids: IDS,
      maxRequestBytes: Infinity,
      canReachLeader: () => true,
      wake: ignore,
    });
  }

  write(id: number, isLarge: boolean): void {
    IDS.chosen = BigInt(id);
    const value = new Uint8Array(isLarge ? LARGE_BYTES : 0);
    this.proposer.submit({ put: PutRequest.create({ value }) }, OUTCOME);
  }

  // The member list in the database.

  list(): ClusterMember[] {
    return new MemberList(this.disk.database).list();
  }

  isRemoved(id: MemberId): boolean {
    return new MemberList(this.disk.database).isRemoved(id);
  }

  // The replica's host, and its source of randomness.

  onReadIndex(context: Uint8Array, index: number): void {
    assert(index >= context[0]!, 'a read sees earlier commits');
  }

  onProposal(message: Message): void {
    this.proposer.onForwarded(message);
  }

  readLogFiles(): undefined {
    return undefined;
  }

  hasWatchers(): boolean {
    return this.setup.defers !== true;
  }

  uint32(): number {
    return 4 * this.start;
  }
}
