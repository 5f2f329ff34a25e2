// The stale-disk check. A starting member's disk may have been rolled back. The member therefore
// assumes that it cast every vote and acknowledged every entry that its peers' reports make
// possible. It stops waiting for an unreachable peer only if there is no evidence of lost state.
// eligibility.ts explains why this is safe and live.
import { formatId, type MemberId } from '../../foundation/base/index.ts';
import { isBefore, type EntryId } from './entry-id.ts';
import { acknowledgementLoss, isStranger, positionLoss } from './lost-state.ts';
import type { PeerReport } from './peer-report.ts';
import { Reports, type Inability } from './reports.ts';
import type { State } from './state.ts';

/**
 * While there is no leader, the member waits for a peer's uncommitted entries for at least this
 * many election timeouts. The wait restarts whenever the peer reports that it can be elected.
 */
const MIN_ABSENT_ELECTIONS = 3;

/**
 * While 'collecting' reports, the replica ignores all messages. While 'catching-up', it takes part
 * in Raft, but its log may lack entries that it acknowledged. The first evidence of lost state
 * returns the check to 'collecting'.
 */
export type DiskCheckPhase = 'collecting' | 'catching-up' | 'done';

export class DiskCheck {
  /**
   * Whether a leader has reported an acknowledgement for an entry that this log lacks. It stays
   * true, because the evidence disappears when that leader steps down.
   */
  provesLostEntries = false;
  /** Whether a restart would find `loss`. Until then, the check does not stop collecting. */
  isLossRecorded: boolean;
  /** Whether every peer has responded or there has been a leader, so that no evidence is awaited. */
  isSettled: boolean;
  private readonly state: State;
  private readonly reports: Reports;
  private current: DiskCheckPhase;
  private evidence: string | undefined;
  private waitedTicks = 0;
  /** For each peer that has not responded, the ticks in which its messages arrived. */
  private readonly heardTicks = new Map<MemberId, Set<number>>();
  /** The members that have contacted the only voter, which does not know them. */
  private readonly strangers = new Set<MemberId>();
  /** An entry that this member may have acknowledged, according to a leader, and no longer has. */
  private lost: EntryId | undefined = undefined;
  /** Whether only a leader can show what this member has lost, because a peer cannot report. */
  private awaitsLeader = false;
  /** The last index of the log when it had caught up. */
  private caughtUpIndex = 0;

  constructor(state: State) {
    const { peers = [], loss } = state.options.diskCheck ?? {};
    this.state = state;
    this.reports = new Reports(state, peers);
    this.evidence = loss;
    this.isLossRecorded = loss !== undefined;
    this.isSettled = peers.length === 0;
    this.current = this.isSettled ? 'done' : 'collecting';
  }

  get isCollecting(): boolean {
    return this.current === 'collecting';
  }

  get phase(): DiskCheckPhase {
    const { log } = this.state;
    if (this.current === 'catching-up' && this.coversPeers(log.last) && !this.isOutsider) {
      this.current = 'done';
      this.caughtUpIndex = log.lastIndex;
    }
    return this.current;
  }

  /** The evidence that the member has lost state, until its disk has caught up again. */
  get loss(): string | undefined {
    const { log, isVoteDurable } = this.state;
    if (this.evidence === undefined || this.phase !== 'done') return this.evidence;
    if (isVoteDurable && log.durable >= Math.min(this.caughtUpIndex, log.lastIndex)) {
      this.evidence = undefined;
      this.isLossRecorded = this.provesLostEntries = false;
    }
    return this.evidence;
  }

  /** Whether the check waits for unreachable peers without a timeout. */
  get isIndefinite(): boolean {
    return this.timeoutTicks === undefined;
  }

  /** The highest term in which this member may have voted. Undefined if no peer has reported. */
  get reportedTerm(): number | undefined {
    return this.reports.term;
  }

  /** The index that the log must reach before the member can campaign. Undefined once it has. */
  get awaitedIndex(): number | undefined {
    if (this.phase !== 'catching-up') return undefined;
    return Math.max(this.reports.awaitedIndex(this.absenceTicks), this.lost?.index ?? 0);
  }

  /** The peers whose report is needed and has not arrived. */
  get missingPeers(): MemberId[] {
    return [...new Set([...this.reports.missingPeers, ...this.strangers])];
  }

  /** Whether a log that ends at `last` has every committed entry that this member acknowledged. */
  covers(last: EntryId): boolean {
    return this.phase === 'done' || (!this.isCollecting && this.coversPeers(last));
  }

  /**
   * Whether the replica may process a message. After a timeout, a peer that returns may have the
   * evidence, so its report comes first. A peer that cannot be queried is admitted once it has been
   * sending for a whole timeout.
   */
  admits(from: MemberId): boolean {
    if (this.isSettled) return !this.isCollecting;
    const { timeoutTicks, waitedTicks } = this;
    if (timeoutTicks === undefined || this.reports.hasResponded(from)) return !this.isCollecting;
    const heard = this.heardTicks.get(from) ?? new Set();
    if (heard.size <= timeoutTicks) this.heardTicks.set(from, heard.add(waitedTicks));
    return !this.isCollecting && heard.size > timeoutTicks;
  }

