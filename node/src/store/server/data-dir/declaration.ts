// An operator *declares* a cluster by forcing it or by restoring a snapshot. It can keep the ID of
// the cluster that the data came from, whose members may still be running. The database therefore
// records each declaration, and every member that joins later receives that record.
import {
  hexFromBytes,
  textFromUtf8,
  utf8FromText,
  type Random,
} from '../../../foundation/base/index.ts';
import type { Membership } from '../../apply/index.ts';
import { newestRevisionIn, type Backend, type Bucket } from '../../storage/index.ts';

const KEY = utf8FromText('binnacleDeclarations');
/** Members send the list in a header. */
const MAX_DECLARATIONS = 16;

/** Their IDs, the last one first. */
export function declarationsIn(meta: Bucket): string[] {
  const stored = meta.get(KEY);
  return stored === undefined ? [] : textFromUtf8(stored)!.split(',');
}

export function declareCluster(backend: Backend, membership: Membership, random: Random): void {
  const meta = backend.bucket('meta');
  // Members that are restored separately must agree on the ID.
  const isAlone = membership.list().length === 1;
  const id = isAlone ? hexFromBytes(random.bytes(8)) : `revision-${newestRevisionIn(backend)}`;
  const ids = [...new Set([id, ...declarationsIn(meta)])].slice(0, MAX_DECLARATIONS);
  meta.put(KEY, utf8FromText(ids.join(',')));
}

/**
 * Whether a caller that is not in the member list belongs to the cluster as it was before the last
 * declaration. Otherwise it has joined since, and this member's list is outdated.
 * @param theirs undefined if the caller does not report its declarations, as etcd does not
 */
export function predatesDeclaration(
  [last]: readonly string[],
  theirs: readonly string[] | undefined,
  isOnlyVoter: boolean,
): boolean {
  if (last === undefined) return false;
  // With other voters, such a caller may be a new leader that this member must hear from.
  return theirs === undefined ? isOnlyVoter : !theirs.includes(last);
}
