// A restore records in the database which members had the data before. Backups name their source
// member, so this links a restored cluster to its earlier backups at every destination.
import { utf8FromText } from '../../base/index.ts';
import type { Bucket } from '../../storage/index.ts';

const KEY = utf8FromText('binnacleFormerMembers');
/** Enough for the last several restores. */
const MAX_MEMBERS = 64;

/** Their IDs in hex, those of the last restore first. */
export function formerMembers(meta: Bucket): string[] {
  const stored = meta.get(KEY);
  return stored === undefined ? [] : Buffer.from(stored).toString().split(',');
}

export function addFormerMembers(meta: Bucket, ids: readonly string[]): void {
  const all = [...new Set([...ids, ...formerMembers(meta)])].slice(0, MAX_MEMBERS);
  if (all.length > 0) meta.put(KEY, utf8FromText(all.join(',')));
}
