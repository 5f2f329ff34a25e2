// Wires together the components of one member. The operations that services call
// are in member-services.ts.
import {
  EtcdError,
  NO_MEMBER,
  durationText,
  present,
  resourceShares,
  type Logger,
  type MemberId,
  type World,
} from '../../base/index.ts';
import type { AccessControl, MemberApi, RaftPosition } from '../../api/index.ts';
import { confStateOf, type Applied } from '../../apply/index.ts';
import { LeaseClock, type Timekeeper } from '../../lease/index.ts';
import type { Replica } from '../../raft/index.ts';
import { WatchHub } from '../../watch/index.ts';
import type { MemberTransport } from './member-transport.ts';
import { MessageType, type ConfState, type Message } from '../../wire/gen/raft.ts';
import type { ServerConfig } from '../../config/index.ts';
import { HistoryCheck, type StaleDiskCheck } from '../../integrity/index.ts';
import { MemoryGuard } from '../memory/guard.ts';
import type { Progress } from '../progress/progress.ts';
import { StoppedPeers } from '../states/stopped-peers.ts';
import { ApplyWait } from './apply-wait.ts';
import { accessOf } from './client-identity.ts';
import { syncPeers } from './sync-peers.ts';
import { DiskMonitor } from './disk-monitor.ts';
import { LeaderWatch } from './leader-watch.ts';
import { Leadership } from './leadership.ts';
import type { LinearizableReads } from './linearizable-read.ts';
import type { MemberDeps } from './member-deps.ts';
import { MemberServices } from './member-services.ts';
import { raiseNoSpace } from './no-space.ts';
import type { Proposer } from './proposer.ts';
import { RequestIds, Waiters } from './proposals.ts';
import {
  newCatchUp,
  newProgress,
  newProposer,
  newReads,
  newReplica,
  newSlowLeader,
  newStaleDiskCheck,
  newTimekeeper,
} from './components.ts';
import { ReplicaDriver } from './replica-driver.ts';
import { Ticker } from './ticker.ts';
import { reconfigurationOf, type Reconfiguration } from './reconfiguration.ts';
import type { SlowLeader } from './slow-leader.ts';
import type { CatchUp } from './catch-up.ts';
import { Snapshots } from './snapshots.ts';
import type { StateEvents } from './state-events.ts';
import { StateMachine } from './state-machine.ts';

const APPLY_TIMEOUT_MS = 1_000;
const DRAIN_TIMEOUT_MS = 400;

export class Member extends MemberServices implements MemberApi, StateEvents {
  readonly config: ServerConfig;
  readonly logger: Logger;
  readonly world: World;
  readonly state: StateMachine;
  readonly memory: MemoryGuard;
  readonly hub: WatchHub;
  readonly leaderWatch: LeaderWatch;
  readonly maxRequestBytes: number;
  readonly maxTxnOps: number;
  readonly access: AccessControl;
  private readonly deps: MemberDeps;
  readonly replica: Replica;
  private readonly driver: ReplicaDriver;
  readonly waiters: Waiters;
  readonly proposer: Proposer;
  readonly reads: LinearizableReads;
  /** The number of heartbeats sent more than two intervals after the previous ones. */
  lateHeartbeats = 0;
  readonly disk: DiskMonitor;
  readonly progress: Progress;
  readonly slowLeader: SlowLeader;
  private readonly applyWait: ApplyWait;
  readonly catchUp: CatchUp;
  readonly snapshots: Snapshots;
  readonly reconfiguration: Reconfiguration;
  private readonly ticker: Ticker;
  private readonly leaseClock: LeaseClock;
  readonly timekeeper: Timekeeper;
  readonly leadership: Leadership;
  readonly staleDiskCheck: StaleDiskCheck;
  readonly history: HistoryCheck;
  readonly stoppedPeers: StoppedPeers = new StoppedPeers(this);
  private transport: MemberTransport | undefined;
  private confState: ConfState;
  private firstCommitListeners: (() => void)[] = [];
  /** When the last confirmation was requested. Its responses may have waited through a pause. */
  private confirmedMs = -Infinity;
  private stopping = false;

