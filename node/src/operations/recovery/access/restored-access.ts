// Decides who has access to restored data, before any member serves it. A restore rolls back keys,
// but no revocation: the database gets the newest users, passwords and roles that are known.
import { createHash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { encodeBase64, hashSync } from 'bcryptjs';
import { AuthRecords, ROOT, compareAccounts } from '../../../store/auth/index.ts';
import {
  EMPTY_BYTES,
  MANAGED_ROLE,
  managedKey,
  managedNames,
  managedPairs,
  utf8FromText,
} from '../../../foundation/base/index.ts';
import type { Login } from '../../../foundation/client/index.ts';
import { REVOKED, type Ledger } from '../../../store/server-flags/client-state.ts';
import type { Accounts } from '../../../foundation/wire/gen/archive.ts';
import { Permission } from '../../../foundation/wire/gen/auth.ts';
import type { AuthSummary } from '../point-in-time/restored-state.ts';
import { declaredIn, keysOf, summaryOf, type DeclaredAccess } from './declared-access.ts';

interface Logins {
  readonly login: Login | undefined;
  /** The user that the tools' certificate logs in, with mutual TLS. */
  readonly certificateUser: string | undefined;
}

export interface TargetAccess extends Logins {
  /** The accounts that replace those of the point. Undefined if none are newer, or none are wanted. */
  readonly newest?: Accounts | undefined;
  /** Those that the leader last recorded on Kubernetes. They apply only if no others are newer. */
  readonly recorded?: Accounts | undefined;
  /** Those of the running cluster. Undefined if it is lost. */
  readonly running?: Accounts | undefined;
  /** Authentication was enabled after the point. */
  readonly wasAuthEnabled?: boolean;
  /** Authentication is disabled if it was at the point. */
  readonly disablesAuth?: boolean;
  /** The operator has given this password for a cluster that is gone. */
  readonly rootPassword?: string | undefined;
  readonly hasClients: boolean;
  /** From clients.json. Undefined if no deployment tool is known to manage the cluster. */
  readonly ledger: Ledger | undefined;
  /** The same for all members of the restored cluster, so that they store the same hashes. */
  readonly saltSeed: string;
}

interface Target extends TargetAccess {
  readonly current: DeclaredAccess | undefined;
}

/** @throws Error if nobody could log in */
export function restoreAccess(records: AuthRecords, access: TargetAccess): AuthSummary {
  const { recorded, running, rootPassword } = access;
  const isRecordNewer = recorded && compareAccounts(recorded, access.newest ?? records) > 0;
  const newest = isRecordNewer ? recorded : access.newest;
  const target = { ...access, current: running && declaredIn(running) };
  const { isEnabled: wasEnabledAtPoint, revision: revisionAtPoint } = records;
  const opens = access.disablesAuth === true && !wasEnabledAtPoint;
  if (newest !== undefined) records.accounts = { ...newest, isEnabled: newest.isEnabled && !opens };
  const source = isRecordNewer ? 'record' : sourceOf(access);
  if (source === 'running' && records.isEnabled) return { ...summaryOf(records.accounts), source };

  const before = records.accounts;
  const salt = saltOf(access.saltSeed);
  const isManaged = hasDeclaredClients(records, target);
  edit(records, target, salt, isManaged);
  if (rootPassword !== undefined && !opens) {
    const login = { user: ROOT, password: rootPassword };
    enableFor(records, { login, certificateUser: access.certificateUser }, salt);
  }
  const isKeptEnabled = access.wasAuthEnabled === true && !opens && !records.isEnabled;
  if (isKeptEnabled) enableFor(records, target, salt);
  // A later revision invalidates signed tokens.
  if (
    !isDeepStrictEqual(records.accounts, before) ||
    (running?.isEnabled === true && source !== 'running')
  )
    records.revision = Math.max(records.revision, revisionAtPoint, running?.revision ?? 0) + 1;
  return { ...summaryOf(records.accounts), source, isManaged, isKeptEnabled };
}

function sourceOf({ newest, running }: TargetAccess) {
  if (newest === undefined) return 'point';
  return newest === running ? 'running' : 'destination';
}

/** bcrypt's version and default cost, followed by 16 bytes. */
const saltOf = (seed: string): string =>
  `$2b$10$${encodeBase64(createHash('sha256').update(seed).digest(), 16)}`;

function enableFor(records: AuthRecords, logins: Logins, salt: string): void {
  if ((logins.login?.user ?? logins.certificateUser) === undefined)
    throw new Error(
      'nothing was restored: authentication was disabled at that point and enabled later, so the restore would let every client in. Add --user root:PASSWORD to keep it enabled with that password, or --disable-auth',
    );
  admitLogins(records, logins, salt, false);
  records.isEnabled = true;
}

function hasDeclaredClients(
  records: AuthRecords,
  { hasClients, ledger, current }: Target,
): boolean {
  const generations = [...(ledger?.values() ?? [])];
  if (hasClients || generations.some((generation) => generation !== REVOKED)) return true;
  if (ledger !== undefined && records.isEnabled && records.roles.get(MANAGED_ROLE)) return true;
  // After the last client is removed, the operator may disable authentication.
  return current?.isEnabled !== false && generations.length + (current?.managed.length ?? 0) > 0;
}

/** The configuration decides what declared clients may do: they have their current access, or none. */
function edit(records: AuthRecords, target: Target, salt: string, isManaged: boolean): void {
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
}

function replaceClients(
  records: AuthRecords,
  managed: Set<string>,
  { current, ledger }: Target,
): void {
  const former = managedNames(managed, 'user').filter((user) => user !== ROOT);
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
  for (const [user, { roles, password }] of current?.declaredUsers ?? []) {
    setUser(records, user, roles, password);
    managed.add(managedKey('user', user));
  }
}

function admitTools(
  records: AuthRecords,
  managed: Set<string>,
  { login, certificateUser }: Target,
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
