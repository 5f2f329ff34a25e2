// A starting member may be running on an outdated disk that has lost votes or acknowledged entries.
// It asks its peers what they have seen from it, and does not participate in raft until they
// respond. peer-reports.ts evaluates the reports.
import {
  formatId,
  present,
  type Clock,
  type Logger,
  type MemberId,
  type Timer,
} from '../../base/index.ts';
import type { ClusterMember } from '../../apply/index.ts';
import type { Replica } from '../../raft/index.ts';
import { PeerReports, reportOn, type PeerReport } from './peer-reports.ts';
import type { PeerReportResponse } from './peer-report-json.ts';

const RETRY_MS = 100;
/** Retries slow down after this long. */
const FAST_RETRY_PERIOD_MS = 3_000;
const SLOW_RETRY_MS = 1_000;
const WARNING_INTERVAL_MS = 5_000;
/**
 * After this many election timeouts without a leader, stop waiting for entries that only an
 * unreachable member may have.
 */
const MAX_LEADERLESS_ELECTIONS = 10;

/**
 * `unsupported` means that the peer runs etcd or an older version, or belongs to another cluster,
 * so retrying is pointless.
 */
export type Reply = PeerReportResponse | { readonly unsupported: string };

export interface StaleDiskCheckDeps {
  readonly replica: Replica;
  readonly localId: MemberId;
  readonly clock: Clock;
  readonly logger: Logger;
  /** How long to wait for all voters. 0 waits indefinitely. */
  readonly timeoutMs: number;
  readonly electionTimeoutMs: number;
  /** The members known locally. */
  readonly members: () => readonly ClusterMember[];
  /** @throws Error if the member is unreachable */
  readonly fetchReport: (member: ClusterMember) => Promise<Reply>;
  /** Called when raft may proceed, which is immediately if there are no peers to query. */
  readonly onReady: () => void;
}

export class StaleDiskCheck {
  private readonly deps: StaleDiskCheckDeps;
  private readonly reports: PeerReports;
  private readonly learned = new Map<MemberId, ClusterMember>();
  private readonly respondedAtMs = new Map<MemberId, number>();
  private readonly unsupported = new Map<MemberId, string>();
  private readonly querying = new Set<MemberId>();
  private timer: Timer | undefined;
  private startedMs = 0;
  private leaderlessSinceMs = 0;
  private warnedMs = 0;
  private stopped = false;

  constructor(deps: StaleDiskCheckDeps) {
    this.deps = deps;
    this.reports = new PeerReports(deps.replica, deps.logger);
  }

  start(): void {
    this.startedMs = this.deps.clock.monotonicMs();
    this.warnedMs = this.startedMs;
    if (this.deps.replica.gate.isCheckingDisk) this.round();
    else this.deps.onReady();
  }

  stop(): void {
    this.stopped = true;
    this.timer?.cancel();
  }

  /** Builds this member's report for a peer's stale-disk check. */
  reportOn(about: MemberId): PeerReport {
    return reportOn(this.deps.replica, about);
  }

  /** Undefined once the member participates. */
  get waiting(): { readonly isStale: boolean; readonly peers: readonly MemberId[] } | undefined {
    if (!this.deps.replica.gate.isCheckingDisk) return undefined;
    const peers = [...new Set([...this.unresponsive(), ...this.reports.missing()])];
    return { isStale: this.reports.provesLostEntries, peers };
  }

  /** Describes how far the log is behind what the peers have reported, while that limits it. */
  get gap(): string | undefined {
    const { replica } = this.deps;
    if (!replica.gate.isBelowFloor) return undefined;
    return `a peer has entries up to ${replica.gate.floor?.index}, but the log ends at ${replica.log.lastIndex}`;
  }

  private get nowMs(): number {
    return this.deps.clock.monotonicMs();
  }

  private get waitedMs(): number {
    return this.nowMs - this.startedMs;
  }

  private get isStrict(): boolean {
    return this.deps.timeoutMs === 0;
  }

  /** Queries every known peer, and schedules the next round. */
  private round(): void {
    if (this.stopped) return;
    const { replica, clock, electionTimeoutMs } = this.deps;
    if (replica.gate.isCheckingDisk) this.decide();
    else this.reconsiderFloor();
    if (!replica.gate.isCheckingDisk && !replica.gate.isBelowFloor) return;
    for (const member of this.others()) this.query(member);
    const pace = this.waitedMs < FAST_RETRY_PERIOD_MS ? RETRY_MS : SLOW_RETRY_MS;
    this.timer = clock.after(replica.gate.isCheckingDisk ? pace : electionTimeoutMs, () =>
      this.round(),
    );
  }

  private others(): ClusterMember[] {
    const all = new Map(this.learned);
    for (const member of this.deps.members()) all.set(member.id, member);
    all.delete(this.deps.localId);
    return [...all.values()];
  }

