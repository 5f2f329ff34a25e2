// The stale-disk check. A starting member's disk may have been rolled back. The member therefore
// assumes that it cast every vote and acknowledged every entry that its peers' reports make
// possible. eligibility.ts explains why this is safe and live.
import { formatId, type MemberId } from '../base/index.ts';
import { isBefore, type EntryId } from './entry-id.ts';
import { reportedVoters, type PeerReport } from './peer-report.ts';
import type { State } from './state.ts';

/**
 * While there is no leader, the member waits for a peer's uncommitted entries for at least this
 * many election timeouts. The wait restarts whenever the peer reports that it can be elected.
 */
const MIN_ABSENT_ELECTIONS = 3;

/**
 * While 'collecting' reports, the replica ignores all messages. While 'catching-up', it takes part
 * in Raft, but its log may lack entries that it acknowledged.
 */
export type DiskCheckPhase = 'collecting' | 'catching-up' | 'done';

interface Reporter {
  readonly report: PeerReport;
  /** The ticks without a leader since this peer last reported that it can become one. */
  absentTicks: number;
}

export class DiskCheck {
  /**
   * Whether a leader has reported an acknowledgement for an entry that this log lacks. It stays
   * true, because the evidence disappears when that leader steps down.
   */
  provesLostEntries = false;
  private readonly state: State;
  private readonly reporters = new Map<MemberId, Reporter>();
  /** The peers that run etcd or an older version, or belong to another cluster. */
  private readonly unsupported = new Set<MemberId>();
  private readonly knownPeers: Set<MemberId>;
  private current: DiskCheckPhase;
  private waitedTicks = 0;
  /**
   * An entry that this member acknowledged, according to a leader's heartbeat, and no longer has.
   */
  private lost: EntryId | undefined = undefined;

  constructor(state: State) {
    const { diskCheck } = state.options;
    this.state = state;
    this.knownPeers = new Set(diskCheck?.peers);
    this.current = diskCheck === undefined ? 'done' : 'collecting';
  }

  get isCollecting(): boolean {
    return this.current === 'collecting';
  }

  get phase(): DiskCheckPhase {
    if (this.current === 'catching-up' && this.coversReports(this.state.log.last))
      this.current = 'done';
    return this.current;
  }

  /** Whether the check waits for unreachable peers without a timeout. */
  get isIndefinite(): boolean {
    return this.timeoutTicks === undefined;
  }

  /** The highest term in which this member may have voted. Undefined if no peer has reported. */
  get reportedTerm(): number | undefined {
    if (this.reporters.size === 0) return undefined;
    return Math.max(...this.reports.flatMap(({ term, last }) => [term, last.term]));
  }

  /** The index that the log must reach before the member can campaign. Undefined once it has. */
  get awaitedIndex(): number | undefined {
    if (this.isCollecting || this.covers(this.state.log.last)) return undefined;
    const reported = [...this.reporters.values()].map((one) => {
      const { mayBeCommitted, commitIndex } = one.report;
      return this.isGivenUp(one) ? commitIndex : mayBeCommitted.index;
    });
    return Math.max(...reported, ...(this.lost === undefined ? [] : [this.lost.index]));
  }

  /** The peers whose report is needed and has not arrived. */
  get missingPeers(): MemberId[] {
    const { state, requiredPeers } = this;
    // The disk may be empty, or may date from when this was the only member.
    const everyone = new Set([...this.knownPeers, ...state.voters, ...state.learners]);
    const wanted = requiredPeers.length > 0 ? requiredPeers : [...everyone];
    return wanted.filter((id) => id !== state.id && !this.reporters.has(id));
  }

  /** Whether a log that ends at `last` has every committed entry that this member acknowledged. */
  covers(last: EntryId): boolean {
    const { lost, state } = this;
    if (lost !== undefined && isBefore(state.log.last, lost) && isBefore(last, lost)) return false;
    return this.phase === 'done' || (!this.isCollecting && this.coversReports(last));
  }

  /** @param members the members that the reporting peer knows */
  add(report: PeerReport, members: readonly MemberId[]): void {
    const { from, isElectable } = report;
    if (from === this.state.id) return;
    for (const id of members) this.knownPeers.add(id);
    const earlier = isElectable ? undefined : this.reporters.get(from);
    this.reporters.set(from, { report, absentTicks: earlier?.absentTicks ?? 0 });
    if (!this.provesLostEntries) this.compareAcknowledgement(report);
  }

  addUnsupported(id: MemberId): void {
    this.unsupported.add(id);
  }

