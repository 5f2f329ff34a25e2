// The auth token: fetched with the user name and password, and cached until a server rejects it.
import { isEtcdError } from '../base/errors.ts';
import type { Method } from '../wire/codec.ts';
import { AuthService } from '../wire/gen/rpc.ts';
import type { Endpoint } from './endpoints.ts';
import type { ClientOptions } from './options.ts';

/** Makes a call without a token. */
export type PlainCall = <Req, Res>(
  method: Method<Req, Res>,
  request: Req,
  deadlineMs: number,
  preferred: Endpoint | undefined,
) => Promise<Res>;

/**
 * Servers ignore a token while authentication is disabled, and reject this one afterwards. Without
 * it, they would then take the caller for the user in its certificate.
 */
const NOT_LOGGED_IN = 'not-logged-in';

export class TokenSource {
  readonly #user: string | undefined;
  readonly #password: string;
  readonly #fixed: string | undefined;
  readonly #withoutAuth: string | undefined;
  readonly #call: PlainCall;
  /** The pending or completed fetch, shared by all calls. */
  #fetched: Promise<string | undefined> | undefined;
  /**
   * Where the next login is tried first. After a planned move, other endpoints can belong to the
   * former primary, whose tokens the new one rejects.
   */
  #rejectedBy: Endpoint | undefined;

  constructor(options: ClientOptions, call: PlainCall) {
    this.#fixed = options.token;
    this.#user = options.user;
    this.#password = options.password ?? '';
    const { cert, certFile, load } = options.tls ?? {};
    this.#withoutAuth = (cert ?? certFile ?? load) ? NOT_LOGGED_IN : undefined;
    this.#call = call;
  }

  /** False if calls are sent without a token. */
  get isUsed(): boolean {
    return this.#fixed !== undefined || this.#user !== undefined;
  }

  /** @throws EtcdError AuthFailed if the user name or password is wrong */
  current(deadlineMs: number): Promise<string | undefined> {
    if (this.#fixed !== undefined || this.#user === undefined) return Promise.resolve(this.#fixed);
    if (this.#fetched === undefined) {
      const fetched = this.#fetch(this.#user, deadlineMs);
      this.#fetched = fetched;
      fetched.catch(() => {
        if (this.#fetched === fetched) this.#fetched = undefined;
      });
    }
    return this.#fetched;
  }

  /**
   * Discards the cached token. Returns false if the token was supplied by the user, because a retry
   * would send the same one. With certificate authentication there is no token, and a retry sees
   * the server's new state.
   */
  invalidate(rejectedBy: Endpoint | undefined): boolean {
    this.#rejectedBy = rejectedBy;
    this.#fetched = undefined;
    return this.#fixed === undefined;
  }

  async #fetch(user: string, deadlineMs: number): Promise<string | undefined> {
    const { authenticate } = AuthService;
    const request = authenticate.request.create({ name: user, password: this.#password });
    const preferred = this.#rejectedBy;
    this.#rejectedBy = undefined;
    try {
      const response = await this.#call(authenticate, request, deadlineMs, preferred);
      return response.token;
    } catch (error) {
      if (isEtcdError(error, 'AuthNotEnabled')) return this.#withoutAuth;
      throw error;
    }
  }
}
