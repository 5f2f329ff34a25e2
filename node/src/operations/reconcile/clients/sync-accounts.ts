// Makes the store's users, roles and limits match the accounts. Access is revoked before any is
// granted, and every write is safe to interrupt.
import { bytesFromLatin1, printable } from '../../../foundation/base/index.ts';
import type { Ledger } from '../../../store/server-flags/client-state.ts';
import type { Account } from './accounts.ts';
import type { Ownership } from './ownership.ts';
import { nextRoleChange, type Grant, type RoleChange } from './permissions.ts';
import {
  LIMITS_PREFIX,
  ROOT,
  changeRole,
  grantsOf,
  validLimits,
  type AdminClient,
} from './store.ts';

/** Bounds the changes to a role. No role needs this many for each old and new permission. */
const MAX_CHANGES_PER_GRANT = 8;

export interface SyncOptions {
  readonly client: AdminClient;
  readonly owned: Ownership;
  readonly accounts: readonly Account[];
  readonly ledger: Ledger;
  /** Whether any client is declared, including those that have no account. */
  readonly hasClients: boolean;
  /** The store was rolled back, so it may not know the users that were revoked. */
  readonly isOutdated?: boolean;
  /** The user that the cluster's own jobs and tools authenticate as. */
  readonly admin: string;
  /** The password with which the root user is created, if that user does not exist. */
  readonly rootPassword: string;
  /**
   * Called before authentication is enabled.
   * @throws Error if the cluster's tools would be locked out
   * @param isOwnRoot false if the root user was created by hand
   */
  readonly checkAdmin?: (isOwnRoot: boolean) => void;
  /** Whether an account's password works. */
  readonly canLogIn?: ((account: Account) => Promise<boolean>) | undefined;
  /** Users that keep their access although no account has them. */
  readonly kept?: readonly string[];
  /** Called for a password that does not work. It returns false to prevent the reset. */
  readonly mayResetPassword?: (account: Account) => boolean;
  /** Called before each change. It can throw to stop the run. */
  readonly beforeChange?: () => Promise<void>;
  /** Called once only these accounts have access, before their passwords are tried. */
  readonly onApplied?: (accounts: readonly Account[]) => Promise<void>;
  readonly onChange: (change: string) => void;
}

/**
 * @returns why clients could not be set up, by name. The others have been, and authentication is
 * enabled.
 */
export async function syncAccounts(options: SyncOptions): Promise<Map<string, string>> {
  const { auth } = options.client;
  const users = new Set(await auth.users());
  const roles = new Set(await auth.roles());
  return new AccountSync(options, users, roles).run();
}

class AccountSync {
  private readonly options: SyncOptions;
  private readonly client: AdminClient;
  private readonly owned: Ownership;
  private readonly users: Set<string>;
  private readonly roles: Set<string>;

  constructor(options: SyncOptions, users: Set<string>, roles: Set<string>) {
    this.options = options;
    this.client = options.client;
    this.owned = options.owned;
    this.users = users;
    this.roles = roles;
  }

  async run(): Promise<Map<string, string>> {
    const problems = new Map<string, string>();
    const accounts: Account[] = [];
    for (const account of this.options.accounts) {
      const problem = await this.collision(account);
      if (problem === undefined) accounts.push(account);
      else problems.set(account.client, problem);
    }
    await this.options.beforeChange?.();
    for (const [user, generation] of this.options.ledger)
      await this.owned.claim('credential', `${generation}/${user}`);
    const { kept = [] } = this.options;
    const known = this.owned.names('user').filter((user) => user !== ROOT && !kept.includes(user));
    const wanted = new Map(this.options.accounts.map((account) => [account.user, account]));
    for (const user of known) await this.restrictUser(user, wanted.get(user));
    const roles = new Map(accounts.flatMap((account) => [...account.roles]));
    const keptRoles: string[] = [];
    for (const user of kept) keptRoles.push(...(await this.client.auth.rolesOf(user)));
    for (const role of this.owned.names('role'))
      if (roles.has(role) || !keptRoles.includes(role)) await this.syncRole(role, roles.get(role));
    for (const account of accounts) await this.provide(account);
    // Without authentication, a removed client would have access to everything.
    if (this.options.hasClients || this.options.isOutdated || known.length > 0) await this.enable();
    for (const user of known) if (!wanted.has(user)) await this.owned.release('user', user);
    // A prefix's limit does not say which client it belongs to.
    if (kept.length === 0) await this.removeLimits();
    await this.options.onApplied?.(accounts);
    if (this.options.hasClients && this.owned.has('password', ROOT)) {
      if (this.users.has(ROOT))
        await this.client.auth.changePassword(ROOT, this.options.rootPassword);
      await this.owned.release('password', ROOT);
    }
    for (const account of accounts) await this.syncPassword(account);
    return problems;
  }

  private async change(text: string, write: () => Promise<unknown>): Promise<void> {
    await this.options.beforeChange?.();
    await write();
    this.options.onChange(printable(text));
  }

  private async collision({ user, roles }: Account): Promise<string | undefined> {
    const advice = 'already exists and was not created from this configuration; delete it';
    if (user === this.options.admin) return `the cluster's own tools use the user ${user}`;
    if (this.users.has(user) && !this.owned.has('user', user))
      return `the user ${user} ${advice}, or rename the client`;
    const role = [...roles.keys()].find(
      (one) => this.roles.has(one) && !this.owned.has('role', one),
    );
    return role && `the role ${role} ${advice}, or rename the client`;
  }

