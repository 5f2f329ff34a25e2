// Fenced proposals. A follower numbers its batches and marks them with the term. Only the leader of
// that term accepts them, in order and once each. The follower can therefore repeat a batch within
// the term, and knows that it was lost if the log reaches a later term without it.
import type { MemberId } from '../base/index.ts';
import { MessageType, type Entry, type Message } from '../wire/gen/raft.ts';
import type { State } from './state.ts';

/** Long enough for a heartbeat to confirm a batch. Each repetition doubles it. */
const RESEND_TICKS = 2;

interface Batch {
  readonly number: number;
  readonly entries: Entry[];
  ageTicks: number;
  dueTicks: number;
}

/** The follower's side. */
export class ProposalSender {
  /** Tells this sender from one that ran before a restart. */
  private session = 0n;
  private count = 0;
  /** Oldest first. */
  private readonly unconfirmed: Batch[] = [];

  send(state: State, leader: MemberId, entries: Entry[]): void {
    const { random } = state.options;
    this.session ||= (BigInt(random.uint32()) << 32n) | BigInt(random.uint32()) | 1n;
    const batch = { number: ++this.count, entries, ageTicks: 0, dueTicks: RESEND_TICKS };
    this.unconfirmed.push(batch);
    this.transmit(state, leader, batch);
  }

  /** A heartbeat names the last batch that the leader has accepted. */
  onHeartbeat(state: State, { from, vote, index }: Message): void {
    const { unconfirmed } = this;
    if (unconfirmed.length === 0) return;
    if (vote === this.session)
      while ((unconfirmed[0]?.number ?? Infinity) <= index) unconfirmed.shift();
    const oldest = unconfirmed[0];
    if (oldest === undefined || oldest.ageTicks < oldest.dueTicks) return;
    for (const batch of unconfirmed) {
      batch.dueTicks = Math.max(RESEND_TICKS, 2 * batch.ageTicks);
      this.transmit(state, from, batch);
    }
  }

  /** Gives up on batches long before their clients do, so that none is applied unexpectedly. */
  tick(state: State): void {
    const { unconfirmed } = this;
    for (const batch of unconfirmed) batch.ageTicks++;
    while ((unconfirmed[0]?.ageTicks ?? 0) > 3 * state.options.electionTicks) unconfirmed.shift();
  }

  private transmit(state: State, leader: MemberId, { number, entries }: Batch): void {
    const message = state.send(MessageType.MsgProp, leader);
    message.entries = entries;
    message.vote = this.session;
    message.index = number;
    // The leader need not wait for anything before this batch.
    message.commit = this.unconfirmed[0]?.number ?? number;
  }
}

/** The leader's side, for one follower. */
export class ProposalReceiver {
  /** Earlier sessions are kept, because their messages may still arrive. */
  private readonly lastAccepted = new Map<bigint, number>();
  private session = 0n;

  accepts({ vote: session, index, commit: oldest }: Message): boolean {
    this.session = session;
    const last = this.lastAccepted.get(session) ?? 0;
    if (index !== Math.max(last + 1, oldest)) return false;
    this.lastAccepted.set(session, index);
    return true;
  }

  confirmIn(heartbeat: Message): void {
    heartbeat.vote = this.session;
    heartbeat.index = this.lastAccepted.get(this.session) ?? 0;
  }
}
