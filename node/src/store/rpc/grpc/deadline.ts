// Chooses the status of a call whose deadline expires. etcd's Go client retries any call, even a
// write, that fails with DEADLINE_EXCEEDED or CANCELLED before its own timer fires
// (client/v3/retry_interceptor.go). It does not retry a write after "request timed out".
import type { MethodEntry } from './environment.ts';

/**
 * Delay between the deadline and a write's status. The client's own timer almost always fires
 * first, so the application sees its usual deadline error and a gRPC retry policy for UNAVAILABLE
 * is not triggered.
 */
export const WRITE_TIMEOUT_DELAY_MS = 100;

/** Read-only unary methods. All others, including future ones, are treated as writes. */
const READ_METHODS: ReadonlySet<string> = new Set([
  '/etcdserverpb.KV/Range',
  '/etcdserverpb.Lease/LeaseTimeToLive',
  '/etcdserverpb.Lease/LeaseLeases',
  '/etcdserverpb.Cluster/MemberList',
  '/etcdserverpb.Maintenance/Status',
  '/etcdserverpb.Maintenance/Hash',
  '/etcdserverpb.Maintenance/HashKV',
  '/etcdserverpb.Auth/AuthStatus',
  '/etcdserverpb.Auth/UserGet',
  '/etcdserverpb.Auth/UserList',
  '/etcdserverpb.Auth/RoleGet',
  '/etcdserverpb.Auth/RoleList',
  '/v3electionpb.Election/Leader',
  '/grpc.health.v1.Health/Check',
  '/grpc.health.v1.Health/List',
  '/binnacle.Usage/Report',
  '/binnacle.Archive/Origin',
  '/binnacle.Archive/ReadLog',
  '/binnacle.Archive/Status',
  '/binnacle.Migration/Status',
]);

/** No streaming method proposes a client's write. */
export function mayWrite({ kind, path }: MethodEntry): boolean {
  return kind === 'unary' && !READ_METHODS.has(path);
}
