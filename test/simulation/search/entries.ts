// The entries of the search, and the member list and the snapshot that a sequence of them yields.
import {
  confStateOf,
  entryRequest,
  type ClusterMember,
} from '../../../node/src/store/apply/index.ts';
import type { MemberId } from '../../../node/src/foundation/base/index.ts';
import type { EntryId } from '../../../node/src/store/raft/index.ts';
import { confChangeOf } from '../../../node/src/store/server/member/member-change.ts';
import { decode, encode } from '../../../node/src/foundation/wire/index.ts';
import {
  ConfChange,
  ConfChangeType,
  Entry,
  EntryType,
  Message,
  type Snapshot,
} from '../../../node/src/foundation/wire/gen/raft.ts';

/** `voter` adds a voter, or promotes a learner. */
export type Change = readonly ['voter' | 'learner' | 'remove', number];

const CONTENTS = new WeakMap<Uint8Array, Change | bigint>();

export const isChange = ({ type }: Entry): boolean => type !== EntryType.EntryNormal;

export const idOf = (entry: Entry | undefined): EntryId => ({
  index: entry?.index ?? 0,
  term: entry?.term ?? 0,
});

/** A change, the request ID of a write, or 0 for an empty entry. */
export function contentOf(entry: Entry): Change | bigint {
  if (entry.data.length === 0) return 0n;
  let content = CONTENTS.get(entry.data);
  if (content === undefined) CONTENTS.set(entry.data, (content = decodeContent(entry)));
  return content;
}

function decodeContent(entry: Entry): Change | bigint {
  if (!isChange(entry)) return entryRequest(entry.data).header?.id ?? 0n;
  const { type, nodeId } = decode(ConfChange, entry.data);
  if (type === ConfChangeType.ConfChangeRemoveNode) return ['remove', Number(nodeId)];
  return [type === ConfChangeType.ConfChangeAddNode ? 'voter' : 'learner', Number(nodeId)];
}

/** Identifies an entry among those with its index. */
export function nameOf(entry: Entry): string {
  const content = contentOf(entry);
  if (typeof content !== 'bigint') return `${entry.term}:${content.join(' ')}`;
  return `${entry.term}:${content === 0n ? '' : `write ${content}`}`;
}

export function changeEntry([verb, id]: Change): Entry {
  const change = confChangeOf({
    verb: verb === 'remove' ? 'remove' : 'add',
    id: BigInt(id),
    isLearner: verb === 'learner',
  });
  const data = encode(ConfChange, { ...change, id: 1n });
  return Entry.create({ type: EntryType.EntryConfChange, data });
}

export function clusterMember(id: number, isLearner = false): ClusterMember {
  return { id: BigInt(id), isLearner, name: '', peerUrls: [], clientUrls: [] };
}

/** The member list after these entries. */
export class MemberList {
  private readonly roles = new Map<number, Change[0]>();

  constructor(entries: readonly Entry[]) {
    for (const content of entries.map(contentOf))
      if (typeof content !== 'bigint' && this.allows(content))
        this.roles.set(content[1], content[0]);
  }

  list(): ClusterMember[] {
    return [...this.roles]
      .filter(([, role]) => role !== 'remove')
      .map(([id, role]) => clusterMember(id, role === 'learner'));
  }

  isRemoved(id: MemberId): boolean {
    return this.roles.get(Number(id)) === 'remove';
  }

  allows([verb, id]: Change): boolean {
    const role = this.roles.get(id);
    if (verb === 'remove') return role === 'voter' && confStateOf(this.list()).voters.length > 1;
    return role === undefined || (role === 'learner' && verb === 'voter');
  }
}

export function snapshotOf(entries: Entry[]): Snapshot {
  const confState = confStateOf(new MemberList(entries).list());
  const metadata = { ...idOf(entries.at(-1)), confState };
  return { data: encode(Message, Message.create({ entries })), metadata };
}

export const entriesIn = ({ data }: Snapshot): Entry[] => decode(Message, data).entries;
