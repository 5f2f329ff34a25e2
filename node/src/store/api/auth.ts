// The Auth service: users, roles and permissions.
import {
  GrpcStatus,
  StatusError,
  type CallContext,
  utf8FromText,
} from '../../foundation/base/index.ts';
import {
  AuthService,
  type AuthUserAddRequest,
  type AuthUserChangePasswordRequest,
  type ResponseHeader,
} from '../../foundation/wire/gen/rpc.ts';
import type { InternalRaftRequest } from '../../foundation/wire/gen/raft-internal.ts';
import type { Method } from '../../foundation/wire/index.ts';
import { proposed } from './applied.ts';
import { logIn, type AuthDependencies } from './login.ts';
import type { MemberApi } from './member-api.ts';
import { unary, type Registration } from './registration.ts';

export function authService(member: MemberApi, dependencies: AuthDependencies): Registration[] {
  /** Hashing is expensive, so check for the root role first. The applier checks it again. */
  const hashFor = async (call: CallContext, password: string): Promise<string> => {
    if (member.access.isEnabled) {
      await member.linearizableRead();
      await member.access.requireRoot(call);
    }
    return dependencies.passwords.hash(password, call);
  };
  /** Registers a method whose request is authorized and executed by the applier. */
  const viaRaft = <Req extends object, Res extends { header: ResponseHeader | undefined }>(
    method: Method<Req, Res> & { readonly kind: 'unary' },
    entry: (
      request: Req,
      call: CallContext,
    ) => Partial<InternalRaftRequest> | Promise<Partial<InternalRaftRequest>>,
  ): Registration =>
    unary(method, async (request, call: CallContext) => {
      checkNameLengths(request);
      return proposed<Res>(member, await entry(request, call), call);
    });
  return [
    unary(AuthService.authenticate, (request, call) => logIn(member, dependencies, request, call)),
    viaRaft(AuthService.authEnable, (authEnable) => ({ authEnable })),
    viaRaft(AuthService.authDisable, (authDisable) => ({ authDisable })),
    viaRaft(AuthService.authStatus, (authStatus) => ({ authStatus })),
    viaRaft(AuthService.userAdd, async (request, call) => ({
      authUserAdd: await withHash(request, !request.options?.noPassword, (one) =>
        hashFor(call, one),
      ),
    })),
    viaRaft(AuthService.userChangePassword, async (request, call) => ({
      authUserChangePassword: await withHash(request, request.password !== '', (one) =>
        hashFor(call, one),
      ),
    })),
    viaRaft(AuthService.userGet, (authUserGet) => ({ authUserGet })),
    viaRaft(AuthService.userList, (authUserList) => ({ authUserList })),
    viaRaft(AuthService.userDelete, (authUserDelete) => ({ authUserDelete })),
    viaRaft(AuthService.userGrantRole, (authUserGrantRole) => ({ authUserGrantRole })),
    viaRaft(AuthService.userRevokeRole, (authUserRevokeRole) => ({ authUserRevokeRole })),
    viaRaft(AuthService.roleAdd, (authRoleAdd) => ({ authRoleAdd })),
    viaRaft(AuthService.roleGet, (authRoleGet) => ({ authRoleGet })),
    viaRaft(AuthService.roleList, (authRoleList) => ({ authRoleList })),
    viaRaft(AuthService.roleDelete, (authRoleDelete) => ({ authRoleDelete })),
    viaRaft(AuthService.roleGrantPermission, (authRoleGrantPermission) => ({
      authRoleGrantPermission,
    })),
    viaRaft(AuthService.roleRevokePermission, (authRoleRevokePermission) => ({
      authRoleRevokePermission,
    })),
  ];
}

/**
 * User and role names are bbolt keys, so this is bbolt's key size limit. Applying a longer name
 * would crash every member.
 */
const MAX_NAME_BYTES = 32_768;

function checkNameLengths(request: object): void {
  for (const value of Object.values(request)) {
    if (typeof value !== 'string' || utf8FromText(value).length <= MAX_NAME_BYTES) continue;
    throw new StatusError(
      GrpcStatus.InvalidArgument,
      `names and passwords must not exceed ${MAX_NAME_BYTES} bytes`,
    );
  }
}

/** The plaintext password must never reach the raft log. */
async function withHash<Req extends AuthUserAddRequest | AuthUserChangePasswordRequest>(
  request: Req,
  isNeeded: boolean,
  hash: (password: string) => Promise<string>,
): Promise<Req> {
  const hashedPassword = isNeeded ? await hash(request.password) : request.hashedPassword;
  return { ...request, password: '', hashedPassword };
}
