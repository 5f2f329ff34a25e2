// Fetches the peers' reports for as long as the replica's stale-disk check needs them, and keeps its
// evidence on disk. The replica draws every conclusion (raft/disk-check.ts).
import {
  NO_MEMBER,
  formatId,
  messageOf,
  type Clock,
  type Logger,
  type MemberId,
  type Timer,
} from '../../../foundation/base/index.ts';
import type { ClusterMember } from '../../apply/index.ts';
import {
  FIRST_ELECTED_TERM,
  type Inability,
  type PeerReport,
  type Replica,
} from '../../raft/index.ts';
import type { LostState } from './lost-state-file.ts';
import type { PeerReportResponse } from './peer-report-json.ts';

const RETRY_MS = 100;
/** Retries slow down after this long. */
const FAST_RETRY_PERIOD_MS = 3_000;
const SLOW_RETRY_MS = 1_000;
const WARNING_INTERVAL_MS = 5_000;
const MAX_CALLERS = 64;

const WAY_OUT =
  'Start the members that are down. If one is permanently lost and the others have a quorum, remove it from the cluster. Without a quorum, run `binnacle recover`, which continues from the newest remaining disk and gives up the writes that only the lost disks had';

export type Reply = PeerReportResponse | { readonly inability: Inability; readonly reason: string };

export type CheckState = Pick<
  Replica['diskCheck'],
  | 'phase'
  | 'isCollecting'
  | 'isSettled'
  | 'isIndefinite'
  | 'loss'
  | 'isLossRecorded'
  | 'awaitedIndex'
  | 'missingPeers'
>;

interface CheckedReplica extends Pick<
  Replica,
  'leader' | 'calledBy' | 'peerCannotReport' | 'receiveReport' | 'lossRecorded'
> {
  readonly diskCheck: CheckState;
  readonly status: { readonly id: MemberId };
  readonly log: { readonly lastIndex: number };
}

export interface StaleDiskCheckDeps {
  readonly replica: CheckedReplica;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly electionTimeoutMs: number;
  /** The members known locally. */
  readonly members: () => readonly ClusterMember[];
  /** @throws Error if the member is unreachable */
  readonly fetchReport: (member: ClusterMember) => Promise<Reply>;
  /** Durably replaces the record, or deletes it. */
  readonly record: (lost: LostState | undefined) => Promise<void>;
  /** Called after the replica has received a reply. */
  readonly wake: () => void;
}

export class StaleDiskCheck {
  private readonly deps: StaleDiskCheckDeps;
  private readonly learned = new Map<MemberId, ClusterMember>();
  private readonly callers = new Map<MemberId, ClusterMember>();
  private readonly reported = new Set<MemberId>();
  private readonly unable = new Map<MemberId, string>();
  private readonly querying = new Set<string>();
  private hasRecord: boolean;
  private recording: Promise<void> | undefined;
  /** Undefined while no round is scheduled. */
  private timer: Timer | undefined;
  private startedMs = 0;
  private warnedMs = -Infinity;
  private isRunning = false;

  constructor(deps: StaleDiskCheckDeps) {
    this.deps = deps;
    this.hasRecord = deps.replica.diskCheck.isLossRecorded;
  }

  start(): void {
    this.isRunning = true;
    this.startedMs = this.deps.clock.monotonicMs();
    this.round();
  }

  async stop(): Promise<void> {
    this.isRunning = false;
    this.timer?.cancel();
    await this.recording;
  }

  /** A leader's heartbeat can reopen the check, and applying its entries can end it. */
  tick(): void {
    if (this.timer === undefined && this.deps.replica.diskCheck.phase !== 'done') this.round();
    this.updateRecord();
  }

  /** Call when a peer contacts this member with its cluster's ID, and is not in its member list. */
  onCaller(id: MemberId, peerUrls: readonly string[]): void {
    const { replica, wake } = this.deps;
    if (id === replica.status.id || this.callers.has(id) || this.callers.size >= MAX_CALLERS)
      return;
    const caller = { id, peerUrls, name: '', clientUrls: [], isLearner: false };
    this.callers.set(id, caller);
    replica.calledBy(id);
    if (!this.isRunning || this.isOver) return;
    this.query(caller);
    wake();
  }

  /** Call when a peer starts, so that it need not wait for the next round. */
  onPeerStarted(id: MemberId): void {
    if (!this.isRunning || this.isOver || this.reported.has(id)) return;
    for (const peer of this.peers()) if (peer.id === id) this.query(peer);
  }

  /** Undefined once the member participates. */
  get waiting():
    { readonly loss: string | undefined; readonly peers: readonly MemberId[] } | undefined {
    const { isCollecting, loss, missingPeers } = this.deps.replica.diskCheck;
    return isCollecting ? { loss, peers: missingPeers } : undefined;
  }

  /** Describes what the log lacks, for as long as that prevents campaigning. */
  get gap(): string | undefined {
    const { diskCheck, log } = this.deps.replica;
    const { awaitedIndex, loss } = diskCheck;
    if (awaitedIndex === undefined) return undefined;
    if (loss !== undefined && awaitedIndex <= log.lastIndex) return loss;
    return `a peer has entries up to ${awaitedIndex}, but the log ends at ${log.lastIndex}`;
  }

