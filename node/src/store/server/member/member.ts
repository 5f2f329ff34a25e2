// One member: it builds its components, starts and stops them, and passes each operation on to the
// component that implements it.
import { createHash } from 'node:crypto';
import {
  EtcdError,
  Listeners,
  type StepDown,
  resourceShares,
  type CallContext,
  type Installation,
  type Logger,
  type MemberId,
  type World,
} from '../../../foundation/base/index.ts';
import type { AccessControl, MemberApi, RaftPosition, StoredState } from '../../api/index.ts';
import {
  readStorageVersion,
  type Applied,
  type ClusterMember,
  type Outcome,
  type ResultSize,
} from '../../apply/index.ts';
import { ANONYMOUS, type Identity } from '../../auth/index.ts';
import type { ServerConfig } from '../../server-flags/index.ts';
import { HistoryCheck, type PeerPositions, type StaleDiskCheck } from '../../integrity/index.ts';
import type { Timekeeper } from '../../lease/index.ts';
import type { PeerReport, Replica } from '../../raft/index.ts';
import type { BackendSnapshot } from '../../storage/index.ts';
import { WatchHub } from '../../watch/index.ts';
import type { InternalRaftRequest } from '../../../foundation/wire/gen/raft-internal.ts';
import type { Message } from '../../../foundation/wire/gen/raft.ts';
import { declarationsIn, predatesDeclaration } from '../data-dir/declaration.ts';
import { MemoryGuard } from '../memory/guard.ts';
import type { Progress } from '../progress/progress.ts';
import { StoppedPeers } from '../states/stopped-peers.ts';
import { ApplyEffects } from './apply-effects.ts';
import { ApplyWait } from './apply-wait.ts';
import { CatchUp } from './catch-up.ts';
import { accessOf } from './client-identity.ts';
import {
  newPeerPositions,
  newProgress,
  newProposer,
  newReads,
  newReplica,
  newSnapshots,
  newStaleDiskCheck,
  newTimekeeper,
} from './components.ts';
import { DiskMonitor } from './disk-monitor.ts';
import { LeaderWatch } from './leader-watch.ts';
import { Leadership } from './leadership.ts';
import type { MemberObservers } from './observers.ts';
import type { LinearizableReads } from './linearizable-read.ts';
import type { MemberDeps } from './member-deps.ts';
import type { MemberTransport } from './member-transport.ts';
import { raiseNoSpace } from './no-space.ts';
import { Peers } from './peers.ts';
import { PreferredLeader } from './preferred-leader.ts';
import { RequestIds, Waiters } from './proposals.ts';
import type { Proposer } from './proposer.ts';
import { QuorumContact } from './quorum-contact.ts';
import { RaftLoop } from './raft-loop.ts';
import { reconfigurationOf, type Reconfiguration } from './reconfiguration.ts';
import { SlowLeader } from './slow-leader.ts';
import type { Snapshots } from './snapshots.ts';
import type { StateMachine } from './state-machine.ts';

const APPLY_TIMEOUT_MS = 1_000;
const DRAIN_TIMEOUT_MS = 400;

export class Member implements MemberApi {
  readonly config: ServerConfig;
  readonly logger: Logger;
  readonly world: World;
  readonly maxRequestBytes: number;
  readonly maxTxnOps: number;
  /** In a pod, it follows the cluster state ConfigMap. */
  installation: Installation | undefined;
  readonly newDigest = () => createHash('sha256');

  // The data, and access to it.
  readonly state: StateMachine;
  readonly hub: WatchHub;
  readonly memory: MemoryGuard;
  readonly access: AccessControl;
  readonly timekeeper: Timekeeper;

  // Requests on their way through Raft.
  readonly waiters: Waiters;
  readonly proposer: Proposer;
  readonly reads: LinearizableReads;
  readonly applyWait: ApplyWait;
  readonly reconfiguration: Reconfiguration;

  // Replication.
  readonly replica: Replica;
  readonly loop: RaftLoop;
  readonly peers: Peers;
  readonly catchUp: CatchUp;
  readonly snapshots: Snapshots;
  readonly leadership: Leadership;
  readonly preferredLeader: PreferredLeader = new PreferredLeader(this);
  readonly onStepDown = new Listeners<StepDown>();
  private readonly effects: ApplyEffects;

  // Failure detection.
  readonly disk: DiskMonitor;
  readonly progress: Progress;
  readonly slowLeader: SlowLeader;
  readonly leaderWatch: LeaderWatch;
  readonly staleDiskCheck: StaleDiskCheck;
  readonly positions: PeerPositions;
  readonly history: HistoryCheck;
  readonly stoppedPeers: StoppedPeers = new StoppedPeers(this);
  private readonly contact: QuorumContact;

  private readonly deps: MemberDeps;
  private stopping = false;

