// The response header that the applier creates. The responding member fills in the cluster ID,
// member ID and term.
import type { ResponseHeader } from '../../foundation/wire/gen/rpc.ts';

/**
 * Uses a literal because this runs for every write on every member, and `create` is ten times
 * slower.
 */
export function headerAt(revision: number): ResponseHeader {
  return { clusterId: 0n, memberId: 0n, revision, raftTerm: 0 };
}