  /** @param members the members that the reporting peer knows */
  add(report: PeerReport, members: readonly MemberId[]): void {
    if (report.from === this.state.id) return;
    this.reports.add(report, members);
    this.identify(report.from);
    const acknowledgement = acknowledgementLoss(report, this.state);
    this.provesLostEntries ||= acknowledgement !== undefined;
    const evidence = acknowledgement ?? positionLoss(report, this.state);
    if (evidence !== undefined) this.addEvidence(evidence);
  }

  addUnable(id: MemberId, why: Inability): void {
    this.reports.addUnable(id, why);
    if (why === 'foreign') this.strangers.delete(id);
    else this.identify(id);
  }

  /** Call when a member of this cluster, which is in no known list, contacts this one. */
  addCaller(id: MemberId): void {
    if (this.state.options.diskCheck === undefined || !isStranger(id, this.state)) return;
    this.strangers.add(id);
    this.current = 'collecting';
  }

  /** @param entry at least as up to date as an entry that this member acknowledged and lacks */
  addLost(entry: EntryId, evidence: string): void {
    this.expect(entry);
    if (this.current === 'done') this.current = 'catching-up';
    this.addEvidence(evidence);
  }

  /** Call for an append, which carries the leader's own commit index. */
  onLeader(term: number, commit: number): void {
    if (this.awaitsLeader) this.expect({ index: commit, term });
  }

  tick(hasLeader: boolean): void {
    this.isSettled ||= hasLeader;
    if ((this.isCollecting || !this.isSettled) && this.timeoutTicks !== undefined)
      this.waitedTicks++;
    if (!hasLeader && this.phase === 'catching-up') this.reports.tick(this.absenceTicks);
  }

  /**
   * Stops collecting if all required peers have reported or the timeout has expired. Returns
   * whether it stopped.
   */
  conclude(): boolean {
    const { reports, evidence, timeoutTicks } = this;
    if (this.strangers.size > 0 || (evidence !== undefined && !this.isLossRecorded)) return false;
    if (reports.isComplete) return this.finish('completed; all peers responded');
    if (this.state.options.diskCheck?.timeoutTicks === undefined) return false;
    // The place of a foreign peer may belong to a member that has the lost entries.
    const excused: Inability[] = evidence ? ['unsupported'] : ['unsupported', 'foreign'];
    if (reports.lacksOnly(excused)) {
      this.awaitsLeader = evidence !== undefined;
      return this.finish('completed; the remaining peers do not support it');
    }
    if (timeoutTicks === undefined || this.waitedTicks <= timeoutTicks) return false;
    return this.finish('timed out; no reachable peer has seen a later state of this disk');
  }

  /** Undefined if the member waits indefinitely. */
  private get timeoutTicks(): number | undefined {
    const isInDoubt = this.evidence !== undefined || this.strangers.size > 0;
    return isInDoubt ? undefined : this.state.options.diskCheck?.timeoutTicks;
  }

  /** How long the member waits for a peer's uncommitted entries. */
  private get absenceTicks(): number {
    const minimum = MIN_ABSENT_ELECTIONS * this.state.options.electionTicks;
    return Math.max(this.timeoutTicks ?? Infinity, minimum);
  }

  /** Whether the member would elect itself, although its cluster has members that it lacks. */
  private get isOutsider(): boolean {
    if (this.evidence === undefined) return false;
    return this.reports.peers.some((id) => isStranger(id, this.state));
  }

  private coversPeers(last: EntryId): boolean {
    const { lost, state } = this;
    if (lost !== undefined && isBefore(state.log.last, lost) && isBefore(last, lost)) return false;
    return !this.awaitsLeader && this.reports.areCoveredBy(last, this.absenceTicks);
  }

  private expect(entry: EntryId): void {
    if (this.lost === undefined || isBefore(this.lost, entry)) this.lost = entry;
    this.awaitsLeader = false;
  }

  /** Call when a peer has responded as a member of this cluster. */
  private identify(id: MemberId): void {
    if (!this.strangers.delete(id)) return;
    this.addEvidence(`${formatId(id)} is a member of this cluster, but the disk does not know it`);
  }

  private addEvidence(evidence: string): void {
    if (this.loss !== undefined) return;
    const { id, options } = this.state;
    options.logger.error(`${formatId(id)} has lost acknowledged entries: ${evidence}`);
    if (options.diskCheck === undefined) return;
    this.evidence = evidence;
    this.current = 'collecting';
  }

  private finish(outcome: string): true {
    const { id, options } = this.state;
    const silent = this.missingPeers.filter((peer) => !this.reports.hasResponded(peer));
    this.isSettled ||= silent.length === 0;
    options.logger[silent.length === 0 ? 'info' : 'warn'](`stale-disk check ${outcome}`, {
      'local-member-id': formatId(id),
      silent: silent.map(formatId),
      ...(this.evidence !== undefined && { 'had-forgotten': true }),
    });
    this.current = 'catching-up';
    return true;
  }
}
