// Encodes the membership in etcd's v2 store format. etcd 3.6 reads it from every snapshot and exits
// if it is missing. 3.7 still writes it but no longer reads it.
import { formatId, utf8FromText, type MemberId } from '../../foundation/base/index.ts';
import { isStarted, type ClusterMember } from './member-json.ts';

export interface V2Node {
  readonly Path: string;
  readonly CreatedIndex: number;
  readonly ModifiedIndex: number;
  readonly ExpireTime: string;
  readonly Value: string;
  /** Null for a file. */
  readonly Children: Readonly<Record<string, V2Node>> | null;
}

const NEVER = '0001-01-01T00:00:00Z';

export function v2StoreOf(
  members: readonly ClusterMember[],
  removed: Iterable<MemberId>,
  clusterVersion: string | undefined,
): Uint8Array {
  const memberDirectory = (member: ClusterMember): Entry => [
    formatId(member.id),
    {
      raftAttributes: JSON.stringify({
        peerURLs: member.peerUrls,
        ...(member.isLearner && { isLearner: true }),
      }),
      // A member that has not started has no attributes yet.
      ...(isStarted(member) && {
        attributes: JSON.stringify({ name: member.name, clientURLs: member.clientUrls }),
      }),
    },
  ];
  const tree: Tree = {
    0: {
      members: Object.fromEntries(members.map(memberDirectory)),
      removed_members: Object.fromEntries([...removed].map((id) => [formatId(id), 'removed'])),
      ...(clusterVersion !== undefined && { version: clusterVersion }),
    },
    1: {},
  };
  const store = { Root: nodeOf('/', tree), CurrentIndex: 1, CurrentVersion: 2 };
  return utf8FromText(JSON.stringify(store));
}

/** A directory. String values are files. */
interface Tree {
  readonly [name: string]: Tree | string;
}
type Entry = [name: string, content: Tree];

function nodeOf(path: string, content: Tree | string): V2Node {
  const isFile = typeof content === 'string';
  const children = isFile
    ? null
    : Object.fromEntries(
        Object.entries(content).map(([name, held]) => [
          name,
          nodeOf(path === '/' ? `/${name}` : `${path}/${name}`, held),
        ]),
      );
  return {
    Path: path,
    CreatedIndex: 1,
    ModifiedIndex: 1,
    ExpireTime: NEVER,
    Value: isFile ? content : '',
    Children: children,
  };
}
