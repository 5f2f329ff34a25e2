// Caches what users may do, within a bound in bytes. Permissions are kept by role, so that users who
// share a role share their memory.
import { BoundedCache, maxBytesOfText } from '../../foundation/base/index.ts';
import type { Permission } from '../../foundation/wire/gen/auth.ts';
import { ROOT } from './identity.ts';
import { PermittedKeys, isPermissionRange, type AccessKind } from './permissions.ts';
import type { AuthRecords } from './records.ts';

const MAX_USER_BYTES = 8 * 1024 ** 2;
export const MAX_PERMISSION_BYTES = 24 * 1024 ** 2;
/** The heap cost of a map entry or a name, and of one permission, each without its text. */
const NAME_BYTES = 80;
const PERMISSION_BYTES = 400;

type Access = Readonly<Record<AccessKind, PermittedKeys>>;

export interface UserRoles {
  readonly isRoot: boolean;
  readonly roles: readonly string[];
}

export class AccessCache {
  private readonly records: AuthRecords;
  private readonly users = new BoundedCache<UserRoles>(MAX_USER_BYTES, ({ roles }) =>
    roles.reduce((bytes, role) => bytes + NAME_BYTES + maxBytesOfText(role), 0),
  );
  private readonly byRole = new Map<string, Access>();
  /** For ranges that no single role decides. The key is the JSON of a user's roles. */
  private readonly byRoles = new Map<string, Access>();
  /** The user whose check loaded permissions last. */
  private loader: UserRoles | undefined;
  permissionBytes = 0;

  /** The cache must be replaced after each change of the records. */
  constructor(records: AuthRecords) {
    this.records = records;
  }

  /** Undefined for an unknown user. */
  user(name: string): UserRoles | undefined {
    const known = this.users.get(name);
    if (known !== undefined || name === '') return known;
    const roles = this.records.users.get(name)?.roles;
    if (roles === undefined) return undefined;
    const user = { isRoot: roles.includes(ROOT), roles };
    this.users.set(name, user);
    return user;
  }

  permits(user: UserRoles, kind: AccessKind, key: Uint8Array, rangeEnd: Uint8Array): boolean {
    if (user.isRoot) return true;
    const { roles } = user;
    // For an inverted range, one role's grants can hide those of another.
    if (roles.length === 1 || isPermissionRange(key, rangeEnd)) {
      for (const role of roles) {
        const access = this.byRole.get(role) ?? this.load(user, this.byRole, role, [role]);
        if (access[kind].include(key, rangeEnd)) return true;
      }
      if (roles.length === 1 || rangeEnd.length === 0) return false;
    }
    const name = JSON.stringify(roles);
    const access = this.byRoles.get(name) ?? this.load(user, this.byRoles, name, roles);
    return access[kind].include(key, rangeEnd);
  }

  private load(
    user: UserRoles,
    into: Map<string, Access>,
    name: string,
    roles: readonly string[],
  ): Access {
    // One user's permissions stay together, or each of their requests would load them again.
    if (this.permissionBytes > MAX_PERMISSION_BYTES && user !== this.loader) {
      this.byRole.clear();
      this.byRoles.clear();
      this.permissionBytes = 0;
    }
    this.loader = user;
    const granted = roles.flatMap((role) => this.records.roles.get(role)?.keyPermission ?? []);
    const access = {
      read: new PermittedKeys(granted, 'read'),
      write: new PermittedKeys(granted, 'write'),
    };
    into.set(name, access);
    this.permissionBytes += NAME_BYTES + PERMISSION_BYTES + maxBytesOfText(name);
    for (const permission of granted) this.permissionBytes += bytesOf(permission);
    return access;
  }
}

/** Both ends are kept once for reading and once for writing. */
const bytesOf = ({ key, rangeEnd }: Permission): number =>
  PERMISSION_BYTES + 2 * (key.length + Math.max(key.length, rangeEnd.length));
