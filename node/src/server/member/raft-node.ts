// Raft's configuration, log storage and ticker for a member (etcd: raftConfig in
// server/etcdserver/bootstrap.go, adjustTicks in server.go).
import { atNextPeriod, present, type Clock } from '../../base/index.ts';
import { RawNode, canReadLocally, type MemoryStorage } from '../../raft/index.ts';
import type { Wal } from '../../storage/index.ts';
import type { Entry, HardState, Snapshot } from '../../wire/gen/raft.ts';
import type { Snapshot as SnapshotRecord } from '../../wire/gen/record.ts';
import type { ServerConfig } from '../../config/index.ts';
import type { Bootstrapped, MemberDeps } from './member-deps.ts';
import type { RaftLog } from './raft-loop.ts';

const MAX_MESSAGE_BYTES = 1024 * 1024;
const MAX_INFLIGHT_MESSAGES = 512;
/** Limits the committed entries in one Ready, so that applying them does not block other work. */
const MAX_COMMITTED_BYTES = 256 * 1024;
/** A leader that misses this many ticks must confirm that it is still the leader. */
const MISSED_TICKS = 3;

export function newRaftNode(deps: MemberDeps): RawNode {
  const { config, world, logger, boot } = deps;
  const node = new RawNode({
    id: boot.localId,
    electionTicks: Math.floor(config.electionTimeoutMs / config.heartbeatIntervalMs),
    heartbeatTicks: 1,
    storage: boot.raftStorage,
    applied: boot.appliedIndex,
    stored: boot.stored,
    maxSizePerMessage: MAX_MESSAGE_BYTES,
    maxCommittedSizePerReady: MAX_COMMITTED_BYTES,
    maxUncommittedEntriesSize: 0,
    maxInflightMessages: MAX_INFLIGHT_MESSAGES,
    maxInflightBytes: 0,
    checkQuorum: true,
    preVote: config.preVote,
    random: world.random,
    logger,
    readOnlyOption: 'safe',
    readRequestAsAck: true,
    deferReplication: true,
    // A single member, including one forced by --force-new-cluster, has no peers to check with.
    staleDiskCheck:
      !config.forceNewCluster && boot.members.some((member) => member.id !== boot.localId),
  });
  if (boot.peers.length > 0) node.bootstrap(boot.peers);
  return node;
}

/**
 * Fast-forwards the election timer, but leaves two ticks to hear from an existing leader (etcd:
 * advanceTicks).
 */
export function advanceFirstElection(node: RawNode, config: ServerConfig): void {
  const { initialElectionTickAdvance, electionTimeoutMs, heartbeatIntervalMs } = config;
  if (!initialElectionTickAdvance) return;
  const ticks = Math.floor(electionTimeoutMs / heartbeatIntervalMs) - 2;
  for (let i = 0; i < ticks; i++) node.tick();
}

/**
 * Whether this member has applied everything committed and no other member could have committed
 * more.
 */
export function isCurrent(node: RawNode, appliedIndex: number): boolean {
  return appliedIndex === node.raft.log.committed && canReadLocally(node.raft);
}

/**
 * Ticks raft. A sole voter has no leader to wait for, so it campaigns as soon as it has applied all
 * committed entries, regardless of --initial-election-tick-advance (etcd: adjustTicks).
 */
export function tick(node: RawNode): void {
  node.tick();
  const { id, role, log, promotable, tracker } = node.raft;
  const { incoming, outgoing } = tracker.config.voters;
  const isOnlyVoter = incoming.size === 1 && incoming.has(id) && outgoing.size === 0;
  if (isOnlyVoter && role === 'follower' && promotable && log.applied === log.committed)
    node.campaign();
}

/**
 * Whether raft would accept a configuration change now. It drops one while the log may contain
 * another that is unapplied.
 */
export function canConfigure(
  raft: RawNode['raft'],
  appliedTerm: number,
  isLeader: boolean,
): boolean {
  if (isLeader) return raft.pendingConfIndex <= raft.log.applied;
  return appliedTerm === raft.term;
}

/**
 * Stores raft's entries and hard state in the WAL and in memory. A change to only the commit index
 * is deferred until the next write, because the backend already records what was applied.
 */
export class DurableLog implements RaftLog {
  private readonly wal: Wal;
  private readonly storage: MemoryStorage;
  private unwritten: HardState | undefined;
  private recordedIndex: number;

  constructor({ wal, raftStorage, snapshotIndex }: Bootstrapped) {
    this.wal = wal;
    this.storage = raftStorage;
    this.recordedIndex = snapshotIndex;
  }

  save(
    hardState: HardState | undefined,
    entries: readonly Entry[],
    mustSync: boolean,
    mayBlock = false,
  ): Promise<void> {
    const newest = hardState ?? this.unwritten;
    if (entries.length === 0 && !mustSync) {
      this.unwritten = newest;
      return Promise.resolve();
    }
    this.unwritten = undefined;
    return this.wal.save(newest, entries, mustSync, mayBlock);
  }

  saveSnapshot(snapshot: Snapshot): Promise<void> {
    const { index, term, confState } = present(snapshot.metadata, 'a snapshot has metadata');
    return this.saveRecord({ index, term, confState });
  }

  /**
   * At startup, a snapshot is valid only if the commit index on disk covers it (etcd:
   * ValidSnapshotEntries). A local snapshot older than one received from the leader is not
   * recorded, because the log continues after the leader's.
   */
  async saveRecord(record: SnapshotRecord): Promise<void> {
    await this.flush();
    if (record.index <= this.recordedIndex) return;
    this.recordedIndex = record.index;
    await this.wal.saveSnapshot(record);
  }

  async flush(): Promise<void> {
    const hardState = this.unwritten;
    this.unwritten = undefined;
    if (hardState !== undefined) await this.wal.save(hardState, [], false);
  }

  applySnapshot(snapshot: Snapshot): void {
    this.storage.applySnapshot(snapshot);
  }

  append(entries: readonly Entry[]): void {
    this.storage.append(entries);
  }
}

/**
 * Ticks raft. Missed ticks collapse into one, so that a paused leader does not act on a burst of
 * timeouts when it resumes.
 */
export class RaftClock {
  private readonly clock: Clock;
  private readonly intervalMs: number;
  private readonly onTick: () => void;
  private lastMs = 0;
  private paused = false;
  private stopped = false;

  constructor(clock: Clock, intervalMs: number, onTick: () => void) {
    this.clock = clock;
    this.intervalMs = intervalMs;
    this.onTick = onTick;
  }

  start(): void {
    this.lastMs = this.clock.monotonicMs();
    this.tick();
  }

  stop(): void {
    this.stopped = true;
  }

  /** True from the time the clock stalls for several heartbeats until `clearPause` is called. */
  get wasPaused(): boolean {
    const nowMs = this.clock.monotonicMs();
    if (nowMs - this.lastMs > MISSED_TICKS * this.intervalMs) this.paused = true;
    return this.paused;
  }

  clearPause(): void {
    this.paused = false;
  }

  private tick(): void {
    if (this.stopped) return;
    if (this.wasPaused) this.paused = true;
    this.lastMs = this.clock.monotonicMs();
    this.onTick();
    atNextPeriod(this.clock, this.intervalMs, () => this.tick());
  }
}
