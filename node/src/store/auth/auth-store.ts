// Decides what each user may do, from the replicated records. Users and roles change only through
// `apply`, which keeps the auth revision, the cache and the tokens in step with them.
import { EtcdError, MANAGED_ROLE, type Logger } from '../../foundation/base/index.ts';
import type { User } from '../../foundation/wire/gen/auth.ts';
import { AccessCache, type UserRoles } from './access-cache.ts';
import { editsFor, noPasswordError, type AccountRequest } from './account-edits.ts';
import { ANONYMOUS, ROOT, type Identity } from './identity.ts';
import type { AccessKind } from './permissions.ts';
import { AuthRecords, type AuthBackend } from './records.ts';
import type { SimpleTokens } from './simple-tokens.ts';

/** Everyone is root while authentication is disabled. */
const EVERYONE: UserRoles = { isRoot: true, roles: [] };

export class AuthStore {
  /** Cached, because every request checks it. */
  isEnabled = false;
  /**
   * Increases with every change to users, roles or permissions. A check made at an older revision
   * must be repeated.
   */
  revision = 0;
  /** For reading only. */
  records: AuthRecords;
  readonly tokens: SimpleTokens;
  private readonly logger: Logger;
  private access: AccessCache;
  private readonly listeners = new Set<() => void>();

  constructor(backend: AuthBackend, tokens: SimpleTokens, logger: Logger) {
    this.records = new AuthRecords(backend);
    this.access = new AccessCache(this.records);
    this.tokens = tokens;
    this.logger = logger;
    this.recover(backend);
  }

  /** Reloads all state after a snapshot from the leader. */
  recover(backend: AuthBackend): void {
    this.records = new AuthRecords(backend);
    this.isEnabled = this.records.isEnabled;
    this.revision = this.records.revision;
    this.access = new AccessCache(this.records);
    // The skipped entries may have invalidated any token.
    this.tokens.clear();
    this.notify();
  }

  /**
   * Calls `listener` after each change that can revoke access. Returns a function that
   * unsubscribes.
   */
  onChange(listener: () => void): () => void {
    this.listeners.add(listener);
    return () => this.listeners.delete(listener);
  }

  /** @throws EtcdError RootUserNotExist, RootRoleNotExist */
  enable(): void {
    if (this.isEnabled) return;
    const root = this.records.users.get(ROOT);
    if (root === undefined) throw new EtcdError('RootUserNotExist');
    if (!root.roles.includes(ROOT)) throw new EtcdError('RootRoleNotExist');
    this.records.isEnabled = true;
    this.isEnabled = true;
    this.logger.info('authentication is now required');
    this.notify();
  }

  disable(): void {
    if (!this.isEnabled) return;
    this.records.isEnabled = false;
    this.isEnabled = false;
    this.changed();
    this.tokens.clear();
    this.logger.info('authentication is no longer required');
  }

  /**
   * Issues a simple token to a user whose password has already been checked. Returns '' if `prefix`
   * is empty, because the responding member then signs a token itself.
   * @param index the index of the previous entry
   * @throws EtcdError AuthNotEnabled, AuthFailed
   */
  authenticate(name: string, prefix: string, index: number): string {
    if (this.loginRecord(name).options?.noPassword) throw new EtcdError('AuthFailed');
    if (prefix === '') return '';
    const token = `${prefix}.${index}`;
    this.tokens.assign(token, name);
    return token;
  }

  /**
   * Returns the user's password hash and the current auth revision.
   * @throws EtcdError AuthNotEnabled, AuthFailed; StatusError for a user without a password
   */
  passwordOf(name: string): { hash: Uint8Array; authRevision: number } {
    const { options, password } = this.loginRecord(name);
    if (options?.noPassword) throw noPasswordError();
    return { hash: password, authRevision: this.revision };
  }

  /** Undefined if the user does not exist. */
  hashOf(name: string): Uint8Array | undefined {
    return this.records.users.get(name)?.password;
  }

  private loginRecord(name: string): User {
    const user = this.records.users.get(name);
    if (this.isEnabled && user !== undefined) return user;
    throw new EtcdError(this.isEnabled ? 'AuthFailed' : 'AuthNotEnabled');
  }

  /** @throws EtcdError UserEmpty, AuthOldRevision, PermissionDenied */
  checkRange(caller: Identity, access: AccessKind, key: Uint8Array, rangeEnd: Uint8Array): void {
    if (!this.isEnabled) return;
    this.checkCurrent(caller);
    if (!this.may(caller.username, access, key, rangeEnd)) throw new EtcdError('PermissionDenied');
  }

  /** @throws EtcdError UserEmpty, AuthOldRevision */
  checkCurrent({ authRevision }: Identity): void {
    if (authRevision === 0) throw new EtcdError('UserEmpty');
    if (authRevision < this.revision) throw new EtcdError('AuthOldRevision');
  }

  mayRead(username: string, key: Uint8Array, rangeEnd: Uint8Array): boolean {
    return this.may(username, 'read', key, rangeEnd);
  }

  /** @throws EtcdError UserEmpty, UserNotFound, PermissionDenied */
  checkRoot({ username }: Identity): void {
    const user = this.rolesOf(username);
    if (user?.isRoot === true) return;
    if (user !== undefined) throw new EtcdError('PermissionDenied');
    throw new EtcdError(username === '' ? 'UserEmpty' : 'UserNotFound');
  }

  /** The identity for requests that the member makes itself. */
  get rootIdentity(): Identity {
    return this.isEnabled ? { username: ROOT, authRevision: this.revision } : ANONYMOUS;
  }

  /**
   * Whether everything is permitted, because authentication is disabled or the user has the root
   * role.
   */
  isRoot({ username }: Identity): boolean {
    return this.rolesOf(username)?.isRoot === true;
  }

  hasUser(username: string): boolean {
    return this.rolesOf(username) !== undefined;
  }

  /**
   * Whether a configuration declares the clients, or once did. Only known users then have any
   * access.
   */
  get isManaged(): boolean {
    return this.roleNames().includes(MANAGED_ROLE);
  }

  hasRole(username: string, role: string): boolean {
    return this.records.users.get(username)?.roles.includes(role) === true;
  }

  usernames(): string[] {
    return this.records.users.names();
  }

  roleNames(): string[] {
    return this.records.roles.names();
  }

  /**
   * Applies a request that changes a user or role.
   * @throws EtcdError, StatusError
   */
  apply(request: AccountRequest): void {
    const edits = editsFor(this.records, request);
    for (const edit of edits) {
      if ('user' in edit) this.records.users.set(edit.user, edit.record);
      else this.records.roles.set(edit.role, edit.record);
    }
    if (edits.length > 0) this.changed();
    for (const edit of edits) if ('endsSessions' in edit) this.tokens.forgetUser(edit.user);
  }

  private may(username: string, kind: AccessKind, key: Uint8Array, rangeEnd: Uint8Array): boolean {
    const user = this.rolesOf(username);
    return user !== undefined && this.access.permits(user, kind, key, rangeEnd);
  }

  /** Undefined for an unknown user. */
  private rolesOf(username: string): UserRoles | undefined {
    return this.isEnabled ? this.access.user(username) : EVERYONE;
  }

  private changed(): void {
    this.records.revision = ++this.revision;
    this.access = new AccessCache(this.records);
    this.notify();
  }

  private notify(): void {
    for (const listener of this.listeners) listener();
  }
}