  constructor(deps: MemberDeps) {
    const { config, world, logger, boot, state } = deps;
    const { clock } = world;
    this.deps = deps;
    this.config = config;
    this.installation = config.installation;
    this.logger = logger;
    this.world = world;
    this.state = state;
    this.maxRequestBytes = config.maxRequestBytes;
    this.maxTxnOps = config.maxTxnOps;
    this.memory = new MemoryGuard(world.memory, state, world.resident);
    this.hub = new WatchHub(state.store, {
      clock,
      logger,
      maxHeldBytes: resourceShares(world.memory).watcherBytes,
      fitsInMemory: (heapBytes, bufferBytes) => this.memory.hasRoom(heapBytes, bufferBytes),
    });
    this.leaderWatch = new LeaderWatch(clock, config.electionTimeoutMs);
    const replica = newReplica(deps, {
      onReadIndex: (context, index) => {
        this.progress.onReadIndex(index);
        if (!this.history.lostEntries.onReadIndex(context, index))
          this.reads.onReadIndex(context, index);
      },
      onProposal: (message) => this.proposer.onForwarded(message),
      readLogFiles: (to, index) => this.catchUp.entriesFrom(to, index),
      hasWatchers: () => this.hub.streamCount > 0,
      linkTo: (id) => this.progress.linkTo(id),
    });
    this.replica = replica;
    const ids = new RequestIds(boot.localId, clock.wallMs());
    this.waiters = new Waiters(clock, this.requestTimeoutMs, () => this.timeoutError());
    this.disk = new DiskMonitor(clock, logger, config.heartbeatIntervalMs);
    this.peers = new Peers(deps);
    this.loop = new RaftLoop(deps, this);
    const { driver, leaseClock } = this.loop;
    const { wake } = driver;
    this.effects = new ApplyEffects(deps, this, wake);
    this.slowLeader = new SlowLeader(this, driver);
    this.progress = newProgress(deps, this, ids, driver);
    this.proposer = newProposer(deps, this, ids, wake);
    this.applyWait = new ApplyWait(clock, APPLY_TIMEOUT_MS);
    this.access = accessOf(deps, (index) => this.applyWait.until(index, state.appliedIndex));
    this.reads = newReads(deps, this, ids, wake);
    this.catchUp = new CatchUp(deps, replica, wake);
    this.snapshots = newSnapshots(deps, this, driver, () => this.effects.confState);
    this.reconfiguration = reconfigurationOf(deps, this);
    this.leadership = new Leadership(this, wake);
    this.contact = new QuorumContact({ config, clock, replica, reads: this.reads });
    this.timekeeper = newTimekeeper(deps, this, leaseClock);
    this.staleDiskCheck = newStaleDiskCheck(deps, this, wake);
    this.positions = newPeerPositions(deps, this);
    this.history = new HistoryCheck(deps, replica, (held) => this.receive(held));
    state.appliedIndex = boot.appliedIndex;
    state.appliedTerm = boot.appliedTerm;
    state.bind(this.effects, deps.observers);
  }

  /** Connects to the peers and starts ticking raft. */
  start(transport: MemberTransport): void {
    this.peers.connect(transport);
    this.loop.ticker.start();
    this.history.start();
    this.staleDiskCheck.start();
    this.loop.driver.wake();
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
    this.loop.ticker.stop();
    this.proposer.stop();
    this.reads.stop();
    this.waiters.stop();
    this.leaderWatch.stop();
    await Promise.all([this.staleDiskCheck.stop(), this.history.stop(), this.loop.driver.stop()]);
    await this.deps.positions.idle();
    await this.snapshots.idle();
    await this.state.store.close();
    await this.state.backend.close();
    await this.deps.boot.wal.close();
  }

  // For the transport.

  receive(messages: readonly Message[]): void {
    this.loop.receive(messages);
  }

  /** Called when the transport could not send a proposal to the leader. */
  proposalUnsent(message: Message): void {
    this.proposer.onUnsent(message);
  }

  reportUnreachable(id: MemberId): void {
    this.loop.unreachable(id);
  }

  /** Called on evidence that the peer's process is gone. */
  peerDown(id: MemberId): void {
    if (!this.stopping) this.replica.peerDown(id);
    this.loop.driver.wake();
  }

  get declarations(): string[] {
    return declarationsIn(this.state.backend.bucket('meta'));
  }

  /** See declaration.ts. */
  isFormerMember(id: MemberId, declarations: readonly string[] | undefined): boolean {
    const { membership, replica } = this;
    // A removed member gets a response of its own, which stops it.
    if (membership.get(id) !== undefined || membership.isRemoved(id)) return false;
    return predatesDeclaration(this.declarations, declarations, replica.isOnlyVoter);
  }

  /** Called when a peer connects with this cluster's ID. */
  peerCalled(id: MemberId, peerUrls: readonly string[]): void {
    if (this.membership.get(id) === undefined) this.staleDiskCheck.onCaller(id, peerUrls);
  }

  /** For the stale-disk check of a starting peer. */
  reportOn(id: MemberId): PeerReport {
    return { ...this.replica.reportOn(id), seen: this.deps.positions.get(id) };
  }

  reportSnapshot(id: MemberId, ok: boolean): void {
    this.replica.snapshotEnded(id, ok);
  }

