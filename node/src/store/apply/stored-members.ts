// Reads the membership from the backend's `members`, `members_removed` and `cluster` buckets.
import {
  EMPTY_BYTES,
  parseId,
  present,
  textFromUtf8,
  utf8FromText,
  type MemberId,
} from '../../foundation/base/index.ts';
import type { DatabaseCopy } from '../storage/index.ts';
import { memberFromJson, type ClusterMember } from './member-json.ts';
import { v2StoreOf } from './v2-store.ts';

export const CLUSTER_VERSION_KEY = utf8FromText('clusterVersion');

/** The membership in a backend copy, in the v2 store format that etcd 3.6 needs. */
export function v2StoreIn(copy: DatabaseCopy): Uint8Array {
  const { members, removed, clusterVersion } = storedIn(copy);
  return v2StoreOf(byId(members.values()), removed, clusterVersion);
}

export function storedIn(backend: DatabaseCopy) {
  const members = new Map<MemberId, ClusterMember>();
  backend.bucket('members').forEach(EMPTY_BYTES, undefined, (key, value) => {
    const id = idFromKey(key);
    // As in etcd, the ID in the key takes precedence over the one in the JSON.
    members.set(id, { ...memberFromJson(textFromUtf8(value) ?? ''), id });
  });
  const removed = new Set<MemberId>();
  backend.bucket('members_removed').forEach(EMPTY_BYTES, undefined, (key) => {
    removed.add(idFromKey(key));
  });
  const version = backend.bucket('cluster').get(CLUSTER_VERSION_KEY);
  return {
    members,
    removed,
    clusterVersion: version === undefined ? undefined : textFromUtf8(version),
  };
}

export function byId(members: Iterable<ClusterMember>): ClusterMember[] {
  return [...members].sort((a, b) => (a.id < b.id ? -1 : 1));
}

function idFromKey(key: Uint8Array): MemberId {
  return present(parseId(textFromUtf8(key) ?? ''), 'a member is stored under its id');
}