  constructor(deps: MemberDeps) {
    super();
    const { config, world, logger, boot, state } = deps;
    this.deps = deps;
    this.config = config;
    this.logger = logger;
    this.world = world;
    this.state = state;
    this.maxRequestBytes = config.maxRequestBytes;
    this.maxTxnOps = config.maxTxnOps;
    this.memory = new MemoryGuard(world.memory, state);
    this.hub = new WatchHub(state.store, {
      clock: world.clock,
      logger,
      maxHeldBytes: resourceShares(world.memory).watcherBytes,
      fitsInMemory: (heapBytes, bufferBytes) => this.memory.budget.fits(heapBytes, bufferBytes),
    });
    this.leaderWatch = new LeaderWatch(world.clock, config.electionTimeoutMs);
    this.replica = newReplica(deps, {
      onReadIndex: (context, index) => {
        this.progress.onReadIndex(index);
        if (!this.history.lostEntries.onReadIndex(context, index))
          this.reads.onReadIndex(context, index);
      },
      onProposal: (message) => this.proposer.onForwarded(message),
      readLogFiles: (to, index) => this.catchUp.entriesFrom(to, index),
      hasWatchers: () => this.hub.streamCount > 0,
    });
    this.confState = confStateOf(state.membership.list());
    const ids = new RequestIds(boot.localId, world.clock.wallMs());
    this.waiters = new Waiters(world.clock, this.requestTimeoutMs, () => this.timeoutError());
    this.disk = new DiskMonitor(world.clock, logger);
    this.slowLeader = newSlowLeader(deps, this, () => this.driver.isApplying);
    this.driver = this.newDriver();
    const { wake } = this.driver;
    this.progress = newProgress(deps, this, ids, this.driver);
    this.proposer = newProposer(deps, this, ids, wake);
    this.applyWait = new ApplyWait(world.clock, APPLY_TIMEOUT_MS);
    this.access = accessOf(deps, (index) => this.applyWait.until(index, state.appliedIndex));
    this.reads = newReads(deps, this, ids, wake);
    this.catchUp = newCatchUp(deps, this, wake);
    this.snapshots = this.newSnapshots();
    this.reconfiguration = reconfigurationOf(deps, this);
    this.proposer.vetChange = (...change) => this.reconfiguration.vet(...change);
    this.leadership = new Leadership(this, wake);
    this.ticker = new Ticker(world.clock, config.heartbeatIntervalMs, (ms) => this.tick(ms));
    this.leaseClock = new LeaseClock(world.clock, config.heartbeatIntervalMs);
    this.timekeeper = newTimekeeper(deps, this, this.leaseClock);
    this.staleDiskCheck = newStaleDiskCheck(deps, this.replica, wake);
    this.history = new HistoryCheck(deps, this.replica, (held) => this.receive(held));
    state.appliedIndex = boot.appliedIndex;
    state.appliedTerm = boot.appliedTerm;
    state.bind(this);
  }

  /** etcd's ReqTimeout: 5 s for disk I/O, plus two elections. */
  get requestTimeoutMs(): number {
    return 5_000 + 2 * this.config.electionTimeoutMs;
  }

  get localId(): MemberId {
    return this.deps.boot.localId;
  }

  get isLeader(): boolean {
    return this.replica.isLeader;
  }

  get leader(): MemberId {
    return this.replica.leader;
  }

  /** The time since a follower last heard its leader, or a leader a quorum. */
  get quorumSilenceMs(): number {
    return this.replica.silentTicks * this.config.heartbeatIntervalMs;
  }

  /** Whether calls that require a leader fail. They wait through an ordinary election. */
  get isLeaderless(): boolean {
    return this.leader === NO_MEMBER && this.quorumSilenceMs >= 2 * this.config.electionTimeoutMs;
  }

  /** Connects to the peers and starts ticking raft. */
  start(transport: MemberTransport): void {
    this.transport = transport;
    const { boot } = this.deps;
    for (const remote of boot.remotes) transport.addRemote(remote.id, remote.peerUrls);
    syncPeers(transport, this.localId, [], this.membership.list());
    this.ticker.start();
    this.staleDiskCheck.start();
    this.history.start();
    this.driver.wake();
  }

  receive(messages: readonly Message[]): void {
    for (const message of messages) {
      // Dropping the message is safe: the leader retransmits it.
      if (message.type === MessageType.MsgApp && !this.snapshots.canAppend) continue;
      if (this.history.admits(message)) this.replica.receive(message);
    }
    this.driver.wake();
  }

