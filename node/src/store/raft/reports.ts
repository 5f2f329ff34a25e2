// The peers' responses to a stale-disk check: whose are missing, and what the others require.
import { formatId, type MemberId } from '../../foundation/base/index.ts';
import { isBefore, type EntryId } from './entry-id.ts';
import { reportedVoters, type PeerReport } from './peer-report.ts';
import type { State } from './state.ts';

/**
 * Why a reachable peer has no report.
 * - `unsupported`: it runs etcd
 * - `foreign`: it belongs to another cluster, or was not restored together with this member
 */
export type Inability = 'unsupported' | 'foreign';

interface Reporter {
  readonly report: PeerReport;
  /** The ticks without a leader since this peer last reported that it can become one. */
  absentTicks: number;
}

/** After `limitTicks` of absence, a peer's uncommitted entries are no longer required. */
export class Reports {
  private readonly state: State;
  private readonly reporters = new Map<MemberId, Reporter>();
  private readonly unable = new Map<MemberId, Inability>();
  private readonly knownPeers: Set<MemberId>;

  constructor(state: State, knownPeers: readonly MemberId[]) {
    this.state = state;
    this.knownPeers = new Set(knownPeers);
  }

  /** The peers that have reported. */
  get peers(): MemberId[] {
    return [...this.reporters.keys()];
  }

  /** The highest reported term, if any peer has reported. */
  get term(): number | undefined {
    if (this.reporters.size === 0) return undefined;
    return Math.max(...this.all.flatMap(({ term, last }) => [term, last.term]));
  }

  /** The peers whose report is needed and has not arrived. */
  get missingPeers(): MemberId[] {
    const { state, requiredPeers } = this;
    // The disk may be empty, or may date from when this was the only member.
    const everyone = new Set([...this.knownPeers, ...state.voters, ...state.learners]);
    const wanted = requiredPeers.length > 0 ? requiredPeers : [...everyone];
    return wanted.filter((id) => id !== state.id && !this.reporters.has(id));
  }

  get isComplete(): boolean {
    const { id, voters, learners } = this.state;
    const isKnown = this.requiredPeers.length > 0 || voters.has(id) || learners.has(id);
    return isKnown && this.missingPeers.length === 0;
  }

  /** Whether some peer cannot report, and every missing report has one of these reasons. */
  lacksOnly(reasons: readonly Inability[]): boolean {
    const isExcused = (id: MemberId): boolean => reasons.some((one) => one === this.unable.get(id));
    return this.unable.size > 0 && this.missingPeers.every(isExcused);
  }

  hasResponded(id: MemberId): boolean {
    return this.reporters.has(id) || this.unable.has(id);
  }

  /** @param members the members that the reporting peer knows */
  add(report: PeerReport, members: readonly MemberId[]): void {
    const { from, isElectable } = report;
    for (const id of members) this.knownPeers.add(id);
    const earlier = isElectable ? undefined : this.reporters.get(from);
    this.reporters.set(from, { report, absentTicks: earlier?.absentTicks ?? 0 });
    this.unable.delete(from);
  }

  addUnable(id: MemberId, why: Inability): void {
    this.unable.set(id, why);
    if (why === 'unsupported') this.knownPeers.add(id);
  }

  areCoveredBy(last: EntryId, limitTicks: number): boolean {
    return [...this.reporters.values()].every(({ report, absentTicks }) => {
      if (last.index < report.commitIndex) return false;
      return absentTicks >= limitTicks || !isBefore(last, report.mayBeCommitted);
    });
  }

  /** The highest index that is still required, or 0. */
  awaitedIndex(limitTicks: number): number {
    const indexes = [...this.reporters.values()].map(({ report, absentTicks }) =>
      absentTicks >= limitTicks ? report.commitIndex : report.mayBeCommitted.index,
    );
    return Math.max(0, ...indexes);
  }

  /** Call for each tick without a leader. */
  tick(limitTicks: number): void {
    const { id, log, options } = this.state;
    for (const reporter of this.reporters.values()) {
      const { from, mayBeCommitted, commitIndex } = reporter.report;
      const matters = commitIndex < mayBeCommitted.index && isBefore(log.last, mayBeCommitted);
      if (++reporter.absentTicks !== limitTicks || !matters) continue;
      options.logger.warn('continuing without entries that exist only on an unreachable member', {
        'local-member-id': formatId(id),
        'remote-peer-id': formatId(from),
      });
    }
  }

  private get all(): PeerReport[] {
    return [...this.reporters.values()].map(({ report }) => report);
  }

  /** The other voters in the newest known configuration. */
  private get requiredPeers(): MemberId[] {
    let newest = reportedVoters(this.state);
    for (const report of this.all) if (report.appliedIndex > newest.appliedIndex) newest = report;
    return [...new Set(newest.voters)].filter((id) => id !== this.state.id);
  }
}
