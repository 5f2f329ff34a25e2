// Applies requests that manage users, roles and authentication (etcd:
// server/etcdserver/apply/{auth,backend}.go).
import { ROOT, type AuthStore, type Identity } from '../auth/index.ts';
import { Permission, PermissionType } from '../../foundation/wire/gen/auth.ts';
import type { InternalRaftRequest } from '../../foundation/wire/gen/raft-internal.ts';
import type {
  AuthRoleGetResponse,
  AuthRoleListResponse,
  AuthStatusResponse,
  AuthUserGetResponse,
  AuthUserListResponse,
  AuthenticateResponse,
  ResponseHeader,
} from '../../foundation/wire/gen/rpc.ts';

export type AuthResponse =
  | AuthStatusResponse
  | AuthenticateResponse
  | AuthUserGetResponse
  | AuthUserListResponse
  | AuthRoleGetResponse
  | AuthRoleListResponse
  /** All other responses contain only a header. */
  | { header: ResponseHeader | undefined };

const EVERYTHING = Permission.create({
  permType: PermissionType.READWRITE,
  rangeEnd: Uint8Array.of(0),
});

/** @throws EtcdError, StatusError from the auth module */
export function applyAuthRequest(
  auth: AuthStore,
  request: InternalRaftRequest,
  caller: Identity,
  header: ResponseHeader,
  indexBefore: () => number,
): AuthResponse {
  if (request.authStatus !== undefined)
    return { header, enabled: auth.isEnabled, authRevision: auth.revision };
  if (request.authenticate !== undefined) {
    const { name, simpleToken } = request.authenticate;
    return { header, token: auth.authenticate(name, simpleToken, indexBefore()) };
  }
  // Users may read their own roles and those roles' permissions.
  if (request.authUserGet !== undefined) {
    const { name } = request.authUserGet;
    if (name !== caller.username) auth.checkRoot(caller);
    return { header, roles: auth.records.users.existing(name).roles };
  }
  if (request.authRoleGet !== undefined) {
    const { role } = request.authRoleGet;
    if (!auth.hasRole(caller.username, role)) auth.checkRoot(caller);
    const { keyPermission } = auth.records.roles.existing(role);
    return { header, perm: role === ROOT ? [EVERYTHING] : keyPermission };
  }
  auth.checkRoot(caller);
  if (request.authUserList !== undefined) return { header, users: auth.usernames() };
  if (request.authRoleList !== undefined) return { header, roles: auth.roleNames() };
  if (request.authEnable !== undefined) auth.enable();
  else if (request.authDisable !== undefined) auth.disable();
  else auth.apply(request);
  return { header };
}
