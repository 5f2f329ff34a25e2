// A member that joins with an empty disk replays the cluster's log, and with it every earlier member
// list. A quorum of such a list need not overlap a quorum of today's, so the member must not
// campaign on it.
import type { MemberId } from '../../foundation/base/index.ts';
import type { EntryId } from './entry-id.ts';
import type { Log } from './log.ts';
import type { JoinedList } from './options.ts';

/** The replica's log, and its members as of the last applied entry. */
interface AppliedState {
  readonly log: Log;
  readonly voters: ReadonlySet<MemberId>;
  readonly learners: ReadonlySet<MemberId>;
}

export class Join {
  private readonly state: AppliedState;
  private readonly joined: JoinedList | undefined;
  /** The term of the newest leader, and its commit index when this member first heard from it. */
  private target: EntryId | undefined = undefined;
  /** The applied index at which the member had caught up. */
  private caughtUpIndex: number | undefined = undefined;
  private durableCommit = 0;

  constructor(state: AppliedState, joined: JoinedList | undefined) {
    this.state = state;
    this.joined = joined;
  }

  /** Whether the member list may be older than the joined one. */
  get mayBeOutdated(): boolean {
    const { joined } = this;
    if (joined === undefined || this.caughtUpIndex !== undefined) return false;
    if (this.lacksChangeOf(joined)) return true;
    const { voters, learners } = this.state;
    const ids = [...joined.voters, ...joined.learners];
    const hasLaterChange =
      ids.some((id) => joined.applied.isRemoved(id)) ||
      joined.learners.some((id) => voters.has(id));
    // An additional member was either added after the join or removed before it. The lists do not
    // show which, so the member must first catch up with a leader.
    return !hasLaterChange && voters.size + learners.size > ids.length;
  }

  /** Whether the log on disk has caught up, so that the next start needs no joined list. */
  get isDurable(): boolean {
    return this.caughtUpIndex !== undefined && this.caughtUpIndex <= this.durableCommit;
  }

  onLeader(term: number, commit: number): void {
    if (this.joined === undefined || this.caughtUpIndex !== undefined) return;
    if (term > (this.target?.term ?? 0)) this.target = { index: commit, term };
  }

  onSynced(commit: number): void {
    if (this.joined !== undefined && !this.isDurable) this.durableCommit = commit;
  }

  onApplied(): void {
    const { target, joined } = this;
    if (target === undefined || joined === undefined) return;
    const { log } = this.state;
    // A new leader's commit index can lag until it commits an entry of its term, and a deposed
    // leader's list can be older than the joined one.
    const isBehind = log.applied < target.index || (log.term(log.applied) ?? 0) < target.term;
    if (isBehind || this.lacksChangeOf(joined)) return;
    this.caughtUpIndex = log.applied;
    this.target = undefined;
  }

  /** IDs are never reused and voters are never demoted, so each member's state only advances. */
  private lacksChangeOf({ voters, learners, applied }: JoinedList): boolean {
    const isPastLearner = (id: MemberId): boolean =>
      this.state.voters.has(id) || applied.isRemoved(id);
    return (
      !voters.every(isPastLearner) ||
      !learners.every((id) => isPastLearner(id) || this.state.learners.has(id))
    );
  }
}
