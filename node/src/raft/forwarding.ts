// Fenced proposals. A follower numbers its batches and marks them with the term. Only the leader of
// that term accepts them, in order and once each. The follower can therefore repeat a batch within
// the term, and knows that it was lost if the log reaches a later term without it.
import type { MemberId } from '../base/index.ts';
import { MessageType, type Entry, type Message } from '../wire/gen/raft.ts';
import { AcceptedBatch, ProposedBatch, type BatchId } from './extensions.ts';
import type { State } from './state.ts';

/** Long enough for a heartbeat to confirm a batch. The interval doubles with each resend. */
const RESEND_TICKS = 2;

interface Batch extends BatchId {
  readonly entries: Entry[];
  ageTicks: number;
  dueTicks: number;
}

/** The follower's side. */
export class ProposalSender {
  /** The session distinguishes this sender from one that ran before a restart. */
  private last: BatchId | undefined = undefined;
  /** Oldest first. */
  private readonly unconfirmed: Batch[] = [];

  send(state: State, leader: MemberId, entries: Entry[]): void {
    const { session, number } = this.last ?? newSession(state);
    const batch = { session, number: number + 1, entries, ageTicks: 0, dueTicks: RESEND_TICKS };
    this.last = { session, number: batch.number };
    this.unconfirmed.push(batch);
    this.transmit(state, leader, batch);
  }

  /** A heartbeat names the last batch that the leader has accepted. */
  onHeartbeat(state: State, heartbeat: Message): void {
    const { unconfirmed } = this;
    if (unconfirmed.length === 0) return;
    const accepted = AcceptedBatch.of(heartbeat);
    if (accepted !== undefined && accepted.session === this.last?.session)
      this.dropWhile(({ number }) => number <= accepted.number);
    const oldest = unconfirmed[0];
    if (oldest === undefined || oldest.ageTicks < oldest.dueTicks) return;
    for (const batch of unconfirmed) {
      batch.dueTicks = Math.max(RESEND_TICKS, 2 * batch.ageTicks);
      this.transmit(state, heartbeat.from, batch);
    }
  }

  /**
   * Stops resending a batch well before its clients time out, so that it is not applied long after
   * they have given up.
   */
  tick(state: State): void {
    for (const batch of this.unconfirmed) batch.ageTicks++;
    this.dropWhile(({ ageTicks }) => ageTicks > 3 * state.options.electionTicks);
  }

  private dropWhile(isDone: (batch: Batch) => boolean): void {
    const { unconfirmed } = this;
    while (unconfirmed.length > 0 && isDone(unconfirmed[0]!)) unconfirmed.shift();
  }

  private transmit(state: State, leader: MemberId, batch: Batch): void {
    const message = state.send(MessageType.MsgProp, leader);
    message.entries = batch.entries;
    ProposedBatch.set(message, batch, (this.unconfirmed[0] ?? batch).number);
  }
}

function newSession({ options: { random } }: State): BatchId {
  return { session: (BigInt(random.uint32()) << 32n) | BigInt(random.uint32()) | 1n, number: 0 };
}

/** The leader's side, for one follower. */
export class ProposalReceiver {
  /** Earlier sessions are kept, because their messages may still arrive. */
  private readonly lastAccepted = new Map<bigint, number>();
  /** The session of the last proposal. */
  private session: bigint | undefined = undefined;

  accepts(proposal: Message): boolean {
    const { session, number, oldest } = ProposedBatch.of(proposal);
    this.session = session;
    if (number !== Math.max(this.countOf(session) + 1, oldest)) return false;
    this.lastAccepted.set(session, number);
    return true;
  }

  confirmIn(heartbeat: Message): void {
    const { session } = this;
    if (session !== undefined)
      AcceptedBatch.set(heartbeat, { session, number: this.countOf(session) });
  }

  /** Batches are numbered from 1. */
  private countOf(session: bigint): number {
    return this.lastAccepted.get(session) ?? 0;
  }
}
