// Brings a member into the state that a test starts from. With three members, entries 1 to 3 are
// the bootstrap entries of term 1, and entry 4 is the empty entry of term 2.
import type { MemberId } from '../../../node/src/foundation/base/index.ts';
import { ConfState, Snapshot, type Message } from '../../../node/src/foundation/wire/gen/raft.ts';
import {
  A,
  append,
  B,
  collect,
  EMPTY,
  idOf,
  only,
  putRequest,
  TRANSFER,
  type Content,
} from './script.ts';
import { Subject, type Sent, type SubjectOptions } from './subject.ts';

export const started = (options?: SubjectOptions): Promise<Subject> => new Subject(options).start();

/** A follower of A in term 2, with `tail` uncommitted after the term's first entry. */
export async function follower(tail: Content[] = [], options?: SubjectOptions): Promise<Subject> {
  const subject = await started(options);
  const { length } = subject.names;
  await subject.deliver(A, 'MsgApp', append(2, [length, 1], [EMPTY, ...tail], length + 1));
  return subject;
}

/** Grants the member's next campaign. Nothing of its term is acknowledged yet. */
export async function elect(subject: Subject): Promise<Subject> {
  const { term } = await subject.next('MsgPreVote');
  for (const kind of ['MsgPreVoteResp', 'MsgVoteResp'] as const) {
    for (const name of subject.names.slice(1)) subject.post(idOf(name), kind, { term });
    await subject.forMs();
  }
  return subject;
}

/** The leader of term 2. All peers have its first entry, and only `following` still respond. */
export async function leader(
  following: MemberId[] = [],
  options?: SubjectOptions,
): Promise<Subject> {
  const subject = await started(options);
  for (const name of subject.names) subject.following.add(idOf(name));
  await elect(subject);
  subject.following.clear();
  for (const id of following) subject.following.add(id);
  return subject;
}

export async function write(subject: Subject, count: number, valueBytes?: number): Promise<void> {
  for (let at = 0; at < count; at++)
    await subject.result(subject.member.propose(putRequest(`key${at}`, valueBytes)));
}

/** Whether the member grants a vote. Contact with a leader is no obstacle to this request. */
export async function grants(
  subject: Subject,
  from: MemberId,
  term: number,
  [index, logTerm]: readonly [index: number, term: number],
): Promise<boolean> {
  const sent = await subject.deliver(from, 'MsgVote', { term, index, logTerm, context: TRANSFER });
  return only(sent, 'MsgVoteResp', from).some(({ reject }) => !reject);
}

/**
 * Saves the database of a member that applied `contents` from index 5 on, as the transport does
 * before it delivers a snapshot. Returns the fields of that message.
 */
export async function offerSnapshot(
  subject: Subject,
  term: number,
  contents: Content[],
): Promise<Partial<Message>> {
  const donor = await started({ name: 'a' });
  const index = 4 + contents.length;
  await donor.deliver(B, 'MsgApp', append(2, [3, 1], [EMPTY], 4));
  await donor.deliver(B, 'MsgApp', append(term, [4, 2], contents, index));
  const copy = await donor.result(donor.member.databaseCopy());
  const chunks = await donor.result(collect(copy.read(1 << 20)));
  await subject.result(subject.member.snapshots.receive(index, ReadableStream.from(chunks)));
  const { membership } = donor.member;
  const confState = ConfState.create({ voters: membership.voters().map(({ id }) => id) });
  const metadata = { index, term, confState };
  return { term, snapshot: Snapshot.create({ data: membership.toV2Store(), metadata }) };
}

export const acknowledgementsIn = (sent: readonly Sent[]): Sent[] =>
  only(sent, 'MsgAppResp').filter(({ reject }) => !reject);
