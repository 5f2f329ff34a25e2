// One round of an election. A pre-vote polls the voters about the next term and changes nothing.
import { assert, type MemberId } from '../base/index.ts';
import { MessageType, type Message } from '../wire/gen/raft.ts';
import { isBefore } from './entry-id.ts';
import { TRANSFER_CONTEXT } from './protocol.ts';
import type { State } from './state.ts';

/** A 'transfer' is a vote that the leader asked for, so voters take part despite having a leader. */
export type Round = 'pre-vote' | 'vote' | 'transfer';

/** How long the higher-ranked of two rivals has the election to itself. It may be unable to win. */
export const PRECEDENCE_TICKS = 3;

export class Candidate {
  readonly kind = 'candidate';
  readonly round: Round;
  ageTicks = 0;
  /** A rival with a higher rank is polling too. */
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

  /** A real vote starts once the candidate's own is durable. */
  get hasStarted(): boolean {
    return this.round === 'pre-vote' || this.state.isVoteDurable;
  }

  get hasWon(): boolean {
    if (this.yields && this.ageTicks < PRECEDENCE_TICKS) return false;
    const { id, voters, quorum } = this.state;
    const supporters = [...voters].filter((one) => one === id || this.responses.get(one) === true);
    return this.hasStarted && supporters.length >= quorum;
  }

  /** A total order among rivals, so that both pick the same one: by log, and then by ID. */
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
