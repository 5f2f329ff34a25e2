// Wires together the components of one member (etcd: EtcdServer). The operations that services call
// are in member-services.ts.
import {
  EtcdError,
  formatId,
  present,
  type Logger,
  type MemberId,
  type World,
} from '../../base/index.ts';
import type { AccessControl, MemberApi, RaftPosition } from '../../api/index.ts';
import type { Applied } from '../../apply/index.ts';
import { RaftError, type RawNode } from '../../raft/index.ts';
import { WatchHub } from '../../watch/index.ts';
import type { MemberTransport } from './member-transport.ts';
import { ConfChange, ConfState, MessageType, type Message } from '../../wire/gen/raft.ts';
import { dataPaths, type ServerConfig } from '../../config/index.ts';
import { HistoryCheck, type StaleDiskCheck } from '../../integrity/index.ts';
import { MemoryGuard } from '../memory/guard.ts';
import { StoppedPeers } from '../states/stopped-peers.ts';
import { ApplyWait } from './apply-wait.ts';
import { accessOf } from './client-identity.ts';
import { syncPeers } from './sync-peers.ts';
import { HeartbeatMonitor } from './heartbeat-monitor.ts';
import { DeferredMessages } from './deferred-messages.ts';
import { DiskMonitor } from './disk-monitor.ts';
import { LeaderWatch } from './leader-watch.ts';
import { Leadership } from './leadership.ts';
import { LinearizableReads } from './linearizable-read.ts';
import type { MemberDeps } from './member-deps.ts';
import { MemberServices } from './member-services.ts';
import { raiseNoSpace } from './no-space.ts';
import { Proposer } from './proposer.ts';
import { RequestIds, Waiters } from './proposals.ts';
import { RaftLoop } from './raft-loop.ts';
import { RaftClock, canConfigure, isCurrent, newRaftNode, tick, DurableLog } from './raft-node.ts';
import { reconfigurationOf, type Reconfiguration } from './reconfiguration.ts';
import { SlowLeader } from './slow-leader.ts';
import { CatchUp } from './catch-up.ts';
import { Snapshots } from './snapshots.ts';
import type { StateEvents } from './state-events.ts';
import { StateMachine } from './state-machine.ts';
import { newStaleDiskCheck } from './new-stale-disk-check.ts';

