// The candidate role, for one round of an election. A pre-vote asks whether the voters would vote
// in the next term, without changing any term or vote.
import { assert, type MemberId } from '../../foundation/base/index.ts';
import { MessageType, type Message } from '../../foundation/wire/gen/raft.ts';
import { isBefore } from './entry-id.ts';
import { TRANSFER_CONTEXT } from './protocol.ts';
import type { State } from './state.ts';

/**
 * A 'transfer' is an election that the leader requested, so voters take part although they have a
 * leader.
 */
export type Round = 'pre-vote' | 'vote' | 'transfer';

/**
 * When two members start a pre-vote together, the lower-ranked one waits this long. The wait is
 * limited because the other may be unable to win.
 */
export const PRECEDENCE_TICKS = 3;

export class Candidate {
  readonly kind = 'candidate';
  readonly round: Round;
  ageTicks = 0;
  /** A higher-ranked member is running a pre-vote too. */
  yields = false;
  private readonly state: State;
  private readonly responses = new Map<MemberId, boolean>();
  private readonly asked = new Set<MemberId>();

  constructor(state: State, round: Round) {
    assert(state.isVoter, 'only a voter campaigns');
    assert(round === 'pre-vote' || state.vote === state.id, 'a candidate votes for itself');
    this.state = state;
    this.round = round;
  }

  /** Vote requests are sent only once the candidate's own vote is durable. */
  get hasStarted(): boolean {
    return this.round === 'pre-vote' || this.state.isVoteDurable;
  }

  get hasWon(): boolean {
    if (this.yields && this.ageTicks < PRECEDENCE_TICKS) return false;
    const { id, voters, quorum } = this.state;
    const supporters = [...voters].filter((one) => one === id || this.responses.get(one) === true);
    return this.hasStarted && supporters.length >= quorum;
  }

  /** Ranks two candidates by log and then by ID, so that both agree on which one goes first. */
  outranks({ from, index, logTerm }: Message): boolean {
    const theirs = { index, term: logTerm };
    const { last } = this.state.log;
    return isBefore(theirs, last) || (!isBefore(last, theirs) && this.state.id < from);
  }

  count({ type, from, term, reject }: Message): void {
    if ((type === MessageType.MsgPreVoteResp) !== (this.round === 'pre-vote')) return;
    if (reject || term === this.term) this.responses.set(from, !reject);
  }

  askAgain(id: MemberId): void {
    this.asked.delete(id);
  }

  /** Requests are repeated, because voters ignore them while they still trust the last leader. */
  tick(): void {
    this.ageTicks++;
    this.asked.clear();
  }

  flush(): void {
    if (!this.hasStarted) return;
    const { state, round } = this;
    const type = round === 'pre-vote' ? MessageType.MsgPreVote : MessageType.MsgVote;
    for (const id of state.voters) {
      if (id === state.id || this.asked.has(id) || this.responses.has(id)) continue;
      this.asked.add(id);
      const request = state.send(type, id, this.term);
      ({ index: request.index, term: request.logTerm } = state.log.last);
      if (round === 'transfer') request.context = TRANSFER_CONTEXT;
    }
  }

  private get term(): number {
    return this.state.term + (this.round === 'pre-vote' ? 1 : 0);
  }
}
