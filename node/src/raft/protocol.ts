// etcd's Raft messages, and what Binnacle puts into fields that etcd leaves empty and ignores.
// docs/design/raft.md has the table.
import { utf8FromText, type MemberId } from '../base/index.ts';
import { Message } from '../wire/gen/raft.ts';

/** The context of a vote request that the leader asked for. */
export const TRANSFER_CONTEXT = utf8FromText('CampaignTransfer');

/** In `commit` of MsgAppResp: the follower has no watchers, so it can learn of commits late. */
export const NO_WATCHERS = 1;

/** In `rejectHint` of MsgApp and MsgHeartbeat: the leader accepts fenced proposals. */
export const ACCEPTS_FENCED = 1;

/** Callers assign the other fields, which is much cheaper than merging objects of many shapes. */
export function newMessage(type: number, from: MemberId, to: MemberId, term: number): Message {
  const message = Message.create();
  message.type = type;
  message.from = from;
  message.to = to;
  message.term = term;
  return message;
}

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
