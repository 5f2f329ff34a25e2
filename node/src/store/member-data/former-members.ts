// A restore records in the database which members had the data before. Backups name their source
// member, so this links a restored cluster to its earlier backups at every destination.
import { EMPTY_BYTES, utf8FromText } from '../../foundation/base/index.ts';
import type { Backend, Bucket } from '../storage/index.ts';

const KEY = utf8FromText('binnacleFormerMembers');
/** Enough for the last several restores. */
const MAX_MEMBERS = 64;

/** Their IDs in hex, those of the last restore first. */
export function formerMembers(meta: Bucket): string[] {
  const stored = meta.get(KEY);
  return stored === undefined ? [] : Buffer.from(stored).toString().split(',');
}

/** The current members, followed by the former ones. */
export function membersOfData(backend: Backend): string[] {
  const current: string[] = [];
  backend.bucket('members').forEach(EMPTY_BYTES, undefined, (id) => {
    current.push(Buffer.from(id).toString());
  });
  return [...new Set([...current, ...formerMembers(backend.bucket('meta'))])].slice(0, MAX_MEMBERS);
}

export function setFormerMembers(meta: Bucket, ids: readonly string[]): void {
  if (ids.length > 0) meta.put(KEY, utf8FromText(ids.join(',')));
}
