// Reads who has access to the running cluster, before a restore replaces its users.
import { isDeepStrictEqual } from 'node:util';
import { ROOT } from '../../auth/index.ts';
import { openClient, type ClusterAccess } from '../../cluster-access/access.ts';
import { MANAGED_ROLE, managedNames } from '../../base/index.ts';
import { PermissionType, type Permission } from '../../wire/gen/auth.ts';
import type { AuthSummary } from '../point-in-time/restored-state.ts';

const TYPES = {
  read: PermissionType.READ,
  write: PermissionType.WRITE,
  readwrite: PermissionType.READWRITE,
};
const READ_TIMEOUT_MS = 3_000;
/** The cluster had a quorum when the restore was planned. */
const RECHECK_TIMEOUT_MS = 30_000;

export interface CurrentAccess extends AuthSummary {
  /** The entries of the managed role. */
  readonly managed: readonly string[];
  /** The roles of each declared client's user. */
  readonly declaredUsers: ReadonlyMap<string, string[]>;
  readonly declaredRoles: ReadonlyMap<string, Permission[]>;
}

export const keysOf = (permissions: readonly Permission[]): string[] =>
  permissions.map(({ key }) => Buffer.from(key).toString());

/** Undefined without a quorum, which a restore does not need. */
export const currentAccessOf = (access: ClusterAccess): Promise<CurrentAccess | undefined> =>
  read(access, { timeoutMs: READ_TIMEOUT_MS }).catch(() => undefined);

/** @throws Error if a declared client has lost any of the access that it had `before` */
export async function requireNoRevocation(
  access: ClusterAccess,
  before: CurrentAccess | undefined,
): Promise<void> {
  if (before === undefined || before.declaredUsers.size === 0) return;
  const now = await read(access, { timeoutMs: RECHECK_TIMEOUT_MS });
  const isKept = (was: ReadonlyMap<string, unknown[]>, is: ReadonlyMap<string, unknown[]>) =>
    [...was].every(
      ([name, items]) =>
        is.has(name) &&
        items.every((item) => is.get(name)?.some((one) => isDeepStrictEqual(one, item))),
    );
  if (
    !isKept(before.declaredUsers, now.declaredUsers) ||
    !isKept(before.declaredRoles, now.declaredRoles)
  )
    throw new Error(
      "a declared client's access was revoked after the restore was planned. Run the restore again",
    );
}

async function read(access: ClusterAccess, options: { timeoutMs: number }): Promise<CurrentAccess> {
  using client = openClient(access);
  const { auth } = client;
  const permissionsOf = async (role: string): Promise<Permission[]> =>
    (await auth.permissionsOf(role, options)).map((one) => ({
      permType: TYPES[one.access],
      key: one.key,
      rangeEnd: one.rangeEnd,
    }));
  const { enabled: isEnabled, authRevision: revision } = await auth.status(options);
  const users = await auth.users(options);
  const roles = await auth.roles(options);
  const managed = roles.includes(MANAGED_ROLE) ? keysOf(await permissionsOf(MANAGED_ROLE)) : [];
  const declaredRoles = new Map<string, Permission[]>();
  for (const role of managedNames(managed, 'role'))
    if (roles.includes(role)) declaredRoles.set(role, await permissionsOf(role));
  const declaredUsers = new Map<string, string[]>();
  for (const user of managedNames(managed, 'user'))
    if (user !== ROOT && users.includes(user))
      declaredUsers.set(
        user,
        (await auth.rolesOf(user, options)).filter((role) => declaredRoles.has(role)),
      );
  return { isEnabled, revision, users, roles, managed, declaredUsers, declaredRoles };
}
