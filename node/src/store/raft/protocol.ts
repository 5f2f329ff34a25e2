// etcd's Raft messages. extensions.ts has what Binnacle adds to them.
import { utf8FromText, type MemberId } from '../../foundation/base/index.ts';
import { Message } from '../../foundation/wire/gen/raft.ts';
import type { EntryId } from './entry-id.ts';

/** The context of a vote request during a leadership transfer. */
export const TRANSFER_CONTEXT = utf8FromText('CampaignTransfer');

/** Callers assign the other fields, which is much cheaper than merging objects of many shapes. */
export function newMessage(type: number, from: MemberId, to: MemberId, term: number): Message {
  const message = Message.create();
  message.type = type;
  message.from = from;
  message.to = to;
  message.term = term;
  return message;
}

/** In a rejected append's response: the last entry at which the two logs may agree. */
export const RejectionHint = {
  /** etcd sends term 0 if it no longer has that entry. */
  of: ({ rejectHint, logTerm }: Message): { index: number; term: number | undefined } => ({
    index: rejectHint,
    term: logTerm === 0 ? undefined : logTerm,
  }),
  set(response: Message, { index, term }: EntryId): void {
    response.rejectHint = index;
    response.logTerm = term;
  },
};

export function contextOf(value: number, length: number): Uint8Array {
  const bytes = new Uint8Array(length);
  for (let at = length - 1; at >= 0; at--, value = Math.floor(value / 256)) bytes[at] = value % 256;
  return bytes;
}

export function numberIn(context: Uint8Array): number {
  let value = 0;
  for (const byte of context) value = value * 256 + byte;
  return value;
}
