// Authentication and authorization: users, roles, permissions.
import type { Method } from '../wire/codec.ts';
import { Permission, PermissionType, UserAddOptions } from '../wire/gen/auth.ts';
import { AuthService } from '../wire/gen/rpc.ts';
import { check, checkOptions } from './arguments.ts';
import { keyRange, type Bytes, type KeySelector } from './keys.ts';
import type { CallOptions } from './options.ts';
import { headerOf, type Header } from './results.ts';
import type { RetryPolicy } from './retry.ts';
import type { Transport } from './transport.ts';

export type Access = 'read' | 'write' | 'readwrite';

export interface RolePermission {
  readonly access: Access;
  readonly key: Uint8Array;
  /** An empty value selects only the key; [0] selects all keys from it. */
  readonly rangeEnd: Uint8Array;
}

const TYPES = {
  read: PermissionType.READ,
  write: PermissionType.WRITE,
  readwrite: PermissionType.READWRITE,
} as const;

/** The Auth service. A change is not retried automatically if it may already have been applied. */
export class AuthClient {
  readonly #transport: Transport;

  /** @internal */
  constructor(transport: Transport) {
    this.#transport = transport;
  }

  /**
   * Enables authentication.
   * @throws EtcdError RootUserNotExist, RootRoleNotExist
   */
  enable(options?: CallOptions): Promise<Header> {
    return this.#change(AuthService.authEnable, {}, options);
  }

  disable(options?: CallOptions): Promise<Header> {
    return this.#change(AuthService.authDisable, {}, options);
  }

  /** Returns whether authentication is enabled, and the auth revision. */
  async status(options?: CallOptions): Promise<{ enabled: boolean; authRevision: number }> {
    const { authStatus } = AuthService;
    const { enabled, authRevision } = await this.#call(authStatus, {}, options, 'repeatable');
    return { enabled, authRevision };
  }

  /**
   * A user without a password can authenticate only with a certificate.
   * @throws EtcdError UserAlreadyExist, UserEmpty
   */
  addUser(name: string, password?: string, options?: CallOptions): Promise<Header> {
    const request = {
      name,
      password: password ?? '',
      options: UserAddOptions.create({ noPassword: password === undefined }),
    };
    return this.#change(AuthService.userAdd, request, options);
  }

  /** @throws EtcdError UserNotFound */
  deleteUser(name: string, options?: CallOptions): Promise<Header> {
    return this.#change(AuthService.userDelete, { name }, options);
  }

  /** @throws EtcdError UserNotFound */
  changePassword(name: string, password: string, options?: CallOptions): Promise<Header> {
    return this.#change(AuthService.userChangePassword, { name, password }, options);
  }

  /** @throws EtcdError UserNotFound, RoleNotFound */
  grantRole(user: string, role: string, options?: CallOptions): Promise<Header> {
    return this.#change(AuthService.userGrantRole, { user, role }, options);
  }

  /** @throws EtcdError UserNotFound, RoleNotGranted */
  async revokeRole(user: string, role: string, options?: CallOptions): Promise<Header> {
    check({ user });
    return this.#change(AuthService.userRevokeRole, { name: user, role }, options);
  }

  /**
   * Returns a user's roles.
   * @throws EtcdError UserNotFound
   */
  async rolesOf(name: string, options?: CallOptions): Promise<string[]> {
    return (await this.#call(AuthService.userGet, { name }, options, 'repeatable')).roles;
  }

  async users(options?: CallOptions): Promise<string[]> {
    return (await this.#call(AuthService.userList, {}, options, 'repeatable')).users;
  }

  async roles(options?: CallOptions): Promise<string[]> {
    return (await this.#call(AuthService.roleList, {}, options, 'repeatable')).roles;
  }

  /** @throws EtcdError RoleAlreadyExist, RoleEmpty */
  addRole(name: string, options?: CallOptions): Promise<Header> {
    return this.#change(AuthService.roleAdd, { name }, options);
  }

  /** @throws EtcdError RoleNotFound */
  deleteRole(role: string, options?: CallOptions): Promise<Header> {
    return this.#change(AuthService.roleDelete, { role }, options);
  }

  /**
   * Returns a role's permissions.
   * @throws EtcdError RoleNotFound
   */
  async permissionsOf(role: string, options?: CallOptions): Promise<RolePermission[]> {
    const { perm } = await this.#call(AuthService.roleGet, { role }, options, 'repeatable');
    return perm.map(({ permType, key, rangeEnd }) => ({
      access: accessOf(permType),
      key,
      rangeEnd,
    }));
  }

  /**
   * Grants a role access to a key or a range.
   * @throws EtcdError RoleNotFound
   */
  grantPermission(
    role: string,
    access: Access,
    key: Bytes,
    options: KeySelector & CallOptions = {},
  ): Promise<Header> {
    check({ role, access });
    checkOptions(options);
    const perm = Permission.create({ permType: TYPES[access], ...keyRange(key, options) });
    return this.#change(AuthService.roleGrantPermission, { name: role, perm }, options);
  }

  /**
   * Revokes the permission that was granted for exactly this range.
   * @throws EtcdError PermissionNotGranted
   */
  revokePermission(
    role: string,
    key: Bytes,
    options: KeySelector & CallOptions = {},
  ): Promise<Header> {
    checkOptions(options);
    const request = { role, ...keyRange(key, options) };
    return this.#change(AuthService.roleRevokePermission, request, options);
  }

  async #change<Req, Res extends { header: Parameters<typeof headerOf>[0] }>(
    method: Method<Req, Res>,
    request: Partial<Req>,
    options?: CallOptions,
  ): Promise<Header> {
    return headerOf((await this.#call(method, request, options)).header);
  }

  #call<Req, Res>(
    method: Method<Req, Res>,
    request: Partial<Req>,
    options: CallOptions = {},
    retry: RetryPolicy = 'once',
  ): Promise<Res> {
    return this.#transport.unary(method, method.request.create(request), { ...options, retry });
  }
}

function accessOf(type: number): Access {
  if (type === PermissionType.READ) return 'read';
  return type === PermissionType.WRITE ? 'write' : 'readwrite';
}
