// Checks what a member's messages promise against its disk and its earlier messages.
import { confStateOf } from '../../../node/src/store/apply/index.ts';
import { assert, type MemberId } from '../../../node/src/foundation/base/index.ts';
import { MessageType, type Message } from '../../../node/src/foundation/wire/gen/raft.ts';
import { isChange, MemberList, nameOf } from './entries.ts';
import type { ModelDisk } from './disk.ts';
import type { Listing } from './events.ts';

/** @param votes by term, the candidates that the member has voted for; a vote is added to it */
export function checkVote(message: Message, disk: ModelDisk, votes: Map<number, MemberId>): void {
  const { type, from, to, term, reject } = message;
  if (reject || (type !== MessageType.MsgVote && type !== MessageType.MsgVoteResp)) return;
  const candidate = type === MessageType.MsgVote ? from : to;
  const { hardState } = disk;
  assert(hardState.term === term && hardState.vote === candidate, 'a sent vote is durable');
  assert((votes.get(term) ?? candidate) === candidate, 'a member votes once per term');
  votes.set(term, candidate);
}

export function checkAcknowledgement(message: Message, disk: ModelDisk, log: string[]): void {
  const { term, index } = message;
  const isStored = disk.entries.slice(0, index).map(nameOf).join() === log.slice(0, index).join();
  assert(
    disk.hardState.term === term && isStored,
    'acknowledged entries are durable, with their term',
  );
}

/** An earlier list that equals the joined one has the same quorums. */
export function checkCampaign({ database }: ModelDisk, joined: Listing): void {
  const listed = JSON.stringify(rolesOf(new MemberList(database).list()));
  assert(
    (database.findLast(isChange)?.index ?? 0) >= joined.index ||
      listed === JSON.stringify(rolesOf(joined.members)),
    'a member campaigns on no list that is older than the one it joined',
  );
}

function rolesOf(members: Listing['members']): string[] {
  const { voters, learners } = confStateOf(members);
  return [voters.toSorted().join(), learners.toSorted().join()];
}