  private query(member: ClusterMember): void {
    const { id } = member;
    const isEnough = this.deps.replica.gate.isCheckingDisk && this.respondedAtMs.has(id);
    if (isEnough || this.querying.has(id)) return;
    this.querying.add(id);
    this.deps
      .fetchReport(member)
      .then((reply) => this.onReply(id, reply))
      .catch((error: unknown) => {
        this.deps.logger.debug('stale-disk check failed to query a peer; will retry', {
          'remote-peer-id': formatId(id),
          error: String(error),
        });
      })
      .finally(() => this.querying.delete(id));
  }

  private onReply(asked: MemberId, reply: Reply): void {
    if (this.stopped) return;
    if ('unsupported' in reply) {
      this.unsupported.set(asked, reply.unsupported);
    } else {
      const { report, members } = reply;
      this.reports.add(report);
      this.respondedAtMs.set(report.from, this.nowMs);
      for (const member of members) this.learned.set(member.id, member);
    }
    if (this.deps.replica.gate.isCheckingDisk) this.decide();
    else this.reconsiderFloor();
  }

  private decide(): void {
    const { reports } = this;
    // A disk from when this was the only member lists no peers. In that case, wait for every member
    // known from other sources.
    const hasResponses = reports.required().length > 0 || this.unresponsive().length === 0;
    if (reports.isComplete && hasResponses) {
      return this.complete('info', 'stale-disk check completed; all peers responded');
    }
    const { timeoutMs } = this.deps;
    if (this.isStrict || reports.provesLostEntries) return this.warnWaiting();
    if (this.unresponsive().length === 0 && this.unsupported.size > 0) {
      return this.complete(
        'info',
        'stale-disk check completed; the remaining peers do not support it',
      );
    }
    if (this.waitedMs < timeoutMs) return;
    this.complete(
      'warn',
      'stale-disk check timed out; continuing without a response from every peer, so an outdated disk may go undetected',
    );
  }

  /** The voters that have not responded. If the voters are unknown, all peers are considered. */
  private unresponsive(): MemberId[] {
    const required = this.reports.required();
    const wanted = required.length > 0 ? required : this.others().map(({ id }) => id);
    return wanted.filter((id) => !this.respondedAtMs.has(id) && !this.unsupported.has(id));
  }

  private complete(level: 'info' | 'warn', message: string): void {
    const { replica, logger, onReady, localId } = this.deps;
    const verdict = this.reports.result();
    logger[level](message, {
      'local-member-id': formatId(localId),
      took: `${Math.round(this.waitedMs)}ms`,
      silent: this.unresponsive().map(formatId),
      ...(verdict?.provesLostEntries === true ? { 'had-forgotten': true } : {}),
    });
    replica.finishDiskCheck(verdict);
    this.leaderlessSinceMs = this.nowMs;
    onReady();
  }

  private warnWaiting(): void {
    if (this.nowMs - this.warnedMs < WARNING_INTERVAL_MS) return;
    this.warnedMs = this.nowMs;
    const { logger, localId } = this.deps;
    const isCertain = this.reports.provesLostEntries;
    logger.warn(
      isCertain
        ? 'stale disk detected: it is missing data that this member acknowledged. The member rejoins once all peers respond. If a peer is permanently lost, remove it from the cluster. Alternatively, remove this member, empty its data directory, and add it again'
        : 'stale-disk check is waiting for all peers to respond (--vouch-timeout=0)',
      {
        'local-member-id': formatId(localId),
        silent: this.unresponsive().map(formatId),
        'cannot-tell': [...this.unsupported].map(([id, reason]) => `${formatId(id)}: ${reason}`),
      },
    );
  }

  /** A newer report may show that there is nothing left to wait for. */
  private reconsiderFloor(): void {
    const { replica, logger, localId, electionTimeoutMs } = this.deps;
    if (!replica.gate.isBelowFloor) return;
    if (this.reports.isComplete) {
      replica.gate.floor = present(this.reports.result(), 'at least one peer has reported').last;
    }
    const now = this.nowMs;
    const isRecent = (id: MemberId): boolean =>
      now - (this.respondedAtMs.get(id) ?? -Infinity) < 3 * electionTimeoutMs;
    if (replica.leader !== 0n || this.reports.required().every(isRecent)) {
      this.leaderlessSinceMs = now;
    }
    if (this.isStrict || this.reports.provesLostEntries) return;
    if (now - this.leaderlessSinceMs < MAX_LEADERLESS_ELECTIONS * electionTimeoutMs) return;
    logger.warn('continuing without entries that exist only on an unreachable member', {
      'local-member-id': formatId(localId),
    });
    replica.gate.floor = undefined;
  }
}