  /** Called when the transport could not send a proposal to the leader. */
  proposalUnsent(message: Message): void {
    this.proposer.onUnsent(message);
  }

  reportUnreachable(id: MemberId): void {
    this.replica.unreachable(id);
    if (id === this.leader) this.reads.onPathChanged();
    this.driver.wake();
  }

  /** Called on evidence that the peer's process is gone. */
  peerDown(id: MemberId): void {
    if (!this.stopping) this.replica.peerDown(id);
    this.driver.wake();
  }

  reportSnapshot(id: MemberId, ok: boolean): void {
    this.replica.snapshotEnded(id, ok);
  }

  raft(): RaftPosition {
    return {
      leader: this.replica.leader,
      term: this.state.appliedTerm,
      commitIndex: this.replica.log.committed,
      appliedIndex: this.state.appliedIndex,
    };
  }

  /**
   * Resolves once everything committed so far is applied locally. @throws EtcdError
   * TimeoutWaitAppliedIndex
   */
  caughtUp(): Promise<void> {
    return this.applyWait.until(this.replica.log.committed, this.state.appliedIndex);
  }

  /**
   * Runs `callback` once, the next time a leader's first entry of its term is committed locally.
   */
  onFirstCommit(callback: () => void): void {
    this.firstCommitListeners.push(callback);
  }

  /** Stops the member. By default, a leader first tries to transfer leadership. */
  async stop(transferLeadership = true): Promise<void> {
    if (this.stopping) return;
    if (this.isLeader && transferLeadership) await this.leadership.transferAway();
    await this.waiters.settled(DRAIN_TIMEOUT_MS);
    await this.halt();
  }

  private async halt(): Promise<void> {
    this.stopping = true;
    this.ticker.stop();
    this.staleDiskCheck.stop();
    this.proposer.stop();
    this.reads.stop();
    this.waiters.stop();
    this.leaderWatch.stop();
    await Promise.all([this.history.stop(), this.driver.stop()]);
    await this.snapshots.idle();
    await this.state.store.close();
    await this.state.backend.close();
    await this.deps.boot.wal.close();
  }

  // StateEvents.

  membersChanged(members: ConfState): void {
    this.confState = members;
    this.replica.setMembers(members);
    this.reconfiguration.onMembersChanged();
    this.driver.wake();
  }

  peerAdded(id: MemberId, peerUrls: readonly string[]): void {
    this.transport?.addPeer(id, peerUrls);
  }

  peerUpdated(id: MemberId, peerUrls: readonly string[]): void {
    this.transport?.updatePeer(id, peerUrls);
  }

  peerRemoved(id: MemberId): void {
    this.transport?.removePeer(id);
  }

  selfRemoved(): void {
    // Keep running briefly so that the other members receive the acknowledgement of this entry.
    this.world.clock.after(this.config.heartbeatIntervalMs * 10, () => this.deps.onRemoved());
  }

  firstCommitInTerm(term: number): void {
    this.proposer.onTermApplied(term);
    // With a backlog, this can be an earlier term, whose revocations are still to be applied.
    if (this.isLeader && term === this.replica.status.term)
      this.timekeeper.startTerm(this.config.electionTimeoutMs);
    const listeners = this.firstCommitListeners;
    this.firstCommitListeners = [];
    for (const listener of listeners) listener();
  }

  isAwaited(requestId: bigint): boolean {
    return this.waiters.get(requestId) !== undefined;
  }

  applied(requestId: bigint, applied: Applied): void {
    this.waiters.resolve(requestId, applied);
  }

  quotaExceeded(requestId: bigint, applied: Applied): void {
    this.waiters.unfence(requestId);
    void this.raiseNoSpace().then(() => this.waiters.resolve(requestId, applied));
  }

  raiseNoSpace(): Promise<void> {
    return raiseNoSpace(this, this.state, 'quota');
  }

  progressed(): void {
    this.reads.onApplied();
    this.applyWait.onApplied(this.state.appliedIndex);
  }

  // Component construction.

