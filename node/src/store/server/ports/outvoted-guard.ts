// Decides which calls a member still serves while a majority contradicts its data. Operators keep
// what they need to inspect and repair the cluster.
import { GrpcStatus, StatusError, type CallContext } from '../../../foundation/base/index.ts';
import { KVService, type RangeRequest } from '../../../foundation/wire/gen/rpc.ts';
import { UNCONFIRMED_HEADER } from '../../../foundation/wire/member-states.ts';
import type { Outvoted } from '../progress/progress.ts';

/** A snapshot is rejected by the check that precedes every copy. */
const FOR_OPERATORS = /^\/(etcdserverpb\.(Cluster|Maintenance)\/|binnacle\.)/;
const LOGIN = /^\/etcdserverpb\.Auth\/(Authenticate|AuthStatus)$/;
const READS = /^\/etcdserverpb\.KV\/Range(Stream)?$/;

/** Whether the operator has asked for this member's data, although it may be wrong. */
const readsUnconfirmed = (call: CallContext): boolean =>
  READS.test(call.path) && call.header(UNCONFIRMED_HEADER) !== undefined;

/** Backups and restores count all keys of each member. /metrics shows that number too. */
function countsAllKeys({ path }: CallContext, request: unknown): boolean {
  if (path !== KVService.range.path) return false;
  const { key, rangeEnd, countOnly, serializable } = request as RangeRequest; // by its path
  const isOpen = (bound: Uint8Array): boolean => bound.length === 1 && bound[0] === 0;
  return countOnly && serializable && isOpen(key) && isOpen(rangeEnd);
}

/** @throws StatusError unless an outvoted member serves the call */
export function checkOutvoted(
  call: CallContext,
  request: unknown,
  outvoted: Outvoted,
  name: string,
): void {
  if (FOR_OPERATORS.test(call.path) || readsUnconfirmed(call) || countsAllKeys(call, request))
    return;
  // Its token would be valid on every member.
  if (LOGIN.test(call.path) && outvoted !== 'passwords') return;
  throw new StatusError(
    GrpcStatus.Unavailable,
    `member ${name} does not serve clients, because a majority has different data. Use another member, and follow the runbook for BinnacleDataNoMajority`,
  );
}
