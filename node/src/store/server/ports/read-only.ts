// A temporary member that shows a backup must keep showing that state.
import { isReadOnly } from '../../apply/index.ts';
import type { Interceptor } from '../../api/index.ts';
import { GrpcStatus, StatusError } from '../../../foundation/base/index.ts';
import {
  AlarmAction,
  type AlarmRequest,
  type TxnRequest,
} from '../../../foundation/wire/gen/rpc.ts';

/** By the last part of their path. A method that is not listed is rejected. */
const READS = new Set([
  ...['Range', 'RangeStream', 'Watch', 'LeaseTimeToLive', 'LeaseLeases', 'Leader', 'Observe'],
  ...['MemberList', 'Status', 'Hash', 'HashKV', 'Snapshot', 'Origin', 'Check', 'List'],
  ...['AuthStatus', 'Authenticate', 'UserGet', 'UserList', 'RoleGet', 'RoleList'],
]);

export const rejectChanges: Interceptor = ({ path }, request) => {
  if (isRead(path, request)) return undefined;
  throw new StatusError(
    GrpcStatus.FailedPrecondition,
    'request rejected: this is a read-only copy of a backup. To change its data, restore it with `binnacle restore`',
  );
};

function isRead(path: string, request: unknown): boolean {
  const method = path.slice(path.lastIndexOf('/') + 1);
  // The path determines the type of the request.
  if (method === 'Txn') return isReadOnly(request as TxnRequest);
  if (method === 'Alarm') return (request as AlarmRequest).action === AlarmAction.GET;
  return READS.has(method) || path === '/binnacle.Usage/Report';
}
