// Identifies the caller and checks permissions for requests that do not go through raft.
import {
  ANONYMOUS,
  COMPACTION_ROLE,
  indexOfToken,
  type AccessKind,
  type AuthStore,
  type Identity,
} from '../auth/index.ts';
import {
  EtcdError,
  GrpcStatus,
  SharedBudget,
  StatusError,
  holderOf,
  type CallContext,
} from '../../foundation/base/index.ts';

/** Self-contained tokens that carry a signed identity. */
export interface SignedTokens {
  /** Returns undefined for an invalid or expired token. */
  read(token: string): Identity | undefined;
  /** @throws StatusError if this member can verify tokens but not sign them */
  issue(identity: Identity): Promise<string>;
}

export type Credentials = Pick<CallContext, 'header' | 'certificateCommonName' | 'isJson'> &
  Partial<Pick<CallContext, 'remoteAddress'>>;

export interface AccessDeps {
  readonly auth: AuthStore;
  /** Undefined if simple tokens are used. */
  readonly signedTokens: SignedTokens | undefined;
  /** Whether a client certificate's common name is accepted as a user name. */
  readonly namesInCertificates: boolean;
  /**
   * Resolves once the entry is applied locally.
   * @throws EtcdError on timeout
   */
  readonly applied: (index: number) => Promise<void>;
  readonly suspension?: Suspension | undefined;
}

/** Rejects callers whatever the store permits, even while authentication is disabled. */
export interface Suspension {
  /**
   * @param user undefined if unknown
   * @throws StatusError if the caller is suspended
   */
  check(user: string | undefined, token?: string): void;
  /**
   * The token that callers need although authentication is disabled, if any.
   * @throws as `check`
   */
  logIn(user: string, password: string): string | undefined;
}

/**
 * Limits the waits for unknown tokens, because any client can forge one that appears to come from
 * another member.
 */
const MAX_AWAITED_TOKENS = 1000;

export class AccessControl {
  readonly auth: AuthStore;
  readonly signedTokens: SignedTokens | undefined;
  readonly suspension: Suspension | undefined;
  /** The setting, if any, that forbids serving clients while authentication is disabled. */
  requiredBy: string | undefined;
  private readonly deps: AccessDeps;
  private readonly awaitedTokens = new SharedBudget(MAX_AWAITED_TOKENS);

  constructor(deps: AccessDeps) {
    this.deps = deps;
    this.auth = deps.auth;
    this.signedTokens = deps.signedTokens;
    this.suspension = deps.suspension;
  }

  /** While authentication is disabled, callers can skip all other checks. */
  get isEnabled(): boolean {
    return this.auth.isEnabled;
  }

  /** Whether no client may be served, because authentication is required but disabled. */
  get awaitsAuthentication(): boolean {
    return this.requiredBy !== undefined && !this.isEnabled;
  }

  /**
   * @throws StatusError if the caller is suspended, or the call conflicts with `requiredBy`. The
   * suspension of a login is checked by its handler
   */
  checkCaller(call: CallContext): void {
    if (this.awaitsAuthentication)
      throw new StatusError(
        GrpcStatus.Unavailable,
        `access is suspended: authentication is disabled although ${this.requiredBy} is set; it resumes when the member has enabled it again`,
      );
    if (this.requiredBy !== undefined && call.path === '/etcdserverpb.Auth/AuthDisable')
      throw new StatusError(
        GrpcStatus.FailedPrecondition,
        `cannot disable authentication, because ${this.requiredBy} is set; restart every member without it first`,
      );
    if (call.path !== '/etcdserverpb.Auth/Authenticate')
      this.suspension?.check(call.certificateCommonName, tokenOf(call));
  }

  /**
   * Returns undefined if the client sent no credentials.
   * @throws EtcdError InvalidAuthToken
   */
  async identify(call: Credentials): Promise<Identity | undefined> {
    const token = tokenOf(call);
    if (token !== undefined) return this.identityOf(token, call);
    const username = this.nameInCertificate(call);
    return username === undefined ? undefined : this.identityAt(username);
  }

  /**
   * The current identity of a call that only a certificate identifies. etcd clients retry after
   * AuthOldRevision only if they have a password, so these calls are checked again instead.
   */
  certificateUser(call: Credentials): Identity | undefined {
    const username = tokenOf(call) === undefined ? this.nameInCertificate(call) : undefined;
    return username ? this.identityAt(username) : undefined;
  }