  /** @param entry at least as up to date as an entry that this member acknowledged and lacks */
  addLost(entry: EntryId): void {
    if (this.lost === undefined || isBefore(this.lost, entry)) this.lost = entry;
  }

  tick(hasLeader: boolean): void {
    if (this.isCollecting) this.waitedTicks++;
    if (hasLeader || this.phase !== 'catching-up') return;
    for (const reporter of this.reporters.values()) {
      const wasGivenUp = this.isGivenUp(reporter);
      reporter.absentTicks++;
      const { from, mayBeCommitted, commitIndex } = reporter.report;
      const { log, options } = this.state;
      const matters = commitIndex < mayBeCommitted.index && isBefore(log.last, mayBeCommitted);
      if (wasGivenUp || !this.isGivenUp(reporter) || !matters) continue;
      options.logger.warn('continuing without entries that exist only on an unreachable member', {
        'local-member-id': formatId(this.state.id),
        'remote-peer-id': formatId(from),
      });
    }
  }

  /**
   * Stops collecting if all required peers have reported or the timeout has expired. Returns
   * whether it stopped.
   */
  conclude(): boolean {
    const { missingPeers, timeoutTicks } = this;
    const silent = missingPeers.filter((id) => !this.unsupported.has(id));
    if (this.isComplete) return this.finish('info', 'completed; all peers responded', silent);
    if (timeoutTicks === undefined) return false;
    if (silent.length === 0 && this.unsupported.size > 0)
      return this.finish('info', 'completed; the remaining peers do not support it', silent);
    if (this.waitedTicks <= timeoutTicks) return false;
    const outcome =
      'timed out; continuing without a response from every peer, so an outdated disk may go undetected';
    return this.finish('warn', outcome, silent);
  }

  private get reports(): PeerReport[] {
    return [...this.reporters.values()].map(({ report }) => report);
  }

  /** Undefined if the member waits indefinitely. */
  private get timeoutTicks(): number | undefined {
    return this.provesLostEntries ? undefined : this.state.options.diskCheck?.timeoutTicks;
  }

  /** The other voters in the newest known configuration. */
  private get requiredPeers(): MemberId[] {
    let newest = reportedVoters(this.state);
    for (const report of this.reports)
      if (report.appliedIndex > newest.appliedIndex) newest = report;
    return [...new Set(newest.voters)].filter((id) => id !== this.state.id);
  }

  private get isComplete(): boolean {
    const { id, voters, learners } = this.state;
    if (this.requiredPeers.length > 0) return this.missingPeers.length === 0;
    const isMember = voters.has(id) || learners.has(id);
    return isMember && this.missingPeers.every((peer) => this.unsupported.has(peer));
  }

  private finish(level: 'info' | 'warn', outcome: string, silent: readonly MemberId[]): true {
    const { id, options } = this.state;
    options.logger[level](`stale-disk check ${outcome}`, {
      'local-member-id': formatId(id),
      silent: silent.map(formatId),
      ...(this.provesLostEntries && { 'had-forgotten': true }),
    });
    this.current = 'catching-up';
    return true;
  }

  private coversReports(last: EntryId): boolean {
    return [...this.reporters.values()].every((reporter) => {
      const { commitIndex, mayBeCommitted } = reporter.report;
      if (last.index < commitIndex) return false;
      return this.isGivenUp(reporter) || !isBefore(last, mayBeCommitted);
    });
  }

  private isGivenUp({ absentTicks }: Reporter): boolean {
    const { timeoutTicks } = this;
    const minimum = MIN_ABSENT_ELECTIONS * this.state.options.electionTicks;
    return timeoutTicks !== undefined && absentTicks >= Math.max(timeoutTicks, minimum);
  }

  private compareAcknowledgement({ from, term, acknowledged }: PeerReport): void {
    const { id, log, options } = this.state;
    // The leader of a later term may have overwritten the entry.
    if (acknowledged === undefined || this.state.term > term) return;
    const { index, term: theirs } = acknowledged;
    const ours = log.term(index);
    const isOther = theirs !== undefined && ours !== undefined && ours !== theirs;
    if (index <= log.lastIndex && !isOther) return;
    this.provesLostEntries = true;
    options.logger.error(
      `${formatId(id)} has lost acknowledged entries: ${formatId(from)}, the leader of term ${term}, received an acknowledgement for [logterm: ${theirs ?? 'unknown'}, index: ${index}], but the log ends at [logterm: ${log.last.term}, index: ${log.lastIndex}]`,
    );
  }
}
