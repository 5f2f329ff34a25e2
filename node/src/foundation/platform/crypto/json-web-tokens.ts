// JSON Web Tokens with the claims `username`, `revision` and `exp` (etcd: server/auth/jwt.go).
// docs/design/dependencies.md explains why this does not use `jose`.
import {
  constants,
  createHmac,
  createPublicKey,
  createSecretKey,
  sign,
  timingSafeEqual,
  verify,
  type KeyObject,
  type SignKeyObjectInput,
} from 'node:crypto';
import { BoundedCache, maxBytesOfText } from '../../base/bounded-cache.ts';
import { GrpcStatus, StatusError } from '../../base/errors.ts';
import { privateKeyOf, publicKeyOf } from './pem-keys.ts';
import type { Clock } from '../../base/world.ts';

export interface JsonWebTokenOptions {
  /** RS256 to PS512, ES256 to ES512, HS256 to HS512, or EdDSA. */
  readonly method: string;
  readonly ttlMs: number;
  /** PEM, or the raw secret for HMAC methods. At least one of the two keys is required. */
  readonly privateKey: Uint8Array | undefined;
  readonly publicKey: Uint8Array | undefined;
}

interface Claims {
  readonly username: string;
  readonly authRevision: number;
}

interface Verified extends Claims {
  readonly expiryMs: number;
}

/** The curve that each method requires (RFC 7518, section 3.1). */
const CURVES: Readonly<Record<string, string>> = {
  ES256: 'prime256v1',
  ES384: 'secp384r1',
  ES512: 'secp521r1',
};
/** Valid tokens are cached so that their signature is verified only once. */
const CACHE_BYTES = 12 * 1024 * 1024;

export class JsonWebTokens {
  private readonly method: string;
  /** Undefined for EdDSA, whose digest is fixed. */
  private readonly digest: string | undefined;
  private readonly ttlMs: number;
  private readonly signing: KeyObject | undefined;
  private readonly verifying: KeyObject;
  private readonly clock: Clock;
  private readonly verified = new BoundedCache<Verified>(CACHE_BYTES, ({ username }) =>
    maxBytesOfText(username),
  );

  /** @throws Error if the method is unknown or the keys do not suit it */
  constructor({ method, ttlMs, privateKey, publicKey }: JsonWebTokenOptions, clock: Clock) {
    if (!/^(?:(?:HS|RS|PS|ES)(?:256|384|512)|EdDSA)$/.test(method))
      throw new Error(
        `sign-method ${JSON.stringify(method)} is not supported; use EdDSA, or RS, PS, ES or HS followed by 256, 384 or 512`,
      );
    this.method = method;
    this.digest = method === 'EdDSA' ? undefined : `sha${method.slice(2)}`;
    this.ttlMs = ttlMs;
    this.clock = clock;
    if (this.isSecret) {
      if (!privateKey?.length)
        throw new Error(`${method} requires priv-key, a file that contains the secret`);
      this.signing = createSecretKey(privateKey);
      this.verifying = this.signing;
      return;
    }
    this.signing = privateKey && privateKeyOf(privateKey);
    const given = publicKey && publicKeyOf(publicKey);
    const own = this.signing && createPublicKey(this.signing);
    const verifying = given ?? own;
    if (verifying === undefined) throw new Error(`${method} requires priv-key, pub-key, or both`);
    if (given !== undefined && own !== undefined && !given.equals(own))
      throw new Error('priv-key and pub-key do not match');
    this.checkKind(verifying);
    this.verifying = verifying;
  }

  /** Returns undefined if the token is invalid or has expired. */
  read(token: string): Claims | undefined {
    const nowMs = this.clock.wallMs();
    const known = this.verified.get(token);
    if (known !== undefined && nowMs < known.expiryMs) return known;
    this.verified.delete(token);
    const found = this.verify(token, nowMs);
    if (found === undefined) return undefined;
    this.verified.set(token, found);
    return found;
  }