  private newDriver(): ReplicaDriver {
    const { boot, onFatal, state } = this.deps;
    return new ReplicaDriver({
      replica: this.replica,
      wal: boot.wal,
      clock: this.world.clock,
      gather: () => {
        if (this.leadership.update()) this.onLeaderChanged();
        this.proposer.flush();
        this.reads.gather();
        this.slowLeader.observe();
      },
      send: (messages) => this.send(messages),
      apply: (entries) => this.history.beforeApply(entries) ?? state.applyEntries(entries),
      install: async (snapshot) => {
        const before = this.membership.list();
        await this.snapshots.install(snapshot);
        // The snapshot may contain any request that has been proposed.
        this.waiters.unfence();
        const transport = present(this.transport, 'snapshots arrive only after start');
        syncPeers(transport, this.localId, before, this.membership.list());
      },
      onApplied: () => {
        if (!this.proposer.isEmpty) this.driver.wake();
        if (boot.log.applied >= boot.log.base.index) this.snapshots.afterApply();
      },
      syncs: this.disk,
      hasConcurrentWriters: () => this.waiters.size > 1,
      onFatal,
    });
  }

  private newSnapshots(): Snapshots {
    const { boot } = this.deps;
    return new Snapshots(
      {
        ...this.deps,
        ...boot,
        saveRecord: (record) => this.driver.saveRecord(record),
        catchUp: this.catchUp,
        whenDurable: (index) => this.driver.whenDurable(index),
        confState: () => this.confState,
        databaseCopy: () => this.databaseCopy(),
        send: (snapshot) =>
          present(this.transport, 'snapshots are sent only after start').sendSnapshot(snapshot),
        reportFailure: (to) => this.reportSnapshot(to, false),
      },
      boot.snapshotIndex,
    );
  }

  get canReachLeader(): boolean {
    return this.transport?.canSend(this.leader) === true;
  }

  /** The monotonic time since which the peer has been reachable, or 0 if it is unreachable. */
  activeSinceMs(id: MemberId): number {
    return this.transport?.activeSince(id) ?? 0;
  }

  private tick(sinceLastMs: number): void {
    const { voters, learners } = this.replica.status;
    const peers = voters.size + learners.size - 1;
    if (this.isLeader && peers > 0 && sinceLastMs > 2 * this.config.heartbeatIntervalMs) {
      this.lateHeartbeats += peers;
      this.logger.warn(
        'leader failed to send out heartbeat on time; the process was paused or short of CPU',
        {
          'heartbeat-interval': durationText(this.config.heartbeatIntervalMs),
          took: durationText(sinceLastMs),
        },
      );
    }
    this.leaseClock.tick();
    this.replica.tick();
    this.disk.checkForStall();
    this.slowLeader.tick();
    this.proposer.tick();
    this.reads.tick();
    this.driver.run();
  }

  private send(messages: readonly Message[]): void {
    if (!messages.some(isSnapshot)) return this.transport?.send(messages);
    for (const message of messages.filter(isSnapshot)) this.snapshots.send(message);
    this.transport?.send(messages.filter((message) => !isSnapshot(message)));
  }

  private onLeaderChanged(): void {
    if (!this.isLeader) this.timekeeper.endTerm();
    this.leaderWatch.onLeaderChanged(this.leader !== NO_MEMBER);
    if (this.leader !== NO_MEMBER) this.reads.onLeaderChanged();
  }

  /** Whether this member is known to be the leader without contacting a quorum. */
  get isConfirmedLeader(): boolean {
    if (!this.isLeader || this.ticker.wasPausedSince(this.confirmedMs)) return false;
    // A successor can be elected at any time, and extends leases by only one election timeout.
    return 2 * this.quorumSilenceMs < this.config.electionTimeoutMs;
  }

  /**
   * Whether this member is the leader. After a pause it may have been replaced without noticing, so
   * it checks with a quorum.
   */
  async confirmLeadership(): Promise<boolean> {
    if (this.isConfirmedLeader) return true;
    if (!this.isLeader) return false;
    const requestedMs = this.world.clock.monotonicMs();
    await this.reads.notify();
    this.confirmedMs = Math.max(this.confirmedMs, requestedMs);
    return this.isLeader;
  }

  private timeoutError(): Error {
    const isCutOff = this.isLeader && this.progress.margin < 0;
    return new EtcdError(isCutOff ? 'TimeoutDueToConnectionLost' : 'Timeout');
  }
}

const isSnapshot = ({ type }: Message): boolean => type === MessageType.MsgSnap;
