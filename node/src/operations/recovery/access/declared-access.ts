// Finds the declared clients among a cluster's accounts.
import { ROOT } from '../../../store/auth/index.ts';
import { MANAGED_ROLE, managedNames } from '../../../foundation/base/index.ts';
import type { Accounts } from '../../../foundation/wire/gen/archive.ts';
import type { Permission, User } from '../../../foundation/wire/gen/auth.ts';
import type { AuthSummary } from '../point-in-time/restored-state.ts';

export interface DeclaredAccess extends AuthSummary {
  /** The entries of the managed role. */
  readonly managed: readonly string[];
  /** With their declared roles only. */
  readonly declaredUsers: ReadonlyMap<string, Pick<User, 'roles' | 'password'>>;
  readonly declaredRoles: ReadonlyMap<string, Permission[]>;
}

const nameOf = ({ name }: { readonly name: Uint8Array }): string => Buffer.from(name).toString();

export const keysOf = (permissions: readonly Permission[]): string[] =>
  permissions.map(({ key }) => Buffer.from(key).toString());

export function summaryOf({ isEnabled, revision, users, roles }: Accounts): AuthSummary {
  return { isEnabled, revision, users: users.map(nameOf), roles: roles.map(nameOf) };
}

export function declaredIn(accounts: Accounts): DeclaredAccess {
  const permissions = new Map(accounts.roles.map((role) => [nameOf(role), role.keyPermission]));
  const managed = keysOf(permissions.get(MANAGED_ROLE) ?? []);
  const roleNames = new Set(managedNames(managed, 'role'));
  const declaredRoles = new Map([...permissions].filter(([name]) => roleNames.has(name)));
  const userNames = new Set(managedNames(managed, 'user').filter((name) => name !== ROOT));
  const declaredUsers = new Map(
    accounts.users
      .filter((user) => userNames.has(nameOf(user)))
      .map((user) => {
        const roles = user.roles.filter((role) => declaredRoles.has(role));
        return [nameOf(user), { roles, password: user.password }];
      }),
  );
  return { ...summaryOf(accounts), managed, declaredUsers, declaredRoles };
}