  /** @throws StatusError if only a public key is configured, so that tokens are issued elsewhere */
  async issue({ username, authRevision }: Claims): Promise<string> {
    const exp = Math.floor((this.clock.wallMs() + this.ttlMs) / 1000);
    const header = encoded({ alg: this.method, typ: 'JWT' });
    const text = `${header}.${encoded({ exp, revision: authRevision, username })}`;
    return `${text}.${(await this.sign(Buffer.from(text))).toString('base64url')}`;
  }

  private get isSecret(): boolean {
    return this.method.startsWith('HS');
  }

  private checkKind(key: KeyObject): void {
    const { method } = this;
    const kind = method === 'EdDSA' ? 'ed25519' : method.startsWith('ES') ? 'ec' : 'rsa';
    const curve = CURVES[method];
    const isRight =
      key.asymmetricKeyType === kind &&
      (curve === undefined || key.asymmetricKeyDetails?.namedCurve === curve);
    if (!isRight) throw new Error(`${method} requires a key of type ${curve ?? kind}`);
  }

  private verify(token: string, nowMs: number): Verified | undefined {
    const parts = /^([\w-]+)\.([\w-]+)\.([\w-]+)$/.exec(token);
    if (parts === null) return undefined;
    const [, header = '', payload = '', signature = ''] = parts;
    if (decoded(header)?.['alg'] !== this.method) return undefined;
    if (!this.isSigned(Buffer.from(`${header}.${payload}`), Buffer.from(signature, 'base64url')))
      return undefined;
    const claims = decoded(payload) ?? {};
    const { username, revision, exp = Infinity, nbf = 0 } = claims;
    if (typeof username !== 'string' || typeof revision !== 'number') return undefined;
    // The revision is written to the Raft log, so it must be encodable.
    if (!(revision >= 0 && revision <= Number.MAX_SAFE_INTEGER)) return undefined;
    if (typeof exp !== 'number' || typeof nbf !== 'number') return undefined;
    if (nowMs >= exp * 1000 || nowMs < nbf * 1000) return undefined;
    return { username, authRevision: Math.trunc(revision), expiryMs: exp * 1000 };
  }

  private isSigned(text: Uint8Array, signature: Uint8Array): boolean {
    if (!this.isSecret)
      return verify(this.digest, text, this.withScheme(this.verifying), signature);
    const expected = this.authenticationCode(text);
    return expected.length === signature.length && timingSafeEqual(expected, signature);
  }

  /** Public-key signatures are computed in the thread pool; HMAC is fast enough to run inline. */
  private sign(text: Uint8Array): Promise<Buffer> {
    const key = this.signing;
    if (key === undefined)
      throw new StatusError(
        GrpcStatus.Unknown,
        'auth: token signing attempted with verify-only key',
      );
    if (this.isSecret) return Promise.resolve(this.authenticationCode(text));
    return new Promise((resolve, reject) => {
      sign(this.digest, text, this.withScheme(key), (error, signature) => {
        if (error === null) resolve(signature);
        else reject(error);
      });
    });
  }

  private authenticationCode(text: Uint8Array): Buffer {
    return createHmac(this.digest ?? '', this.verifying)
      .update(text)
      .digest();
  }

  private withScheme(key: KeyObject): SignKeyObjectInput {
    if (this.method.startsWith('ES')) return { key, dsaEncoding: 'ieee-p1363' };
    if (!this.method.startsWith('PS')) return { key };
    const saltLength =
      key.type === 'private' ? constants.RSA_PSS_SALTLEN_DIGEST : constants.RSA_PSS_SALTLEN_AUTO;
    return { key, padding: constants.RSA_PKCS1_PSS_PADDING, saltLength };
  }
}

const encoded = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url');

function decoded(part: string): Record<string, unknown> | undefined {
  try {
    const value: unknown = JSON.parse(Buffer.from(part, 'base64url').toString());
    // The caller validates each field.
    return typeof value === 'object' && value !== null
      ? (value as Record<string, unknown>)
      : undefined;
  } catch {
    return undefined;
  }
}
