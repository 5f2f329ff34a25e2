// Computes the records that a request to change a user or role replaces. Nothing is written here,
// so a rejected request leaves no trace.
import { EMPTY_BYTES, EtcdError, GrpcStatus, StatusError } from '../../foundation/base/index.ts';
import {
  bytesFromBase64,
  compareBytes,
  equalBytes,
  present,
  utf8FromText,
} from '../../foundation/base/index.ts';
import type { Role, User } from '../../foundation/wire/gen/auth.ts';
import type { InternalRaftRequest } from '../../foundation/wire/gen/raft-internal.ts';
import { ROOT } from './identity.ts';
import { isPermissionRange } from './permissions.ts';
import type { AuthRecords } from './records.ts';

export type AccountRequest = Partial<InternalRaftRequest>;

/** The new record of a user or role. Without one, it is deleted. */
export type Edit =
  | { readonly user: string; readonly record?: User; readonly endsSessions?: true }
  | { readonly role: string; readonly record?: Role };

/** The error for a password login by a certificate-only user. etcd has no gRPC code for it. */
export const noPasswordError = (): StatusError =>
  new StatusError(
    GrpcStatus.Unknown,
    'auth: authentication failed, password was given for no password user',
  );

/**
 * Empty if the request changes nothing.
 * @throws EtcdError, StatusError
 */
export function editsFor(records: AuthRecords, request: AccountRequest): Edit[] {
  const { authUserDelete, authRoleDelete, authUserRevokeRole: revoke } = request;
  const locksOutRoot =
    (authUserDelete?.name ?? authRoleDelete?.role) === ROOT ||
    (revoke?.name === ROOT && revoke.role === ROOT);
  if (locksOutRoot && records.isEnabled) throw new EtcdError('InvalidAuthMgmt');
  const edits =
    credentialEdits(records, request) ??
    roleEdits(records, request) ??
    permissionEdits(records, request);
  return present(edits, 'a committed request has a known kind');
}

function credentialEdits({ users }: AuthRecords, request: AccountRequest): Edit[] | undefined {
  const { authUserAdd: add, authUserChangePassword: change, authUserDelete: remove } = request;
  const user = (add ?? change ?? remove)?.name;
  if (user === undefined) return undefined;
  const record = add ? users.blank(user) : users.existing(user);
  const hashed = (add ?? change)?.hashedPassword;
  if (hashed === undefined) return [{ user, endsSessions: true }];
  if (add) record.options = add.options ?? { noPassword: false };
  // An entry from before etcd 3.5 has no hash, and yields a user that no password matches.
  const password = record.options?.noPassword ? EMPTY_BYTES : bytesFromBase64(hashed);
  if (password === undefined) throw noPasswordError();
  return [{ user, record: { ...record, password }, ...(change && { endsSessions: true }) }];
}

/** Which roles exist, and who has them. */
function roleEdits({ users, roles }: AuthRecords, request: AccountRequest): Edit[] | undefined {
  const assign = (user: string, role: string, isHeld: boolean): Edit[] => {
    const record = users.existing(user);
    // The root role needs no record.
    if (isHeld && role !== ROOT) roles.existing(role);
    if (record.roles.includes(role) === isHeld) return [];
    record.roles = isHeld
      ? [...record.roles, role].sort((a, b) => compareBytes(utf8FromText(a), utf8FromText(b)))
      : record.roles.filter((one) => one !== role);
    return [{ user, record }];
  };
  const { authRoleAdd: add, authRoleDelete: remove } = request;
  if (add) return [{ role: add.name, record: roles.blank(add.name) }];
  if (remove) {
    const { role } = remove;
    roles.existing(role);
    const holders = users.names().filter((user) => users.get(user)?.roles.includes(role));
    return [{ role }, ...holders.flatMap((user) => assign(user, role, false))];
  }
  const { authUserGrantRole: grant, authUserRevokeRole: revoke } = request;
  if (grant) return assign(grant.user, grant.role, true);
  const edits = revoke && assign(revoke.name, revoke.role, false);
  if (edits?.length === 0) throw new EtcdError('RoleNotGranted');
  return edits;
}

function permissionEdits({ roles }: AuthRecords, request: AccountRequest): Edit[] | undefined {
  const { authRoleGrantPermission: grant, authRoleRevokePermission: revoke } = request;
  const role = grant?.name ?? revoke?.role;
  if (role === undefined) return undefined;
  const range = grant?.perm ?? revoke;
  if (range === undefined) throw new EtcdError('PermissionNotGiven');
  if (grant && !isPermissionRange(range.key, range.rangeEnd))
    throw new EtcdError('InvalidAuthMgmt');
  const { name, keyPermission: all } = roles.existing(role);
  const [lower = [], sameKey = [], higher = []] = [-1, 0, 1].map((side) =>
    all.filter(({ key }) => Math.sign(compareBytes(key, range.key)) === side),
  );
  const matches = sameKey.map(({ rangeEnd }) => equalBytes(rangeEnd, range.rangeEnd));
  if (revoke && !matches.includes(true)) throw new EtcdError('PermissionNotGranted');
  // As in etcd, a grant can replace only the first of the permissions that start at its key.
  const edited = grant?.perm
    ? sameKey.toSpliced(matches[0] ? 0 : sameKey.length, 1, grant.perm)
    : sameKey.filter((_, at) => !matches[at]);
  return [{ role, record: { name, keyPermission: [...lower, ...edited, ...higher] } }];
}
