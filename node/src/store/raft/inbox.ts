// Checks the sender and the term of each message, and passes it to the role that handles it.
import { NO_MEMBER, formatId, type MemberId } from '../../foundation/base/index.ts';
import { Entry, MessageType, type Message } from '../../foundation/wire/gen/raft.ts';
import type { DiskCheck } from './disk-check.ts';
import type { Elections } from './elections.ts';
import { ReaderTerm } from './extensions.ts';
import type { State } from './state.ts';

export class Inbox {
  private readonly state: State;
  private readonly elections: Elections;
  private readonly check: DiskCheck;

  constructor(state: State, elections: Elections, check: DiskCheck) {
    this.state = state;
    this.elections = elections;
    this.check = check;
  }

  receive(message: Message): void {
    const { type, from, term, entries } = message;
    const isFromPeer = from !== this.state.id && from !== NO_MEMBER;
    switch (type) {
      case MessageType.MsgApp:
      case MessageType.MsgHeartbeat:
      case MessageType.MsgSnap:
      case MessageType.MsgTimeoutNow:
        return isFromPeer ? this.fromLeader(message) : undefined;
      case MessageType.MsgAppResp:
      case MessageType.MsgHeartbeatResp:
      case MessageType.MsgVoteResp:
      case MessageType.MsgPreVoteResp:
      case MessageType.MsgReadIndexResp:
        return isFromPeer ? this.onResponse(message) : undefined;
      case MessageType.MsgVote:
      case MessageType.MsgPreVote:
        return isFromPeer ? this.elections.onVoteRequest(message) : undefined;
      case MessageType.MsgProp:
        if (entries.length > 0 && (term === 0 || this.passesFence(message)))
          this.state.options.host.onProposal(message);
        return;
      case MessageType.MsgReadIndex:
        if (entries.length === 1 && from !== NO_MEMBER)
          this.routeRead(from, entries[0]!.data, ReaderTerm.of(message));
        return;
      case MessageType.MsgTransferLeader:
        return term === 0 || term === this.state.term
          ? this.elections.leading?.transferTo(from)
          : undefined;
      default:
    }
  }

  /** @param readerTerm the term of `from` when it made the request, if known */
  routeRead(from: MemberId, context: Uint8Array, readerTerm: number | undefined): void {
    const { state } = this;
    const { leading, leader } = this.elections;
    if (leading) return leading.read(from, context, readerTerm === state.term ? from : NO_MEMBER);
    if (leader === NO_MEMBER) return;
    const request = state.send(MessageType.MsgReadIndex, leader, 0);
    request.from = from;
    ReaderTerm.set(request, readerTerm);
    request.entries = [Entry.create({ data: context })];
  }

  /** Makes the leader step down, because it holds an acknowledgement for an entry that is lost. */
  endTerm(evidence: string): void {
    const { id, term, options } = this.state;
    options.logger.error(
      `${formatId(id)} has lost acknowledged entries: the leader of term ${term} ${evidence}`,
    );
    this.elections.enterTerm(term + 1);
  }

  private fromLeader(message: Message): void {
    const { state, elections } = this;
    const { log } = state;
    const { type, from, term, commit } = message;
    if (term < state.term) {
      // Tell the outdated leader about this term, so that it steps down. Otherwise this member
      // could never rejoin.
      if (type === MessageType.MsgApp || type === MessageType.MsgHeartbeat)
        state.send(MessageType.MsgAppResp, from).reject = !state.isTermDurable;
      return;
    }
    if (term > state.term) elections.enterTerm(term);
    // A term has two leaders only if voters have lost their votes. The history check handles that.
    if (elections.leading !== undefined) return;
    if (type === MessageType.MsgTimeoutNow) return elections.campaign('transfer');
    if (type === MessageType.MsgHeartbeat && commit > log.lastIndex) {
      // This member has lost entries. The stale-disk check misses that if the leader did not
      // report. A higher term makes the leader step down, and discard its match index.
      const evidence = `the leader of term ${term} expects index ${commit}, but the log ends at ${log.lastIndex}`;
      this.check.addLost({ index: commit, term }, evidence);
      return elections.enterTerm(term + 1);
    }
    // Only an append carries the leader's own commit index.
    if (type === MessageType.MsgApp) {
      state.join.onLeader(term, commit);
      this.check.onLeader(term, commit);
    }
    elections.follow().receive(message);
  }

  private onResponse(message: Message): void {
    const { state, elections } = this;
    const { type, from, term, entries } = message;
    if (term < state.term || !(state.voters.has(from) || state.learners.has(from))) return;
    // A granted pre-vote carries the proposed term, which has not begun yet.
    if (term > state.term && (type !== MessageType.MsgPreVoteResp || message.reject))
      elections.enterTerm(term);
    const { role } = elections;
    if (type === MessageType.MsgAppResp || type === MessageType.MsgHeartbeatResp) {
      this.elections.leading?.onResponse(message);
    } else if (type === MessageType.MsgReadIndexResp) {
      if (entries.length === 1) state.options.host.onReadIndex(entries[0]!.data, message.index);
    } else if (role.kind === 'candidate') {
      role.count(message);
      elections.tally();
    }
  }

  private passesFence(message: Message): boolean {
    if (message.term !== this.state.term) return false;
    const feed = this.elections.leading?.feedTo(message.from);
    // A proposal counts as contact, because the follower's responses may be queued after many.
    feed?.onHeard();
    return feed?.proposals.accepts(message) === true;
  }
}
