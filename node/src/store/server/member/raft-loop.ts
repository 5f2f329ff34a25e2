// Feeds a member's replica with messages, ticks and requests, and passes what it produces to the
// peers, the state machine and the snapshots. `ReplicaDriver` decides when each of these runs.
import {
  NO_MEMBER,
  durationText,
  messageOf,
  type MemberId,
} from '../../../foundation/base/index.ts';
import type { HistoryCheck, PeerPositions, StaleDiskCheck } from '../../integrity/index.ts';
import { LeaseClock, type Timekeeper } from '../../lease/index.ts';
import type { Replica } from '../../raft/index.ts';
import { MessageType, type Message } from '../../../foundation/wire/gen/raft.ts';
import { forgetJoined } from '../../member-data/joined-file.ts';
import type { DiskMonitor } from './disk-monitor.ts';
import type { LeaderWatch } from './leader-watch.ts';
import type { Leadership } from './leadership.ts';
import type { LinearizableReads } from './linearizable-read.ts';
import type { MemberDeps } from './member-deps.ts';
import type { Peers } from './peers.ts';
import type { PreferredLeader } from './preferred-leader.ts';
import type { Waiters } from './proposals.ts';
import type { Proposer } from './proposer.ts';
import { ReplicaDriver } from './replica-driver.ts';
import type { SlowLeader } from './slow-leader.ts';
import type { Snapshots } from './snapshots.ts';
import { Ticker } from './ticker.ts';

/** Only `replica` and `disk` must exist when the loop is created. */
interface DrivenMember {
  readonly replica: Replica;
  readonly disk: DiskMonitor;
  readonly peers: Peers;
  readonly waiters: Waiters;
  readonly proposer: Proposer;
  readonly reads: LinearizableReads;
  readonly snapshots: Snapshots;
  readonly history: HistoryCheck;
  readonly staleDiskCheck: StaleDiskCheck;
  readonly positions: PeerPositions;
  readonly leadership: Leadership;
  readonly leaderWatch: LeaderWatch;
  readonly slowLeader: SlowLeader;
  readonly preferredLeader: PreferredLeader;
  readonly timekeeper: Timekeeper;
}

export class RaftLoop {
  /** The number of heartbeats sent more than two intervals after the previous ones. */
  lateHeartbeats = 0;
  readonly driver: ReplicaDriver;
  readonly ticker: Ticker;
  readonly leaseClock: LeaseClock;
  private readonly deps: MemberDeps;
  private readonly member: DrivenMember;
  private hasForgottenJoin = false;

  constructor(deps: MemberDeps, member: DrivenMember) {
    const { config, world, boot, state, onFatal } = deps;
    this.deps = deps;
    this.member = member;
    this.ticker = new Ticker(world.clock, config.heartbeatIntervalMs, (ms) => this.tick(ms));
    this.leaseClock = new LeaseClock(world.clock, config.heartbeatIntervalMs);
    this.driver = new ReplicaDriver({
      replica: member.replica,
      wal: boot.wal,
      clock: world.clock,
      gather: () => this.gather(),
      send: (messages) => this.send(messages),
      apply: (entries) => member.history.beforeApply(entries) ?? state.applyEntries(entries),
      install: (snapshot) => this.install(snapshot),
      onApplied: () => {
        if (!member.proposer.isEmpty) this.driver.wake();
        if (boot.log.applied >= boot.log.base.index) member.snapshots.afterApply();
      },
      syncs: member.disk,
      hasConcurrentWriters: () => member.waiters.size > 1,
      onFatal,
    });
  }

  receive(messages: readonly Message[]): void {
    const { snapshots, history, replica } = this.member;
    for (const message of messages) {
      // Dropping the message is safe: the leader retransmits it.
      if (message.type === MessageType.MsgApp && !snapshots.canAppend) continue;
      if (history.admits(message)) replica.receive(message);
    }
    this.driver.wake();
  }

  unreachable(id: MemberId): void {
    const { replica, reads } = this.member;
    replica.unreachable(id);
    if (id === replica.leader) reads.onPathChanged();
    this.driver.wake();
  }

  private gather(): void {
    const { leadership, proposer, reads, slowLeader } = this.member;
    if (leadership.update()) this.onLeaderChanged();
    proposer.flush();
    reads.gather();
    slowLeader.observe();
  }

  private onLeaderChanged(): void {
    const { replica, timekeeper, leaderWatch, reads } = this.member;
    const hasLeader = replica.leader !== NO_MEMBER;
    if (!replica.isLeader) timekeeper.endTerm();
    leaderWatch.onLeaderChanged(hasLeader);
    if (hasLeader) reads.onLeaderChanged();
  }

  private send(messages: readonly Message[]): void {
    const { peers, snapshots } = this.member;
    if (!messages.some(isSnapshot)) return peers.transport?.send(messages);
    for (const message of messages.filter(isSnapshot)) snapshots.send(message);
    peers.transport?.send(messages.filter((message) => !isSnapshot(message)));
  }

  private async install(snapshot: Parameters<Snapshots['install']>[0]): Promise<void> {
    const { snapshots, waiters, peers } = this.member;
    const before = this.deps.state.membership.list();
    await snapshots.install(snapshot);
    // The snapshot may contain any request that has been proposed.
    waiters.unfence();
    peers.followMembers(before);
  }

  private tick(sinceLastMs: number): void {
    const { replica, disk, slowLeader, preferredLeader, proposer, reads } = this.member;
    if (replica.isLeader) this.warnIfLate(sinceLastMs);
    this.leaseClock.tick();
    replica.tick();
    disk.tick();
    slowLeader.tick();
    preferredLeader.tick();
    proposer.tick();
    reads.tick();
    this.member.staleDiskCheck.tick();
    this.member.positions.tick();
    this.driver.run();
    if (replica.hasFinishedJoin && !this.hasForgottenJoin) this.forgetJoin();
  }

  private forgetJoin(): void {
    const { world, boot, logger } = this.deps;
    this.hasForgottenJoin = true;
    // If the file remains, the next start catches up again and then deletes it.
    forgetJoined(world.disk, boot.paths).catch((error: unknown) => {
      logger.warn('failed to delete a file', { path: boot.paths.joined, error: messageOf(error) });
    });
  }

  private warnIfLate(sinceLastMs: number): void {
    const { config, logger } = this.deps;
    const { voters, learners } = this.member.replica.status;
    const peers = voters.size + learners.size - 1;
    if (peers <= 0 || sinceLastMs <= 2 * config.heartbeatIntervalMs) return;
    this.lateHeartbeats += peers;
    logger.warn(
      'leader failed to send out heartbeat on time; the process was paused or short of CPU',
      {
        'heartbeat-interval': durationText(config.heartbeatIntervalMs),
        took: durationText(sinceLastMs),
      },
    );
  }
}

const isSnapshot = ({ type }: Message): boolean => type === MessageType.MsgSnap;