const APPLY_TIMEOUT_MS = 1_000;
const LATE_PROPOSAL_MS = 300;
const DRAIN_TIMEOUT_MS = 400;
/** Keys are stored as strings, which V8 limits to just under 512 MiB. */
const MAX_ENTRY_BYTES = 500 * 1024 ** 2;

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
  private readonly node: RawNode;
  private readonly log: DurableLog;
  private readonly loop: RaftLoop;
  private readonly ids: RequestIds;
  readonly waiters: Waiters;
  readonly proposer: Proposer;
  readonly reads: LinearizableReads;
  readonly heartbeats: HeartbeatMonitor;
  readonly disk: DiskMonitor;
  readonly slowLeader: SlowLeader;
  private readonly deferred: DeferredMessages;
  private readonly applyWait: ApplyWait;
  readonly catchUp: CatchUp;
  readonly snapshots: Snapshots;
  readonly reconfiguration: Reconfiguration;
  private readonly clock: RaftClock;
  readonly leadership: Leadership;
  readonly staleDiskCheck: StaleDiskCheck;
  readonly history: HistoryCheck;
  readonly stoppedPeers: StoppedPeers = new StoppedPeers(this);
  private transport: MemberTransport | undefined;
  private confState: ConfState;
  private firstCommitListeners: (() => void)[] = [];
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
      fitsInMemory: (heapBytes, bufferBytes) => this.memory.budget.fits(heapBytes, bufferBytes),
    });
    this.leaderWatch = new LeaderWatch(world.clock, config.electionTimeoutMs);
    this.node = newRaftNode(deps);
    this.log = new DurableLog(boot);
    this.confState = boot.raftStorage.initialState().confState;
    this.ids = new RequestIds(boot.localId, world.clock.wallMs());
    this.waiters = new Waiters(world.clock, this.requestTimeoutMs, () => this.timeoutError());
    this.heartbeats = new HeartbeatMonitor(world.clock, logger, config.heartbeatIntervalMs);
    this.disk = new DiskMonitor(world.clock, logger);
    this.slowLeader = this.newSlowLeader();
    this.loop = this.newLoop();
    this.proposer = this.newProposer();
    this.applyWait = new ApplyWait(world.clock, APPLY_TIMEOUT_MS);
    this.access = accessOf(deps, (index) => this.applyWait.until(index, state.appliedIndex));
    this.reads = this.newReads();
    this.deferred = new DeferredMessages({
      clock: world.clock,
      node: this.node,
      waiters: this.waiters,
      hub: this.hub,
      wake: () => this.loop.wakeIfReady(),
    });
    this.catchUp = this.newCatchUp();
    this.snapshots = this.newSnapshots();
    this.reconfiguration = reconfigurationOf(deps, this, this.node, (change) =>
      this.configure(change),
    );
    this.leadership = new Leadership(
      this,
      (target) => {
        this.node.transferLeader(target);
        this.loop.wake();
      },
      (id) => this.activeSinceMs(id),
    );
    this.clock = new RaftClock(world.clock, config.heartbeatIntervalMs, () => {
      state.leaseClock.tick();
      tick(this.node);
      this.disk.checkForStall();
      this.proposer.retry();
      this.loop.wakeIfReady();
    });
    this.staleDiskCheck = newStaleDiskCheck(deps, this.node, () => this.loop.wake());
    this.history = new HistoryCheck(deps, this.node, (held) => this.receive(held));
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
    return this.loop.leader === this.localId;
  }

  get leader(): MemberId {
    return this.loop.leader;
  }

  /** Connects to the peers and starts ticking raft. */
  start(transport: MemberTransport): void {
    this.transport = transport;
    const { boot } = this.deps;
    for (const remote of boot.remotes) transport.addRemote(remote.id, remote.peerUrls);
    syncPeers(transport, this.localId, [], this.membership.list());
    this.clock.start();
    this.staleDiskCheck.start();
    this.history.start();
    this.loop.wake();
  }

  /** Steps raft messages received from peers. */
  receive(messages: readonly Message[]): void {
    this.deferred.beforeStep();
    for (const message of messages) {
      // Dropping the message is safe: the leader retransmits it.
      if (message.type === MessageType.MsgApp && !this.snapshots.canAppend) continue;
      if (!this.history.admits(message) || this.proposer.defersProposal(message)) continue;
      try {
        this.node.step(message);
      } catch (error) {
        if (!(error instanceof RaftError)) throw error;
        this.proposer.hold(message);
      }
    }
    this.loop.wake();
  }

  /** Called when the transport could not send a proposal to the leader. */
  proposalUnsent(message: Message): void {
    this.proposer.hold(message);
  }

  reportUnreachable(id: MemberId): void {
    this.node.reportUnreachable(id);
    this.loop.wake();
  }

  reportSnapshot(id: MemberId, ok: boolean): void {
    this.node.reportSnapshot(id, ok ? 'finish' : 'failure');
    this.loop.wake();
  }

  raft(): RaftPosition {
    return {
      leader: this.loop.leader,
      term: this.state.appliedTerm,
      commitIndex: this.node.raft.log.committed,
      appliedIndex: this.state.appliedIndex,
    };
  }

  /**
   * Resolves once everything committed so far is applied locally. @throws EtcdError
   * TimeoutWaitAppliedIndex
   */
  caughtUp(): Promise<void> {
    return this.applyWait.until(this.node.raft.log.committed, this.state.appliedIndex);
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
    this.clock.stop();
    this.staleDiskCheck.stop();
    this.loop.stop();
    this.proposer.stop();
    this.reads.stop();
    this.waiters.stop();
    this.leaderWatch.stop();
    await Promise.all([this.history.stop(), this.loop.idle()]);
    await this.snapshots.idle();
    await this.log.flush();
    await this.state.store.close();
    await this.state.backend.close();
    await this.deps.boot.wal.close();
  }

  // StateEvents.

  applyConfChange(change: ConfChange): ConfState {
    this.confState = this.node.applyConfChange(change);
    return this.confState;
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
    // Proposals that the old leader held during the transfer may still be on their way to the new
    // one.
    this.world.clock.after(LATE_PROPOSAL_MS, () => this.waiters.failBeforeTerm(term));
    this.proposer.retry();
    this.reads.onFirstCommitInTerm();
    if (this.isLeader) this.state.lessor.promote(this.config.electionTimeoutMs);
    const listeners = this.firstCommitListeners;
    this.firstCommitListeners = [];
    for (const listener of listeners) listener();
  }

  isAwaited(requestId: bigint): boolean {
    return this.waiters.has(requestId);
  }

  applied(requestId: bigint, applied: Applied): void {
    this.waiters.resolve(requestId, applied);
  }

  quotaExceeded(requestId: bigint, applied: Applied): void {
    void this.raiseNoSpace().then(() => this.waiters.resolve(requestId, applied));
  }

  raiseNoSpace(): Promise<void> {
    return raiseNoSpace(this, this.state, 'quota');
  }

  configured(id: bigint, error: Error | undefined): void {
    this.waiters.settleLater(id, error);
  }

  progressed(): void {
    this.reads.onApplied(this.state.appliedIndex);
    this.applyWait.onApplied(this.state.appliedIndex);
  }

  // Component construction.

  private newLoop(): RaftLoop {
    const { boot, onFatal, state } = this.deps;
    return new RaftLoop({
      node: this.node,
      isBootstrapping: boot.peers.length > 0,
      log: this.log,
      transport: () => this.transport,
      hasConcurrentWriters: () => this.waiters.size > 1,
      isAwaited: () => this.deferred.isAwaited,
      applyEntries: (entries) => this.history.beforeApply(entries) ?? state.applyEntries(entries),
      installSnapshot: async (snapshot) => {
        const before = this.membership.list();
        await this.snapshots.install(snapshot);
        this.confState = snapshot.metadata?.confState ?? this.confState;
        const transport = present(this.transport, 'snapshots arrive only after start');
        syncPeers(transport, this.localId, before, this.membership.list());
      },
      sendSnapshot: (message) => this.snapshots.send(message),
      onHeartbeats: (count) => this.heartbeats.sent(count),
      syncs: this.slowLeader,
      onReadState: (context, index) =>
        this.history.lostEntries.onReadState(context, index) ||
        this.reads.onReadState(context, index),
      onLeader: (leader, role) => this.onLeader(leader, role),
      onAdvanced: () => this.onAdvanced(),
      gather: () => {
        this.proposer.flush();
        this.reads.gather();
      },
      clock: this.world.clock,
      onFatal,
    });
  }

  private newSlowLeader(): SlowLeader {
    return new SlowLeader({
      clock: this.world.clock,
      logger: this.logger,
      node: this.node,
      disk: this.disk,
      transferTo: (target) => this.leadership.move(target),
    });
  }

  private newProposer(): Proposer {
    const { config, world, state } = this;
    return new Proposer({
      node: this.node,
      clock: world.clock,
      ids: this.ids,
      waiters: this.waiters,
      maxRequestBytes: Math.min(config.maxRequestBytes, MAX_ENTRY_BYTES),
      canConfigure: () => canConfigure(this.node.raft, state.appliedTerm, this.isLeader),
      canPropose: () => this.isLeader || this.transport?.canSend(this.loop.leader) === true,
      appliedIndex: () => state.appliedIndex,
      commitIndex: () => this.node.raft.log.committed,
      wake: () => this.loop.wake(),
    });
  }

  private newReads(): LinearizableReads {
    const { world, state } = this;
    return new LinearizableReads({
      clock: world.clock,
      timeoutMs: this.requestTimeoutMs,
      requestReadIndex: (context) => {
        this.node.readIndex(context);
        this.loop.wake();
      },
      wake: () => this.loop.wake(),
      appliedIndex: () => state.appliedIndex,
      isCurrent: () => isCurrent(this.node, state.appliedIndex),
      nextId: () => this.ids.next(),
    });
  }

  private newCatchUp(): CatchUp {
    const { boot, config } = this.deps;
    return (this.node.compactedLog = new CatchUp({
      ...this.deps,
      walDir: dataPaths(config).walDir,
      memory: boot.raftStorage,
      databaseBytes: () => this.state.backend.sizeBytes,
      matchOf: (id) => this.node.raft.tracker.get(id)?.match ?? 0,
      resume: (to) => {
        this.node.resumeReplication(to);
        this.loop.wake();
      },
    }));
  }

  private newSnapshots(): Snapshots {
    const { boot } = this.deps;
    return new Snapshots(
      {
        ...this.deps,
        ...boot,
        saveRecord: (record) => this.log.saveRecord(record),
        catchUp: this.catchUp,
        commitIndex: () => this.node.raft.log.committed,
        confState: () => this.confState,
        databaseCopy: () => this.databaseCopy(),
        send: (snapshot) =>
          present(this.transport, 'snapshots are sent only after start').sendSnapshot(snapshot),
        reportFailure: (to) => this.reportSnapshot(to, false),
      },
      boot.snapshotIndex,
    );
  }

  private async configure(change: ConfChange): Promise<void> {
    const numbered = { ...change, id: this.ids.next() };
    const { error } = await this.proposer.configure(numbered);
    if (error !== undefined) throw error;
    this.logger.info('applied a configuration change through raft', {
      'local-member-id': formatId(this.localId),
      'raft-conf-change-node-id': formatId(change.nodeId),
    });
  }

  /** The monotonic time since which the peer has been reachable, or 0 if it is unreachable. */
  activeSinceMs(id: MemberId): number {
    return this.transport?.activeSince(id) ?? 0;
  }

  private onLeader(leader: MemberId, role: string): void {
    const { lessor } = this.state;
    if (role !== 'leader' && lessor.isPrimary) lessor.demote();
    if (!this.leaderWatch.set(leader)) return;
    this.heartbeats.reset();
    this.proposer.retry();
    this.reads.onLeaderChanged();
  }

  private onAdvanced(): void {
    this.deferred.afterReady();
    if (this.node.isApplying) return; // wait until raft knows that the entries are applied
    this.waiters.settle();
    if (!this.node.isInstalling) this.snapshots.afterApply();
  }

  /** Whether this member is known to be the leader without contacting a quorum. */
  get isConfirmedLeader(): boolean {
    // Check raft's own role too: while the disk is stalled, the loop has not yet seen that it
    // stepped down.
    return this.isLeader && this.node.raft.role === 'leader' && !this.clock.wasPaused;
  }

  /**
   * Whether this member is the leader. After a pause it may have been replaced without noticing, so
   * it checks with a quorum.
   */
  async confirmLeadership(): Promise<boolean> {
    if (this.isConfirmedLeader) return true;
    if (!this.isLeader || this.node.raft.role !== 'leader') return false;
    await this.reads.notify();
    this.clock.clearPause();
    return this.isLeader;
  }

  private timeoutError(): Error {
    const isCutOff = this.isLeader && !this.leadership.hasQuorum;
    return new EtcdError(isCutOff ? 'TimeoutDueToConnectionLost' : 'Timeout');
  }
}
