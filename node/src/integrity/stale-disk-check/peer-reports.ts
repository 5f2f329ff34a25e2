// What members report about a starting peer, and what that peer concludes: it acts as if it had made
// every promise that the reports allow for. docs/design/raft.md has the safety argument.
import { formatId, NO_MEMBER, type Logger, type MemberId } from '../../base/index.ts';
import { isBefore, type DiskCheckResult, type EntryId, type Replica } from '../../raft/index.ts';
import { decode } from '../../wire/index.ts';
import { ConfChange, ConfChangeType } from '../../wire/gen/raft.ts';

/**
 * What one member knows about the promises another may have made. Includes state that is not yet
 * durable.
 */
export interface PeerReport {
  readonly from: MemberId;
  readonly term: number;
  readonly last: EntryId;
  /**
   * The voters as of `appliedIndex`, plus those added by unapplied changes. With a single voter its
   * learners are included too, because only they know what it has committed.
   */
  readonly voters: readonly MemberId[];
  readonly appliedIndex: number;
  /**
   * Set only by the leader of `term`: the last entry that the member acknowledged to it, if any.
   * The entry's term is 0 if it has been compacted.
   */
  readonly acknowledged: EntryId | undefined;
}

export function reportOn(replica: Replica, about: MemberId): PeerReport {
  const { log } = replica;
  const { id, term, voters, learners, snapshot } = replica.status;
  const match = replica.matchOf(about);
  const added = log
    .unappliedChanges(log.lastIndex)
    .map(({ data }) => decode(ConfChange, data))
    .filter(({ type }) => type === ConfChangeType.ConfChangeAddNode)
    .map(({ nodeId }) => nodeId);
  const current = snapshot?.metadata?.confState ?? { voters: [...voters], learners };
  return {
    from: id,
    term,
    last: log.last,
    voters: [...current.voters, ...(current.voters.length === 1 ? current.learners : []), ...added],
    appliedIndex: Math.max(log.applied, log.base.index),
    acknowledged: match === 0 ? undefined : { index: match, term: log.term(match) ?? 0 },
  };
}

/**
 * Whether the reporting leader holds an acknowledgement for an entry that is not in the log. This
 * proves nothing if the member is in a later term, because a later leader may have overwritten the
 * entry.
 */
function provesLostEntries({ log, status }: Replica, { term, acknowledged }: PeerReport): boolean {
  if (acknowledged === undefined || status.term > term) return false;
  if (acknowledged.index > log.lastIndex) return true;
  const ours = log.term(acknowledged.index);
  return acknowledged.term !== 0 && ours !== undefined && ours !== acknowledged.term;
}

/** Collects the peers' reports and computes the result. */
export class PeerReports {
  private readonly replica: Replica;
  private readonly logger: Logger;
  private readonly byId = new Map<MemberId, PeerReport>();
  private lostEntries = false;

  constructor(replica: Replica, logger: Logger) {
    this.logger = logger;
    this.replica = replica;
  }

  add(report: PeerReport): void {
    if (report.from === this.replica.status.id) return;
    this.byId.set(report.from, report);
    if (this.lostEntries || !provesLostEntries(this.replica, report)) return;
    this.lostEntries = true;
    const { index = 0, term = 0 } = report.acknowledged ?? {};
    const last = this.replica.log.last;
    this.logger.error(
      `${formatId(this.replica.status.id)} has lost acknowledged entries: ${formatId(report.from)}, the leader of term ${report.term}, received an acknowledgement for [logterm: ${term}, index: ${index}], but the log ends at [logterm: ${last.term}, index: ${last.index}]`,
    );
  }

  /** The other voters in the newest known configuration, in ascending order. */
  required(): readonly MemberId[] {
    let newest = reportOn(this.replica, NO_MEMBER);
    for (const report of this.byId.values()) {
      if (report.appliedIndex > newest.appliedIndex) newest = report;
    }
    const others = new Set(newest.voters);
    others.delete(this.replica.status.id);
    return [...others].sort((a, b) => (a < b ? -1 : 1));
  }

  missing(): readonly MemberId[] {
    return this.required().filter((id) => !this.byId.has(id));
  }

  /** Whether all voters have reported. False while no configuration is known. */
  get isComplete(): boolean {
    const required = this.required();
    const { id: localId, voters, learners } = this.replica.status;
    if (required.length === 0) return voters.has(localId) || learners.has(localId);
    return required.every((id) => this.byId.has(id));
  }

  /** Stays true once set, because a leader that steps down discards its match indexes. */
  get provesLostEntries(): boolean {
    return this.lostEntries;
  }

  /** Undefined if no peer has reported. */
  result(): DiskCheckResult | undefined {
    if (this.byId.size === 0) return undefined;
    let term = 0;
    let last: EntryId = { term: 0, index: 0 };
    for (const report of this.byId.values()) {
      term = Math.max(term, report.term, report.last.term);
      if (isBefore(last, report.last)) last = report.last;
    }
    return { term, last, provesLostEntries: this.lostEntries };
  }
}
