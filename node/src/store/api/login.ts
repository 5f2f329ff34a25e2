// Authenticate: exchanges a user's password for a token.
import {
  EtcdError,
  compareBytes,
  type CallContext,
  type Logger,
  type Random,
} from '../../foundation/base/index.ts';
import type { AuthenticateRequest, AuthenticateResponse } from '../../foundation/wire/gen/rpc.ts';
import { proposed } from './applied.ts';
import { headerOf, type MemberApi } from './member-api.ts';

export interface AuthDependencies {
  readonly passwords: {
    /**
     * Returns a base64 bcrypt hash.
     * @throws StatusError if the password is too long, EtcdError RequestTooManyRequests
     */
    hash(password: string, caller: CallContext): Promise<string>;
    /** @throws EtcdError RequestTooManyRequests */
    matches(
      password: string,
      hash: Uint8Array,
      caller: CallContext,
      user: string,
    ): Promise<boolean>;
  };
  readonly random: Random;
  readonly logger: Logger;
}

export async function logIn(
  member: MemberApi,
  dependencies: AuthDependencies,
  request: AuthenticateRequest,
  call: CallContext,
): Promise<AuthenticateResponse> {
  const { name, password } = request;
  const { auth, signedTokens, suspension } = member.access;
  await member.linearizableRead(call);
  const token = suspension?.logIn(name, password);
  if (token !== undefined) return { header: headerOf(member), token };

  const verifiedHash = await verifyPassword(member, dependencies, request, call);
  suspension?.check(name);
  const simpleToken = signedTokens === undefined ? tokenPrefix(dependencies.random) : '';
  const entry = { authenticate: { name, password: '', simpleToken } };
  const response = await proposed<AuthenticateResponse>(member, entry);

  // Hashing and committing take time. The token is released only if the hash that was verified is
  // still the user's. Changes to other users and to roles do not matter.
  const { hash, authRevision } = auth.passwordOf(name);
  if (compareBytes(hash, verifiedHash) !== 0) return logIn(member, dependencies, request, call);
  if (signedTokens === undefined) return response;
  return { ...response, token: await signedTokens.issue({ username: name, authRevision }) };
}

/**
 * Returns the stored hash that the password matches.
 * @throws EtcdError AuthFailed
 */
async function verifyPassword(
  { access }: MemberApi,
  { passwords, logger }: AuthDependencies,
  { name, password }: AuthenticateRequest,
  call: CallContext,
): Promise<Uint8Array> {
  const { hash } = access.auth.passwordOf(name);
  if (await passwords.matches(password, hash, call, name)) return hash;
  logger.warn('rejected a login', { user: name });
  throw new EtcdError('AuthFailed');
}

const LETTERS = 'abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ';
const PREFIX_LENGTH = 16;

function tokenPrefix(random: Random): string {
  let prefix = '';
  while (prefix.length < PREFIX_LENGTH)
    for (const byte of random.bytes(PREFIX_LENGTH)) {
      // Discard high bytes to avoid modulo bias.
      if (byte < 4 * LETTERS.length && prefix.length < PREFIX_LENGTH)
        prefix += LETTERS[byte % LETTERS.length];
    }
  return prefix;
}