  // The member's place in the cluster.

  get localId(): MemberId {
    return this.deps.boot.localId;
  }

  get isLeader(): boolean {
    return this.replica.isLeader;
  }

  get leader(): MemberId {
    return this.replica.leader;
  }

  get isLeaderless(): boolean {
    return this.contact.isLeaderless;
  }

  get isConfirmedLeader(): boolean {
    return this.contact.isConfirmedLeader;
  }

  confirmLeadership(): Promise<boolean> {
    return this.contact.confirmLeadership();
  }

  moveLeader(target: MemberId): Promise<void> {
    return this.leadership.move(target);
  }

  activeSinceMs(id: MemberId): number {
    return this.peers.activeSinceMs(id);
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
   * Runs `callback` once, the next time a leader's first entry of its term is committed locally.
   */
  onFirstCommit(callback: () => void): void {
    this.effects.onFirstCommit(callback);
  }

  // Reads and writes.

  /** 5 s for disk I/O, plus two elections. */
  get requestTimeoutMs(): number {
    return 5_000 + 2 * this.config.electionTimeoutMs;
  }

  propose(request: Partial<InternalRaftRequest>, caller?: Identity): Promise<Applied> {
    return this.proposer.propose(request, caller);
  }

  submit(request: Partial<InternalRaftRequest>, outcome: Outcome, caller?: Identity): void {
    this.memory.admit(request, caller ?? ANONYMOUS, this.waiters.size);
    this.proposer.submit(request, outcome, caller);
  }

  admitResult(size: ResultSize): void {
    this.memory.admitResult(size);
  }

  /** See `Proposer.proposeAsLeader`. */
  proposeAsLeader(request: Partial<InternalRaftRequest>): Promise<Applied> {
    return this.proposer.proposeAsLeader(request, this.state.auth.rootIdentity);
  }

  linearizableRead(call?: CallContext): Promise<void> {
    return this.reads.notify(call);
  }

  /**
   * Resolves once everything committed so far is applied locally.
   * @throws EtcdError TimeoutWaitAppliedIndex
   */
  caughtUp(): Promise<void> {
    return this.applyWait.until(this.replica.log.committed, this.state.appliedIndex);
  }

  /**
   * Fails the waiting reads of the chosen calls, and those of their writes that are known to be in
   * no log.
   */
  abandonWaiting(error: Error, isChosen: (call: CallContext | undefined) => boolean): void {
    this.reads.abandon(error, isChosen);
    if (!this.proposer.isSuspended) this.waiters.rejectUnproposed(error, isChosen);
  }

  private timeoutError(): Error {
    const isCutOff = this.isLeader && this.progress.margin < 0;
    return new EtcdError(isCutOff ? 'TimeoutDueToConnectionLost' : 'Timeout');
  }

  // The database.

  get membership() {
    return this.state.membership;
  }

  get store() {
    return this.state.store;
  }

  get leases() {
    return this.state.leaseTable;
  }

  get quota() {
    return this.state.quota;
  }

  stored(): StoredState {
    const { backend, alarms, quota } = this.state;
    return {
      alarms,
      quota,
      sizeBytes: backend.sizeBytes,
      sizeInUseBytes: backend.sizeInUseBytes,
      storageVersion: readStorageVersion(backend.bucket('meta')),
    };
  }

  raiseNoSpace(): Promise<void> {
    return raiseNoSpace(this, this.state, 'quota');
  }

  commitBackend(): Promise<void> {
    return this.state.backend.commitNow();
  }

  defragment(): Promise<void> {
    return this.state.backend.defragment();
  }

  /** Call before `start`, for observers that need the member itself. */
  observe(observers: Omit<MemberObservers, 'stages'>): void {
    Object.assign(this.deps.observers, observers);
  }

  /**
   * For a backup or a raft snapshot.
   * @throws StatusError if the data may be corrupt
   */
  async databaseCopy(): Promise<BackendSnapshot> {
    const checked = this.deps.observers.beforeCopy?.();
    if (checked !== undefined) await checked;
    return this.state.backend.snapshot();
  }

  // Membership changes.

  addMember(peerUrls: readonly string[], isLearner: boolean): Promise<ClusterMember> {
    return this.reconfiguration.add(peerUrls, isLearner);
  }

  removeMember(id: MemberId, reason?: string): Promise<void> {
    return this.reconfiguration.remove(id, reason);
  }

  /** Waits until the change is also applied locally, so that the response's member list has it. */
  async promoteMember(id: MemberId, reason?: string): Promise<void> {
    const isLeader = this.isLeader;
    await this.reconfiguration.promote(id, reason);
    if (!isLeader) await this.linearizableRead();
  }

  /** Handles a promotion forwarded by another member. Fails unless this member is the leader. */
  promoteHere(id: MemberId): Promise<void> {
    return this.reconfiguration.promoteHere(id);
  }

  updateMember(id: MemberId, peerUrls: readonly string[], reason?: string): Promise<void> {
    return this.reconfiguration.update(id, peerUrls, reason);
  }
}
