// Reads the v2 store in a snapshot of etcd 3.5 or earlier. It holds the membership under /0, the
// keys of the v2 API under /1, and that API's users and roles under /2.
import { parseId, present, textFromUtf8, type MemberId } from '../../foundation/base/index.ts';
import type { V2Operation } from './entry-request.ts';
import { memberFromJson, type ClusterMember } from './member-json.ts';
import type { V2Node } from './v2-store.ts';

const KEYS = '/1';

export interface V2Content {
  readonly members: readonly ClusterMember[];
  readonly removed: readonly MemberId[];
  /** Paths in the store, such as `/1/coreos.com/network/config`. */
  readonly keys: Set<string>;
}

/** @throws Error if `data` is not a v2 store */
export function v2ContentOf(data: Uint8Array): V2Content {
  // Written by etcd or v2-store.ts.
  const { Root } = JSON.parse(textFromUtf8(data) ?? '') as { Root: V2Node };
  const cluster = Root.Children?.['0']?.Children;
  const childrenOf = (name: string) => Object.entries(cluster?.[name]?.Children ?? {});
  const members = childrenOf('members').map(([id, { Children }]) => {
    const { name, clientUrls } = memberFromJson(Children?.['attributes']?.Value ?? '{}');
    const { peerUrls, isLearner } = memberFromJson(Children?.['raftAttributes']?.Value ?? '{}');
    return { id: idOf(id), peerUrls, isLearner, name, clientUrls };
  });
  const keys = Root.Children?.['1'];
  return {
    members,
    removed: childrenOf('removed_members').map(([id]) => idOf(id)),
    keys: new Set(keys === undefined ? [] : filesIn(keys)),
  };
}

const idOf = (text: string): MemberId => present(parseId(text), 'a member is stored under its ID');

function filesIn({ Path, Children }: V2Node): string[] {
  return Children === null ? [Path] : Object.values(Children).flatMap(filesIn);
}

/**
 * Adds the key that a request may write, and removes those that it certainly deletes. Conditions
 * and TTLs are not evaluated, so `keys` can contain deleted keys, but never lacks an existing one.
 */
export function trackV2Keys(keys: Set<string>, request: V2Operation): void {
  const { method, path, dir, recursive, prevValue, prevIndex } = request;
  if (path !== KEYS && !path.startsWith(`${KEYS}/`)) return;
  if (method === 'PUT' && !dir) keys.add(path);
  // The store chooses the name of an in-order key.
  if (method === 'POST' && !dir) keys.add(`${path}/*`);
  if (method !== 'DELETE' || prevValue.length > 0 || prevIndex > 0 || path === KEYS) return;
  keys.delete(path);
  if (recursive) for (const key of keys) if (key.startsWith(`${path}/`)) keys.delete(key);
}

/** The name that clients of the v2 API use. */
export const v2KeyName = (path: string): string => path.slice(KEYS.length);
