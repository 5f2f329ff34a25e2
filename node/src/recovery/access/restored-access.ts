// The configuration decides what declared clients may do, so a restore does not roll that back. The
// restored database is changed before any member serves it: authentication is enabled, declared
// clients have their current access or none, and the cluster's own tools can log in.
import { genSaltSync, hashSync } from 'bcryptjs';
import { AuthRecords, ROOT } from '../../auth/index.ts';
import {
  EMPTY_BYTES,
  MANAGED_ROLE,
  SILENT_LOGGER,
  managedKey,
  managedNames,
  managedPairs,
  utf8FromText,
} from '../../base/index.ts';
import type { Login } from '../../client/index.ts';
import { REVOKED, type Ledger } from '../../kubernetes/index.ts';
import { realWorld } from '../../platform/index.ts';
import { Backend } from '../../storage/index.ts';
import { Permission } from '../../wire/gen/auth.ts';
import type { AuthSummary } from '../point-in-time/restored-state.ts';
import { keysOf, type CurrentAccess } from './current-access.ts';

interface Logins {
  readonly login: Login | undefined;
  /** The user that the tools' certificate logs in, with mutual TLS. */
  readonly certificateUser: string | undefined;
}

export interface TargetAccess extends Logins {
  /** Authentication stays enabled, even if it was disabled at the restored point. */
  readonly keepsAuth: boolean;
  /** Undefined if the cluster is lost or has no quorum. */
  readonly current?: CurrentAccess | undefined;
  readonly hasClients: boolean;
  /** From clients.json. Undefined if no deployment tool is known to manage the cluster. */
  readonly ledger: Ledger | undefined;
  /** Another cluster's generated passwords must not work in this one. */
  readonly isOwnBackup: boolean;
}

/**
 * Returns a function that makes the same changes to each database. It throws if nobody could log
 * in.
 */
export function accessEditor(target: TargetAccess): (database: string) => Promise<AuthSummary> {
  const salt = genSaltSync();
  return async (database) => {
    const backend = await Backend.open(realWorld(), database, { logger: SILENT_LOGGER });
    try {
      const records = new AuthRecords(backend);
      const isManaged = hasDeclaredClients(records, target);
      edit(records, target, salt, isManaged);
      const isKeptEnabled = target.keepsAuth && !records.isEnabled;
      if (isKeptEnabled) keepEnabled(records, target, salt);
      const { isEnabled, revision } = records;
      const [users, roles] = [records.users.names(), records.roles.names()];
      return { isEnabled, revision, users, roles, isManaged, isKeptEnabled };
    } finally {
      await backend.close();
    }
  };
}

/** The current passwords cannot be read, so only the login of the restore itself is carried over. */
function keepEnabled(records: AuthRecords, target: TargetAccess, salt: string): void {
  if ((target.login?.user ?? target.certificateUser) === undefined)
    throw new Error(
      'nothing was restored: authentication was disabled at that point and enabled later, so the restore would let every client in. Add --user root:PASSWORD to keep it enabled with that password, or --disable-auth',
    );
  admitLogins(records, target, salt, false);
  records.isEnabled = true;
  // Invalidates signed tokens.
  records.revision = Math.max(records.revision, target.current?.revision ?? 0) + 1;
}

function hasDeclaredClients(
  records: AuthRecords,
  { hasClients, ledger, current }: TargetAccess,
): boolean {
  const generations = [...(ledger?.values() ?? [])];
  if (hasClients || generations.some((generation) => generation !== REVOKED)) return true;
  if (ledger !== undefined && records.isEnabled && records.roles.get(MANAGED_ROLE)) return true;
  // After the last client is removed, the operator may disable authentication.
  return current?.isEnabled !== false && generations.length + (current?.managed.length ?? 0) > 0;
}

function edit(records: AuthRecords, target: TargetAccess, salt: string, isManaged: boolean): void {
  const managed = new Set(keysOf(records.roles.get(MANAGED_ROLE)?.keyPermission ?? []));
  // Otherwise, members would take the restored data for a volume snapshot, and suspend access.
  const serials = managedNames(target.current?.managed ?? [], 'serial');
  for (const serial of serials) managed.add(managedKey('serial', serial));
  if (isManaged) {
    replaceClients(records, managed, target);
    admitTools(records, managed, target, salt);
    records.isEnabled = true;
  } else if (serials.length === 0) return;
  const entries = [...managed].map((key) => Buffer.from(key)).sort((a, b) => a.compare(b));
  setRole(
    records,
    MANAGED_ROLE,
    entries.map((key) => Permission.create({ key })),
  );
  // Invalidates signed tokens.
  records.revision = Math.max(records.revision, target.current?.revision ?? 0) + 1;
}

function replaceClients(
  records: AuthRecords,
  managed: Set<string>,
  { current, ledger, isOwnBackup }: TargetAccess,
): void {
  const former = managedNames(managed, 'user').filter((user) => user !== ROOT);
  const hashes = new Map(former.map((user) => [user, records.users.get(user)?.password]));
  const credentials = managedPairs(current?.managed ?? [], 'credential');
  for (const entry of credentials) managed.add(managedKey('credential', entry.join('/')));
  // A client's certificate would also log in a user of the same name that was once created by hand.
  const issued = [...credentials.map(([, user]) => user), ...(ledger?.keys() ?? [])];
  for (const user of [...former, ...issued.filter((one) => !current?.users.includes(one))])
    records.users.set(user, undefined);
  for (const [role, permissions] of current?.declaredRoles ?? []) {
    setRole(records, role, permissions);
    managed.add(managedKey('role', role));
  }
  for (const [user, roles] of current?.declaredUsers ?? []) {
    setUser(records, user, roles, isOwnBackup ? hashes.get(user) : undefined);
    managed.add(managedKey('user', user));
  }
}

function admitTools(
  records: AuthRecords,
  managed: Set<string>,
  { login, certificateUser }: TargetAccess,
  salt: string,
): void {
  const { user } = login ?? {};
  if ((user ?? certificateUser) === undefined)
    throw new Error(
      'nothing was restored: declared clients require authentication, and nobody could log in afterwards. Declare a client, which generates a login, or restore with --user root:PASSWORD to set that password',
    );
  if (records.users.get(ROOT) === undefined) managed.add(managedKey('user', ROOT));
  // The backup's generated password may be lost, or known to another cluster.
  const isReset = user !== ROOT && managed.has(managedKey('user', ROOT));
  if (isReset) managed.add(managedKey('password', ROOT));
  else managed.delete(managedKey('password', ROOT));
  admitLogins(records, { login, certificateUser }, salt, isReset);
}

/** @param isReset removes the password of root */
function admitLogins(
  records: AuthRecords,
  { login, certificateUser }: Logins,
  salt: string,
  isReset: boolean,
): void {
  const { user, password = '' } = login ?? {};
  for (const name of new Set([ROOT, certificateUser ?? ROOT, user ?? ROOT])) {
    const before = records.users.get(name);
    const kept = name === ROOT && isReset ? undefined : before?.password;
    const roles = [...new Set([...(before?.roles ?? []), ROOT])].sort();
    setUser(records, name, roles, name === user ? utf8FromText(hashSync(password, salt)) : kept);
  }
}

function setRole({ roles }: AuthRecords, name: string, keyPermission: Permission[]): void {
  roles.set(name, { name: utf8FromText(name), keyPermission });
}

/** No password matches an empty hash. */
function setUser(
  { users }: AuthRecords,
  name: string,
  roles: string[],
  password: Uint8Array = EMPTY_BYTES,
): void {
  users.set(name, { name: utf8FromText(name), roles, password, options: { noPassword: false } });
}
