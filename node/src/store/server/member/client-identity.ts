// Configures client authentication: the token type selected by --auth-token, and certificate common
// names.
import { AccessControl, type SignedTokens } from '../../api/index.ts';
import { type Clock, EtcdError, messageOf } from '../../../foundation/base/index.ts';
import {
  JsonWebTokens,
  readBinaryFileSync,
  readPemFileSync,
} from '../../../foundation/platform/index.ts';
import { ConfigError, durationMs } from '../../server-flags/index.ts';
import type { MemberDeps } from './member-deps.ts';
import { outdatedAccess } from './outdated-access.ts';

const DEFAULT_TTL = '5m';

export function accessOf(
  { config, state, signedTokens }: MemberDeps,
  applied: (index: number) => Promise<void>,
): AccessControl {
  // A policy in --tls-dir can accept client certificates without --client-cert-auth being set.
  const namesInCertificates = config.clientTls.clientCertAuth || config.tlsDir !== '';
  const { auth } = state;
  const directory = config.clientStateDir || config.tlsDir;
  const suspension = directory === '' ? undefined : outdatedAccess(directory, auth);
  return new AccessControl({ auth, signedTokens, namesInCertificates, applied, suspension });
}

/**
 * Returns the token signer for `jwt,sign-method=…,priv-key=FILE,pub-key=FILE,ttl=…`, or undefined
 * for `simple`.
 * @throws ConfigError if the flag value is invalid
 */
export function signedTokensOf(authToken: string, clock: Clock): SignedTokens | undefined {
  const [kind = '', ...settings] = authToken.split(',');
  const options = optionsOf(settings);
  if (kind === 'simple') return undefined;
  if (kind === '') return NO_TOKENS;
  if (kind !== 'jwt')
    throw authTokenError(`unknown token type ${JSON.stringify(kind)}; use simple or jwt`);
  const ttl = options.get('ttl') || DEFAULT_TTL;
  const ttlMs = durationMs(ttl);
  if (ttlMs === undefined)
    throw authTokenError(`ttl=${ttl} is not a valid duration; use a value such as 5m`);
  const privateKey = contentOf(options, 'priv-key');
  const publicKey = contentOf(options, 'pub-key');
  try {
    const method = options.get('sign-method') ?? '';
    return new JsonWebTokens({ method, ttlMs, privateKey, publicKey }, clock);
  } catch (error) {
    throw authTokenError(messageOf(error));
  }
}

/** With an empty --auth-token, clients can authenticate only by certificate. */
const NO_TOKENS: SignedTokens = {
  read: () => undefined,
  issue: () => Promise.reject(new EtcdError('AuthFailed')),
};

function optionsOf(settings: readonly string[]): Map<string, string> {
  const options = new Map<string, string>();
  for (const setting of settings) {
    const [name = '', value, ...more] = setting.split('=');
    if (value === undefined || more.length > 0)
      throw authTokenError(`option ${JSON.stringify(setting)} must have the form NAME=VALUE`);
    if (options.has(name)) throw authTokenError(`option ${name} is set more than once`);
    options.set(name, value);
  }
  return options;
}

function contentOf(options: ReadonlyMap<string, string>, name: string): Uint8Array | undefined {
  const path = options.get(name);
  if (path === undefined || path === '') return undefined;
  try {
    // An HMAC key is the file's exact bytes, as in etcd: all members must derive the same
    // signatures.
    const isHmac = options.get('sign-method')?.startsWith('HS') === true;
    return isHmac ? readBinaryFileSync(path, 'key') : readPemFileSync(path, 'key');
  } catch (error) {
    throw authTokenError(`${name}: ${messageOf(error)}`);
  }
}

const authTokenError = (text: string): ConfigError => new ConfigError(`--auth-token: ${text}`);