  /** A member may be in no list but a peer's. */
  nameOf(id: MemberId): string {
    return this.peers().find((one) => one.id === id && one.name !== '')?.name ?? formatId(id);
  }

  private get isOver(): boolean {
    const { phase, isSettled } = this.deps.replica.diskCheck;
    return phase === 'done' && isSettled;
  }

  /** Queries the peers, and schedules the next round. */
  private round(): void {
    const { replica, clock, electionTimeoutMs } = this.deps;
    const { phase } = replica.diskCheck;
    this.timer = undefined;
    if (!this.isRunning || this.isOver) return;
    const isEarly = clock.monotonicMs() - this.startedMs < FAST_RETRY_PERIOD_MS;
    // A newer report may show that the missing entries or the missing peer are no longer needed.
    const repeats = phase === 'catching-up' || (phase === 'collecting' && !isEarly);
    for (const peer of this.peers()) if (repeats || !this.reported.has(peer.id)) this.query(peer);
    if (!isEarly) this.warnIfWaiting();
    const retryMs = isEarly ? RETRY_MS : SLOW_RETRY_MS;
    const delayMs = phase === 'collecting' ? retryMs : electionTimeoutMs / 2;
    this.timer = clock.after(delayMs, () => this.round());
  }

  /** A peer is queried at each of its known addresses, because any source may be outdated. */
  private peers(): ClusterMember[] {
    const { members, replica } = this.deps;
    const all = [...this.callers.values(), ...this.learned.values(), ...members()];
    return all.filter(({ id }) => id !== replica.status.id);
  }

  private query(member: ClusterMember): void {
    const { id, peerUrls } = member;
    const address = `${id} ${peerUrls.join()}`;
    if (this.querying.has(address)) return;
    this.querying.add(address);
    this.deps
      .fetchReport(member)
      .then((reply) => this.onReply(id, reply))
      .catch((error: unknown) => {
        this.deps.logger.debug('stale-disk check failed to query a peer; will retry', {
          'remote-peer-id': formatId(id),
          error: String(error),
        });
      })
      .finally(() => this.querying.delete(address));
  }

  private onReply(asked: MemberId, reply: Reply): void {
    if (!this.isRunning) return;
    const { replica, wake } = this.deps;
    if ('inability' in reply) {
      this.unable.set(asked, reply.reason);
      replica.peerCannotReport(asked, reply.inability);
    } else {
      this.reported.add(reply.report.from);
      this.unable.delete(reply.report.from);
      for (const member of reply.members) this.learned.set(member.id, member);
      replica.receiveReport(withKnownStart(reply, replica.status.id), [...this.learned.keys()]);
    }
    this.updateRecord();
    wake();
  }

  private updateRecord(): void {
    const { loss, isLossRecorded } = this.deps.replica.diskCheck;
    const isCurrent = loss === undefined ? !this.hasRecord : isLossRecorded;
    if (isCurrent || this.recording !== undefined || !this.isRunning) return;
    this.recording = this.record(loss).finally(() => (this.recording = undefined));
  }

  /** The next tick retries after a failure. */
  private async record(evidence: string | undefined): Promise<void> {
    const { replica, record, logger, wake } = this.deps;
    try {
      await record(evidence === undefined ? undefined : { evidence, members: this.peers() });
    } catch (error) {
      const fields = { error: messageOf(error) };
      if (this.isWarningDue()) logger.warn('failed to update member/lost-state', fields);
      return;
    }
    this.hasRecord = evidence !== undefined;
    if (!this.hasRecord || !this.isRunning) return;
    replica.lossRecorded();
    wake();
  }

  private warnIfWaiting(): void {
    const { replica, logger } = this.deps;
    const { phase, isIndefinite, loss, missingPeers } = replica.diskCheck;
    const isWaiting = phase !== 'done' && isIndefinite && replica.leader === NO_MEMBER;
    if (!isWaiting || !this.isWarningDue()) return;
    const cause = loss === undefined ? 'stale-disk check' : `stale disk detected: ${loss}`;
    const awaited =
      phase === 'collecting' ? 'a response from every peer' : 'the entries that its log lacks';
    logger.warn(`${cause}; this member is waiting for ${awaited}. ${WAY_OUT}`, {
      'local-member-id': formatId(replica.status.id),
      silent: missingPeers.filter((id) => !this.unable.has(id)).map(formatId),
      'cannot-tell': [...this.unable].map(([id, reason]) => `${formatId(id)}: ${reason}`),
    });
  }

  private isWarningDue(): boolean {
    const nowMs = this.deps.clock.monotonicMs();
    if (nowMs - this.warnedMs < WARNING_INTERVAL_MS) return false;
    this.warnedMs = nowMs;
    return true;
  }
}

/**
 * A member publishes its client URLs only once its disk has a leader's term. A peer that lists them
 * has therefore seen such a disk, even if it remembers no position.
 */
function withKnownStart({ report, members }: PeerReportResponse, self: MemberId): PeerReport {
  const hasRun = members.some(({ id, clientUrls }) => id === self && clientUrls.length > 0);
  if (report.seen !== undefined || !hasRun) return report;
  return { ...report, seen: { term: FIRST_ELECTED_TERM, index: 0 } };
}