  /**
   * etcd's gateway presents its own certificate for every client, so a certificate never logs in a
   * JSON call.
   */
  private nameInCertificate(call: Credentials): string | undefined {
    if (!this.deps.namesInCertificates || call.isJson === true) return undefined;
    return call.header('grpcgateway-accept') === undefined ? call.certificateCommonName : undefined;
  }

  /**
   * Returns the caller's name without waiting, or '' if it is not logged in. Use it for logging,
   * never for authorization.
   */
  nameOf(call: CallContext): string {
    if (!this.isEnabled) return '';
    // The client table has already resolved the token.
    if (call.client !== undefined) return call.client.user;
    const token = tokenOf(call);
    if (token === undefined) return this.nameInCertificate(call) ?? '';
    return (this.signedTokens?.read(token)?.username ?? this.auth.tokens.use(token)) || '';
  }

  /**
   * As in etcd, any trusted certificate passes, which health probes rely on, unless clients are
   * declared.
   * @throws EtcdError UserEmpty if the client sent no credentials, PermissionDenied,
   * InvalidAuthToken
   */
  async requireLogin(call: CallContext): Promise<Identity> {
    if (!this.isEnabled) return ANONYMOUS;
    const caller = await this.identify(call);
    if (caller === undefined) throw new EtcdError('UserEmpty');
    if (!this.auth.hasUser(caller.username) && this.auth.isManaged)
      throw new EtcdError('PermissionDenied');
    return caller;
  }

  /**
   * A certificate or a signed token outlives its user.
   * @throws EtcdError as `requireLogin`
   */
  async requireUser(call: CallContext): Promise<Identity> {
    const caller = await this.requireLogin(call);
    if (this.isEnabled && !this.auth.hasUser(caller.username))
      throw new EtcdError('PermissionDenied');
    return caller;
  }

  /** @throws EtcdError UserEmpty, UserNotFound, PermissionDenied, InvalidAuthToken */
  async requireRoot(call: Credentials): Promise<void> {
    if (this.isEnabled) this.auth.checkRoot((await this.identify(call)) ?? ANONYMOUS);
  }

  /** @throws EtcdError as `requireRoot` */
  async requireCompactor(call: Credentials): Promise<void> {
    if (!this.isEnabled) return;
    const caller = (await this.identify(call)) ?? ANONYMOUS;
    if (!this.auth.hasRole(caller.username, COMPACTION_ROLE)) this.auth.checkRoot(caller);
  }

  /** @throws EtcdError UserEmpty, AuthOldRevision, PermissionDenied, InvalidAuthToken */
  async requireRange(
    call: CallContext,
    kind: AccessKind,
    key: Uint8Array,
    rangeEnd: Uint8Array,
  ): Promise<Identity> {
    const caller = this.certificateUser(call) ?? (await this.identify(call)) ?? ANONYMOUS;
    this.auth.checkRange(caller, kind, key, rangeEnd);
    return caller;
  }

  /**
   * Whether users or roles have changed since the caller was identified, which may have revoked its
   * permissions.
   */
  isStale({ authRevision }: Identity): boolean {
    return authRevision !== 0 && authRevision !== this.auth.revision;
  }

  private identityAt(username: string): Identity {
    return { username, authRevision: this.auth.revision };
  }

  private async identityOf(token: string, call: Credentials): Promise<Identity> {
    const { signedTokens } = this.deps;
    const identity =
      signedTokens === undefined
        ? await this.simpleTokenIdentity(token, call)
        : signedTokens.read(token);
    if (identity === undefined) throw new EtcdError('InvalidAuthToken');
    this.suspension?.check(identity.username);
    return identity;
  }

  private async simpleTokenIdentity(
    token: string,
    call: Credentials,
  ): Promise<Identity | undefined> {
    let username = this.auth.tokens.use(token);
    const index = username === undefined ? indexOfToken(token) : undefined;
    if (index !== undefined) {
      // Another member may have issued the token at an index that is not applied here yet.
      const applied = () => this.deps.applied(index).catch(() => undefined);
      await this.awaitedTokens.tryRun(holderOf(call), applied);
      username = this.auth.tokens.use(token);
    }
    return username === undefined ? undefined : this.identityAt(username);
  }
}

const tokenOf = (call: Credentials): string | undefined =>
  (call.header('token') ?? call.header('authorization'))?.replace(/^Bearer /, '');
