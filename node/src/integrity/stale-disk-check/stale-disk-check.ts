// Fetches the peers' reports for as long as the replica's stale-disk check needs them. The replica
// draws every conclusion (raft/disk-check.ts).
import { formatId, type Clock, type Logger, type MemberId, type Timer } from '../../base/index.ts';
import type { ClusterMember } from '../../apply/index.ts';
import type { PeerReport, Replica } from '../../raft/index.ts';
import type { PeerReportResponse } from './peer-report-json.ts';

const RETRY_MS = 100;
/** Retries slow down after this long. */
const FAST_RETRY_PERIOD_MS = 3_000;
const SLOW_RETRY_MS = 1_000;
const WARNING_INTERVAL_MS = 5_000;

/**
 * `unsupported` means that the peer runs etcd or an older version, or belongs to another cluster,
 * so retrying is pointless.
 */
export type Reply = PeerReportResponse | { readonly unsupported: string };

export interface StaleDiskCheckDeps {
  readonly replica: Replica;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly electionTimeoutMs: number;
  /** The members known locally. */
  readonly members: () => readonly ClusterMember[];
  /** @throws Error if the member is unreachable */
  readonly fetchReport: (member: ClusterMember) => Promise<Reply>;
  /** Called after the replica has received a reply. */
  readonly wake: () => void;
}

export class StaleDiskCheck {
  private readonly deps: StaleDiskCheckDeps;
  private readonly learned = new Map<MemberId, ClusterMember>();
  private readonly responded = new Set<MemberId>();
  private readonly unsupported = new Map<MemberId, string>();
  private readonly querying = new Set<string>();
  private timer: Timer | undefined;
  private startedMs = 0;
  private warnedMs = 0;
  private stopped = false;

  constructor(deps: StaleDiskCheckDeps) {
    this.deps = deps;
  }

  start(): void {
    this.startedMs = this.warnedMs = this.deps.clock.monotonicMs();
    this.round();
  }

  stop(): void {
    this.stopped = true;
    this.timer?.cancel();
  }

  /** Builds this member's report for a peer's stale-disk check. */
  reportOn(about: MemberId): PeerReport {
    return this.deps.replica.reportOn(about);
  }

  /** Undefined once the member participates. */
  get waiting(): { readonly isStale: boolean; readonly peers: readonly MemberId[] } | undefined {
    const { isCollecting, provesLostEntries, missingPeers } = this.deps.replica.diskCheck;
    return isCollecting ? { isStale: provesLostEntries, peers: missingPeers } : undefined;
  }

  /**
   * Describes how far the log lags the peers' reports, for as long as that prevents campaigning.
   */
  get gap(): string | undefined {
    const { diskCheck, log } = this.deps.replica;
    const { awaitedIndex } = diskCheck;
    if (awaitedIndex === undefined) return undefined;
    return `a peer has entries up to ${awaitedIndex}, but the log ends at ${log.lastIndex}`;
  }

  /** Queries the peers, and schedules the next round. */
  private round(): void {
    const { replica, clock, electionTimeoutMs } = this.deps;
    const { phase } = replica.diskCheck;
    if (this.stopped || phase === 'done') return;
    if (phase === 'collecting') this.warnIfWaiting();
    // While the log catches up, a newer report may show that there is nothing left to wait for.
    for (const peer of this.peers())
      if (phase === 'catching-up' || !this.responded.has(peer.id)) this.query(peer);
    const isEarly = clock.monotonicMs() - this.startedMs < FAST_RETRY_PERIOD_MS;
    const retryMs = isEarly ? RETRY_MS : SLOW_RETRY_MS;
    this.timer = clock.after(phase === 'collecting' ? retryMs : electionTimeoutMs / 2, () =>
      this.round(),
    );
  }

  /** A peer is queried at each of its known addresses, because any source may be outdated. */
  private peers(): ClusterMember[] {
    const { members, replica } = this.deps;
    return [...this.learned.values(), ...members()].filter(({ id }) => id !== replica.status.id);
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
    if (this.stopped) return;
    const { replica, wake } = this.deps;
    if ('unsupported' in reply) {
      this.unsupported.set(asked, reply.unsupported);
      replica.peerCannotReport(asked);
    } else {
      const { report, members } = reply;
      this.responded.add(report.from);
      for (const member of members) this.learned.set(member.id, member);
      replica.receiveReport(report, [...this.learned.keys()]);
    }
    wake();
  }

  private warnIfWaiting(): void {
    const { replica, clock, logger } = this.deps;
    const { isIndefinite, provesLostEntries, missingPeers } = replica.diskCheck;
    const nowMs = clock.monotonicMs();
    if (!isIndefinite || nowMs - this.warnedMs < WARNING_INTERVAL_MS) return;
    this.warnedMs = nowMs;
    logger.warn(
      provesLostEntries
        ? 'stale disk detected: it is missing data that this member acknowledged. The member rejoins once all peers respond. If a peer is permanently lost, remove it from the cluster. If the others have a quorum, you can instead remove this member, rename its data directory, and add it again'
        : 'stale-disk check is waiting for all peers to respond (--vouch-timeout=0)',
      {
        'local-member-id': formatId(replica.status.id),
        silent: missingPeers.filter((id) => !this.unsupported.has(id)).map(formatId),
        'cannot-tell': [...this.unsupported].map(([id, reason]) => `${formatId(id)}: ${reason}`),
      },
    );
  }
}
