// Fenced proposals. A follower numbers its batches and marks them with the term. Only the leader of
// that term accepts them, in order and once each. The follower can therefore repeat a batch within
// the term, and knows that it was lost if the log reaches a later term without it.
//
// A batch is repeated only if a heartbeat response that was sent after it has reached the leader
// without it. On a full link, a timeout would add copies to the queue that delays the original.
import type { MemberId } from '../../foundation/base/index.ts';
import { MessageType, type Entry, type Message } from '../../foundation/wire/gen/raft.ts';
import { AcceptedBatch, ProposedBatch, Transmissions, type BatchId } from './extensions.ts';
import type { State } from './state.ts';

/** The least time between two transmissions. The interval doubles with each one. */
const RESEND_TICKS = 2;
/** About 3 Mbit/s. */
const SLOW_BYTES_PER_TICK = 32 * 1024;

interface Batch extends BatchId {
  readonly entries: Entry[];
  ageTicks: number;
  dueTicks: number;
  /** The number of its last transmission. */
  transmission: number;
}

/** The follower's side. */
export class ProposalSender {
  /** The session distinguishes this sender from one that ran before a restart. */
  private last: BatchId | undefined = undefined;
  /** Oldest first. */
  private readonly unconfirmed: Batch[] = [];
  private transmissions = 0;

  send(state: State, leader: MemberId, entries: Entry[]): void {
    const { session, number } = this.last ?? newSession(state);
    this.last = { session, number: number + 1 };
    const batch = {
      session,
      number: number + 1,
      entries,
      ageTicks: 0,
      dueTicks: RESEND_TICKS,
      transmission: 0,
    };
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
    if (!isLost(oldest, state, heartbeat)) return;
    for (const batch of unconfirmed) {
      batch.dueTicks = Math.max(RESEND_TICKS, 2 * batch.ageTicks);
      this.transmit(state, heartbeat.from, batch);
    }
  }

  countIn(response: Message): void {
    const oldest = this.unconfirmed[0];
    if (oldest !== undefined) Transmissions.set(response, oldest.session, this.transmissions);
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
    batch.transmission = ++this.transmissions;
    Transmissions.set(message, batch.session, batch.transmission);
  }
}

/** @param batch one that the heartbeat does not confirm */
function isLost(batch: Batch, state: State, heartbeat: Message): boolean {
  const arrived = Transmissions.of(heartbeat);
  if (arrived !== undefined)
    return arrived.session === batch.session && arrived.count >= batch.transmission;
  // An older leader gives no evidence, so allow for the time that a slow link would need.
  const bytes = batch.entries.reduce((sum, { data }) => sum + data.length, 0);
  return batch.ageTicks >= bytes / SLOW_BYTES_PER_TICK && !state.linkTo(heartbeat.from).isArriving;
}

function newSession({ options: { random } }: State): BatchId {
  return { session: (BigInt(random.uint32()) << 32n) | BigInt(random.uint32()) | 1n, number: 0 };
}

/** The leader's side, for one follower. */
export class ProposalReceiver {
  /** Earlier sessions are kept, because their messages may still arrive. */
  private readonly lastAccepted = new Map<bigint, number>();
  /** The session that was last heard from, or 0, and its count of transmissions. */
  private session = 0n;
  private transmissions = 0;

  accepts(proposal: Message): boolean {
    const { session, number, oldest } = ProposedBatch.of(proposal);
    this.session = session;
    this.transmissions = Transmissions.of(proposal)?.count ?? 0;
    if (number !== Math.max(this.countOf(session) + 1, oldest)) return false;
    this.lastAccepted.set(session, number);
    return true;
  }

  /** Returns true if the response shows that a proposal has not arrived. */
  findsLoss(response: Message): boolean {
    const sent = Transmissions.of(response);
    if (sent === undefined) return false;
    if (sent.session === this.session && sent.count <= this.transmissions) return false;
    this.session = sent.session;
    this.transmissions = sent.count;
    return true;
  }

  confirmIn(heartbeat: Message): void {
    const { session } = this;
    AcceptedBatch.set(heartbeat, { session, number: this.countOf(session) });
    Transmissions.set(heartbeat, session, this.transmissions);
  }

  /** Batches are numbered from 1. */
  private countOf(session: bigint): number {
    return this.lastAccepted.get(session) ?? 0;
  }
}
