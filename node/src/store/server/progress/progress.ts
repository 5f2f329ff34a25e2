// Answers two questions for everything that depends on them: does a member advance, and can the
// cluster commit, with what margin? Heartbeats and reads need neither a disk nor a large packet, so
// the answers come from log positions. See docs/design/failures.md.
import { quorumOf, type Membership } from '../../apply/index.ts';
import { NO_MEMBER, type Logger, type MemberId } from '../../../foundation/base/index.ts';
import type { Router } from '../../peer/index.ts';
import type { Replica } from '../../raft/index.ts';
import type { MemberProgress } from '../../../foundation/wire/member-states.ts';
import { STALL_MS, type DiskMonitor } from '../member/disk-monitor.ts';
import { Isolation } from './isolation.ts';
import { Lag } from './lag.ts';

/** Entries that stay uncommitted for this long mean an outage, and not a slow sync. */
const NO_COMMIT_ELECTIONS = 3;
/** A peer that has acknowledged nothing for this long is a reason to check the link to it. */
const DOUBT_TICKS = 3;

/** Why a member cannot serve writes and linearizable reads. */
const OBSTACLES = {
  disk: 'the disk is stalled',
  cutOff: 'the member cannot reach a quorum',
  behind: 'the member does not receive the entries that the cluster commits',
  forwarding: 'large writes from this member do not reach the leader',
  outvoted: 'a majority of the members has different data',
} as const;
const NO_COMMIT = 'the cluster does not commit writes';

/** What a majority has contradicted in the member's database. */
export type Outvoted = 'passwords' | 'data';

export type Links = Pick<
  Router,
  | 'onBeat'
  | 'activeSince'
  | 'canSend'
  | 'hasRouter'
  | 'hostResponds'
  | 'linkTo'
  | 'brokenLinks'
  | 'isReportedStalled'
  | 'isReportedDamaged'
  | 'dropsLargePacketsTo'
>;

export interface ProgressDeps {
  readonly replica: Replica;
  readonly membership: Membership;
  readonly disk: DiskMonitor;
  readonly logger: Logger;
  readonly config: { readonly heartbeatIntervalMs: number; readonly electionTimeoutMs: number };
  /** The age of the database commit in progress, or 0. */
  readonly commitAgeMs: () => number;
  /** Whether entries wait for work in the background, which may need the disk. */
  readonly isApplying: () => boolean;
  /** How long the oldest local write has waited, or 0. */
  readonly writeAgeMs: () => number;
  /** Returns an ID that is unique across members and restarts. */
  readonly nextId: () => bigint;
  readonly wake: () => void;
}

export class Progress {
  /** Why this member cannot serve although the cluster may; undefined if it can. */
  obstacle: string | undefined = undefined;
  /** Called after each heartbeat interval, when the answers may have changed. */
  readonly onUpdate = new Set<() => void>();
  /** Set by the scrub: whether it has found damage in the database that is in use. */
  hasOwnDamage = (): boolean => false;
  /** Set by the data check. */
  outvoted = (): Outvoted | undefined => undefined;
  private readonly deps: ProgressDeps;
  private readonly electionTicks: number;
  private readonly lag: Lag;
  private links: Links | undefined;
  private readonly isolation: Isolation;
  /** The age of the database commit in progress, without the time in which no tick ran. */
  private commitWaitMs = 0;
  private leaderlessTicks = 0;
  private cannotForward = false;

  constructor(deps: ProgressDeps) {
    const { electionTimeoutMs, heartbeatIntervalMs } = deps.config;
    this.deps = deps;
    this.electionTicks = Math.floor(electionTimeoutMs / heartbeatIntervalMs);
    this.lag = new Lag(deps.replica, this.electionTicks, deps.nextId);
    this.isolation = new Isolation(deps.membership, this.electionTicks);
  }

  /** Until this is called, every peer counts as unreachable. */
  follow(links: Links): void {
    this.links = links;
    links.onBeat.add(() => this.update(links));
  }

  linkTo(id: MemberId): ReturnType<Links['linkTo']> {
    return this.links?.linkTo(id);
  }

  onReadIndex(index: number): void {
    this.lag.onReadIndex(index);
  }

  // Does this member advance?

  /** How long the disk has not finished a sync, or 0 if that is less than an election timeout. */
  get diskStalledMs(): number {
    const { disk, commitAgeMs, config } = this.deps;
    // A commit of the database takes two syncs and can be large, so it gets more time.
    const waitingMs = Math.max(
      disk.waitingMs,
      Math.min(commitAgeMs(), this.commitWaitMs) - STALL_MS,
    );
    return waitingMs < config.electionTimeoutMs ? 0 : waitingMs;
  }

  /** Whether a stalled disk keeps the member from taking or applying any more entries. */
  get isBacklogFull(): boolean {
    const { replica, isApplying } = this.deps;
    return this.diskStalledMs > 0 && (replica.status.isBacklogFull || isApplying());
  }

  get isAdvancing(): boolean {
    return this.of(this.deps.membership.localId) === 'advancing';
  }

  /** Why clients should use another member. Without a quorum of others, none would serve them. */
  get redirectReason(): string | undefined {
    if (this.obstacle === undefined || this.isolation.isClusterDown) return undefined;
    return this.deps.membership.voters().length >= 3 ? this.obstacle : undefined;
  }