  private async restrictUser(user: string, account: Account | undefined): Promise<void> {
    const { auth } = this.client;
    if (!this.users.has(user)) return;
    if (account === undefined)
      return this.change(`delete user ${user}`, () => auth.deleteUser(user));
    for (const role of await auth.rolesOf(user))
      if (!account.roles.has(role) || !this.owned.has('role', role))
        await this.change(`revoke role ${role} from user ${user}`, () =>
          auth.revokeRole(user, role),
        );
  }

  private async syncRole(role: string, wanted: readonly Grant[] | undefined): Promise<void> {
    const { client } = this;
    if (wanted === undefined) {
      if (this.roles.has(role))
        await this.change(`delete role ${role}`, () => client.auth.deleteRole(role));
      return this.owned.release('role', role);
    }
    if (!this.roles.has(role))
      await this.change(`create role ${role}`, () => client.auth.addRole(role));
    this.roles.add(role);
    let held = await grantsOf(client, role);
    for (let left = (held.length + wanted.length) * MAX_CHANGES_PER_GRANT; left >= 0; left--) {
      const next = nextRoleChange(held, wanted);
      if (next === undefined) return;
      await this.change(roleChangeText(role, next), () => changeRole(client, role, next));
      held = await grantsOf(client, role);
    }
    throw new Error(`role ${role} does not converge; check whether another tool is modifying it`);
  }

  /** Limits come first, so that a new user never works without them. */
  private async provide({ user, password, roles, limits }: Account): Promise<void> {
    const { auth } = this.client;
    for (const [subject, values] of limits)
      for (const [name, value] of Object.entries(values)) {
        await this.owned.claim('limit', `${name}/${subject}`);
        await this.syncLimit(subject, name, value);
      }
    for (const [role, grants] of roles) {
      if (this.owned.has('role', role)) continue;
      await this.owned.claim('role', role);
      await this.syncRole(role, grants);
    }
    await this.owned.claim('user', user);
    if (!this.users.has(user))
      await this.change(`create user ${user}`, () => auth.addUser(user, password));
    const held = await auth.rolesOf(user);
    for (const role of roles.keys())
      if (!held.includes(role))
        await this.change(`grant role ${role} to user ${user}`, () => auth.grantRole(user, role));
  }

  private async removeLimits(): Promise<void> {
    for (const [name, subject] of this.owned.limits) {
      if (this.options.accounts.some(({ limits }) => name in (limits.get(subject) ?? {}))) continue;
      await this.syncLimit(subject, name, undefined);
      await this.owned.release('limit', `${name}/${subject}`);
    }
    for (const subject of this.owned.names('limits')) await this.owned.release('limits', subject);
  }

  /** Keeps the subject's other limits, which may have been set by hand. */
  private async syncLimit(subject: string, name: string, value: number | undefined): Promise<void> {
    const key = `${LIMITS_PREFIX}${subject}`;
    const held = validLimits((await this.client.get(key))?.text() ?? '');
    if (held.valid[name] === value && held.isIntact) return;
    const text = JSON.stringify({ ...held.valid, [name]: value });
    const limit = `the limit ${name} of ${subject.replace('/', ' ')}`;
    await this.change(value === undefined ? `remove ${limit}` : `set ${limit} to ${value}`, () =>
      text === '{}' ? this.client.delete(key) : this.client.put(key, text),
    );
  }

  private async enable(): Promise<void> {
    const { auth } = this.client;
    const { admin, rootPassword, checkAdmin } = this.options;
    if ((await auth.status()).enabled) return;
    const isOwnRoot = !this.users.has(ROOT) || this.owned.has('user', ROOT);
    checkAdmin?.(isOwnRoot);
    for (const user of new Set([ROOT, admin])) {
      if (user === ROOT && isOwnRoot) continue;
      if (!this.users.has(user) || !(await auth.rolesOf(user)).includes(ROOT))
        throw new Error(
          `cannot enable authentication: the cluster's tools need the user ${user} to have the root role. Create the user if necessary, and run "binnacle ctl user grant-role ${user} root"`,
        );
    }
    if (isOwnRoot) {
      await this.owned.claim('user', ROOT);
      if (this.users.has(ROOT)) await auth.changePassword(ROOT, rootPassword);
      else await this.change('create user root', () => auth.addUser(ROOT, rootPassword));
      await auth.grantRole(ROOT, ROOT);
    }
    await this.change('enable authentication', () => auth.enable());
  }

  private async syncPassword(account: Account): Promise<void> {
    const { auth } = this.client;
    const { user, password } = account;
    const { canLogIn } = this.options;
    if (canLogIn === undefined || (await canLogIn(account))) return;
    if (this.options.mayResetPassword?.(account) === false) return;
    await this.change(`reset the password of user ${user}`, async () => {
      await auth.changePassword(user, password);
      if (await canLogIn(account)) return;
      // A user that was recreated with --no-password cannot be given one.
      await auth.deleteUser(user);
      this.users.delete(user);
      await this.provide(account);
    });
  }
}

function roleChangeText(role: string, { kind, grant: { access, key, rangeEnd } }: RoleChange) {
  const shown = (latin1: string) => JSON.stringify(Buffer.from(bytesFromLatin1(latin1)).toString());
  const keys = rangeEnd === '' ? shown(key) : `[${shown(key)}, ${shown(rangeEnd)})`;
  return `${kind} ${access} on ${keys} ${kind === 'grant' ? 'to' : 'from'} role ${role}`;
}
