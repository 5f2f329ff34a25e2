// The members, entries and messages that the scripted peers use.
import { bytesFromMemberChange } from '../../../node/src/store/apply/index.ts';
import { utf8FromText, type MemberId } from '../../../node/src/foundation/base/index.ts';
import { memberIdOf } from '../../../node/src/store/server-flags/index.ts';
import { encode } from '../../../node/src/foundation/wire/index.ts';
import {
  ConfChange,
  ConfChangeType,
  Entry,
  EntryType,
  MessageType,
  type Message,
} from '../../../node/src/foundation/wire/gen/raft.ts';
import { InternalRaftRequest } from '../../../node/src/foundation/wire/gen/raft-internal.ts';
import { PutRequest } from '../../../node/src/foundation/wire/gen/rpc.ts';
import { peerUrlOf } from '../cluster/directory.ts';

export const TOKEN = 'rules';
export const NAMES = ['self', 'a', 'b', 'c', 'd'];
export const idOf = (name: string): MemberId => memberIdOf([peerUrlOf(name)], TOKEN);
export const SELF = idOf('self');
export const A = idOf('a');
export const B = idOf('b');
export const C = idOf('c');
export const D = idOf('d');
export const TRANSFER = utf8FromText('CampaignTransfer');

export type Kind = keyof typeof MessageType;
export type Content = Partial<Pick<Entry, 'type' | 'data'>>;

export const EMPTY: Content = {};

export const putRequest = (key: string, valueBytes = 1): Partial<InternalRaftRequest> => ({
  put: PutRequest.create({ key: utf8FromText(key), value: new Uint8Array(valueBytes).fill(1) }),
});

export const put = (key: string, valueBytes?: number): Content => ({
  data: encode(InternalRaftRequest, InternalRaftRequest.create(putRequest(key, valueBytes))),
});

export function add(name: string, isLearner = false): Content {
  const id = idOf(name);
  const member = { id, peerUrls: [peerUrlOf(name)], isLearner, name: '', clientUrls: [] };
  const type = ConfChangeType[isLearner ? 'ConfChangeAddLearnerNode' : 'ConfChangeAddNode'];
  return change({ type, nodeId: id, context: bytesFromMemberChange({ member, isPromote: false }) });
}

export const remove = (nodeId: MemberId): Content =>
  change({ type: ConfChangeType.ConfChangeRemoveNode, nodeId });

const change = (fields: Partial<ConfChange>): Content => ({
  type: EntryType.EntryConfChange,
  data: encode(ConfChange, ConfChange.create(fields)),
});

/** The fields of an append in `term` that follows the entry with this index and term. */
export function append(
  term: number,
  [index, logTerm]: readonly [index: number, term: number],
  contents: readonly Content[],
  commit = 0,
): Partial<Message> {
  const entries = contents.map((one, at) => Entry.create({ ...one, term, index: index + 1 + at }));
  return { term, index, logTerm, entries, commit };
}

/** The fields of a forwarded proposal. */
export const carrying = (...contents: Content[]): Partial<Message> => ({
  entries: contents.map((one) => Entry.create(one)),
});

export const readRequest = (context: string): Partial<Message> =>
  carrying({ data: utf8FromText(context) });

export const only = <T extends Message>(messages: readonly T[], kind: Kind, to?: MemberId): T[] =>
  messages.filter((one) => one.type === MessageType[kind] && (to === undefined || one.to === to));

export const campaignsIn = (messages: readonly Message[]): Message[] => [
  ...only(messages, 'MsgPreVote'),
  ...only(messages, 'MsgVote'),
];

export const entriesIn = (messages: readonly Message[], to?: MemberId): Entry[] =>
  only(messages, 'MsgApp', to).flatMap(({ entries }) => entries);

/** The state of a request, for checks while simulated time stands still. */
export function track(promise: Promise<unknown>): { state: 'pending' | 'done' | 'failed' } {
  const tracked: ReturnType<typeof track> = { state: 'pending' };
  promise.then(
    () => (tracked.state = 'done'),
    () => (tracked.state = 'failed'),
  );
  return tracked;
}

export async function collect(chunks: AsyncIterable<Uint8Array>): Promise<Uint8Array[]> {
  const copies: Uint8Array[] = [];
  for await (const chunk of chunks) copies.push(Uint8Array.from(chunk));
  return copies;
}
