// TLS credentials for grpc-js. Its own credentials read certificates only once, and send IP
// addresses in SNI, which RFC 6066 (section 3) forbids and Node 26 rejects.
import { statSync } from 'node:fs';
import type { Socket } from 'node:net';
import { connect, type ConnectionOptions, type SecureContext } from 'node:tls';
import { CallCredentials, ChannelCredentials, type experimental } from '@grpc/grpc-js';
import { pemOf, readPemFileSync } from '../platform/user-files.ts';
import { checkServerName } from '../platform/x509/names.ts';
import {
  createTlsContext,
  machineCas,
  serverNameOf,
  verifyServerLikeGo,
} from '../platform/x509/trust.ts';
import type { TlsOptions, TlsPem } from './options.ts';

interface Made {
  readonly context: SecureContext;
  /** Identifies the versions of the source files. */
  readonly stamp: string;
  readonly pem: TlsPem;
}

/** Reloads changed certificates for each new connection. */
export class TlsContext {
  readonly #options: TlsOptions;
  #made: Made | undefined;

  /** @throws Error if a file cannot be read, or is not a valid certificate or key */
  constructor(options: TlsOptions) {
    this.#options = options;
    this.current();
  }

  /** If the files are missing or only partly written, the previous context remains in use. */
  current(): SecureContext {
    try {
      this.#made = this.#options.load === undefined ? this.#fromFiles() : this.#loaded();
    } catch (error) {
      if (this.#made === undefined) throw error;
    }
    return this.#made.context;
  }

  #fromFiles(): Made {
    const { caFile, certFile, keyFile } = this.#options;
    const stamp = [caFile, certFile, keyFile].map(changeStamp).join();
    if (this.#made?.stamp === stamp) return this.#made;
    return { ...made(readPem(this.#options)), stamp };
  }

  #loaded(): Made {
    const found = readPem(this.#options.load?.() ?? {});
    const before = this.#made;
    const isSame = FIELDS.every((field) => isEqual(before?.pem[field], found[field]));
    return before !== undefined && isSame ? before : { ...made(found), stamp: '' };
  }

  /** The server certificate must be valid for `host`, or for `serverName` if that option is set. */
  credentialsFor(host: string): ChannelCredentials {
    const { serverName = host, insecureSkipVerify = false } = this.#options;
    return new TlsCredentials(this, serverName, !insecureSkipVerify);
  }
}

class TlsCredentials extends ChannelCredentials {
  readonly #context: TlsContext;
  readonly #name: string;
  readonly #verifies: boolean;

  constructor(context: TlsContext, name: string, verifies: boolean) {
    super();
    this.#context = context;
    this.#name = name;
    this.#verifies = verifies;
  }

  override _isSecure(): boolean {
    return true;
  }

  override _equals(other: ChannelCredentials): boolean {
    return this === other;
  }

  override _createSecureConnector(
    _target: experimental.GrpcUri,
    _options: object,
    callCredentials: CallCredentials = CallCredentials.createEmpty(),
  ): experimental.SecureConnector {
    return {
      connect: (socket) => this.#connect(socket),
      waitForReady: () => Promise.resolve(),
      getCallCredentials: () => callCredentials,
      destroy: () => undefined,
    };
  }

  #connect(socket: Socket): Promise<experimental.SecureConnectResult> {
    const secureContext = this.#context.current();
    const options: ConnectionOptions = {
      socket,
      secureContext,
      ALPNProtocols: ['h2'],
      // The name to verify in the certificate.
      host: this.#name,
      servername: serverNameOf(this.#name),
      checkServerIdentity: checkServerName,
      rejectUnauthorized: this.#verifies,
    };
    return new Promise((resolve, reject) => {
      const secured = connect(options, () => resolve({ socket: secured, secure: true }));
      verifyServerLikeGo(secured, secureContext);
      secured.on('error', reject);
      secured.once('close', () => reject(new Error('the connection was closed')));
    });
  }
}

const FIELDS = ['ca', 'cert', 'key'] as const;

/** @throws Error if the key does not match the certificate, or either is incomplete */
function made({ ca, cert, key }: { [Field in keyof TlsPem]: TlsPem[Field] | undefined }) {
  const pem = {
    ...(ca && { ca: Buffer.from(ca) }),
    ...(cert && { cert: Buffer.from(cert) }),
    ...(key && { key: Buffer.from(key) }),
  };
  return {
    pem,
    context: createTlsContext({ ...pem, ca: pem.ca ?? machineCas(), minVersion: 'TLSv1.2' }),
  };
}

function isEqual(a: Uint8Array | undefined, b: Uint8Array | undefined): boolean {
  return a === undefined || b === undefined ? a === b : Buffer.compare(a, b) === 0;
}

/** Reads the certificates and key from bytes or files. */
function readPem({ ca, caFile, cert, certFile, key, keyFile }: TlsOptions) {
  const read = (field: keyof TlsPem, bytes?: Uint8Array, file?: string): Buffer | undefined => {
    if (bytes !== undefined) return pemOf(bytes);
    if (file === undefined) return undefined;
    return readPemFileSync(file, field === 'key' ? 'key' : 'certificate');
  };
  return {
    ca: read('ca', ca, caFile),
    cert: read('cert', cert, certFile),
    key: read('key', key, keyFile),
  };
}

function changeStamp(file: string | undefined): string {
  if (file === undefined) return '';
  const { ino, mtimeMs, size } = statSync(file);
  return `${ino}:${mtimeMs}:${size}`;
}