  /** A fault of this member alone. The loss of a quorum is none, or no member would stay ready. */
  get ownFault(): string | undefined {
    if (this.deps.disk.isStalled) return OBSTACLES.disk;
    if (this.lag.isBehind) return OBSTACLES.behind;
    return this.cannotForward ? OBSTACLES.forwarding : undefined;
  }

  /** Why a load balancer should skip this member. An outvoted one still advances. */
  get readyProblem(): string | undefined {
    return this.outvoted() === undefined ? this.ownFault : OBSTACLES.outvoted;
  }

  /** Why health checks fail. An ordinary election does not fail them. */
  get healthProblem(): string | undefined {
    const problem = this.readyProblem ?? this.obstacle;
    if (problem !== undefined) return problem;
    const isLeaderless = this.leaderlessTicks >= NO_COMMIT_ELECTIONS * this.electionTicks;
    return isLeaderless || this.isCommitStalled ? NO_COMMIT : undefined;
  }

  // Does another member advance?

  /** A member of any version is `stalled` if the leader gets no acknowledgements from it. */
  of(id: MemberId): MemberProgress {
    if (id !== this.deps.membership.localId && !this.links?.activeSince(id)) return 'unreachable';
    return this.seesStalled(id) || this.links?.isReportedStalled(id) ? 'stalled' : 'advancing';
  }

  /** Whether the member advances, and needs no detour for that. Links to `ignored` do not count. */
  isSound(id: MemberId, ignored?: MemberId): boolean {
    const ends = this.links?.brokenLinks().map(({ from, to }) => [from, to]) ?? [];
    const isBroken = ends.some((link) => link.includes(id) && !link.some((end) => end === ignored));
    return !isBroken && this.of(id) === 'advancing';
  }

  /** Whether the member knows that its database is damaged or outvoted. etcd does not report it. */
  isDamaged(id: MemberId): boolean {
    if (id === this.deps.membership.localId)
      return this.hasOwnDamage() || this.outvoted() !== undefined;
    return this.links?.isReportedDamaged(id) === true;
  }

  /** What this member knows at first hand: about itself, and as the leader about every member. */
  seesStalled(id: MemberId): boolean {
    const { replica, membership } = this.deps;
    if (id === membership.localId) return this.diskStalledMs > 0 || this.ownFault !== undefined;
    const peer = replica.progressOf(id);
    return (
      peer !== undefined && Math.max(peer.stalledTicks, peer.overdueTicks) >= this.electionTicks
    );
  }

  /** Whether entries or proposals for that peer seem not to arrive. */
  isWaitingFor(id: MemberId): boolean {
    const { replica, writeAgeMs, config } = this.deps;
    if (id === replica.leader) return writeAgeMs() >= DOUBT_TICKS * config.heartbeatIntervalMs;
    return (replica.progressOf(id)?.stalledTicks ?? 0) >= DOUBT_TICKS;
  }

  // Can the cluster commit?

  /** Whether this member has a leader under which entries are committed. */
  get canCommit(): boolean {
    return this.deps.replica.leader !== NO_MEMBER && !this.isCommitStalled;
  }

  /** How many more voters can fail. Negative if those that advance are no quorum. */
  get margin(): number {
    const voters = this.deps.membership.voters();
    const advancing = voters.filter(({ id }) => this.of(id) === 'advancing');
    return advancing.length - quorumOf(voters.length);
  }

  /** A member that lacks commits knows that the cluster has made them. */
  private get isCommitStalled(): boolean {
    const { uncommittedTicks } = this.deps.replica;
    return uncommittedTicks >= NO_COMMIT_ELECTIONS * this.electionTicks && !this.lag.lacksCommits;
  }

  private get isForwardingBlocked(): boolean {
    const { replica, writeAgeMs, config } = this.deps;
    // A leader without a router gets no probes, and etcd keeps a stream that a large write blocks.
    if (!this.links?.hasRouter(replica.leader)) return this.lag.isUnheard;
    // Small writes still work over such a link, so it takes a write that hangs to give up on it.
    const hasHung = this.cannotForward || writeAgeMs() >= config.electionTimeoutMs;
    return hasHung && this.links.dropsLargePacketsTo(replica.leader);
  }

  private update(links: Links): void {
    const { replica, wake, logger, commitAgeMs, config } = this.deps;
    this.commitWaitMs = Math.min(commitAgeMs(), this.commitWaitMs + config.heartbeatIntervalMs);
    const wasBehind = this.lag.isBehind;
    if (this.lag.tick(links.linkTo(replica.leader)?.delayTicks ?? 0)) wake();
    if (this.lag.isBehind && !wasBehind)
      logger.warn(
        `${OBSTACLES.behind}; unless it is receiving a snapshot, check the MTU of its links`,
        {
          'commit-index': replica.log.committed,
        },
      );
    this.isolation.tick(links, replica.leader);
    this.leaderlessTicks = replica.leader === NO_MEMBER ? this.leaderlessTicks + 1 : 0;
    this.cannotForward = this.isForwardingBlocked;
    this.obstacle = this.findObstacle();
    for (const listener of this.onUpdate) listener();
  }

  private findObstacle(): string | undefined {
    if (this.outvoted() !== undefined) return OBSTACLES.outvoted;
    if (this.isBacklogFull) return OBSTACLES.disk;
    if (this.isolation.isCutOff) return OBSTACLES.cutOff;
    if (this.lag.isBehind) return OBSTACLES.behind;
    return this.cannotForward ? OBSTACLES.forwarding : undefined;
  }
}
