// Raw gRPC calls to one member, without retries or error translation, for testing its responses.
import { readFileSync } from 'node:fs';
import * as grpc from '@grpc/grpc-js';
import { decode, encode, type Codec, type Method } from '../../node/src/foundation/wire/index.ts';

export interface CallerTls {
  readonly caFile: string;
  readonly certFile?: string;
  readonly keyFile?: string;
}

type Headers = Readonly<Record<string, string>>;

function metadataOf(headers: Headers): grpc.Metadata {
  const metadata = new grpc.Metadata();
  for (const [name, value] of Object.entries(headers)) metadata.set(name, value);
  return metadata;
}

const serializer =
  <T>(codec: Codec<T>) =>
  (message: T): Buffer =>
    Buffer.from(encode(codec, message));
const deserializer =
  <T>(codec: Codec<T>) =>
  (bytes: Buffer): T =>
    decode(codec, bytes);

export class Caller {
  readonly #client: grpc.Client;

  constructor(url: string, tls?: CallerTls) {
    this.#client = new grpc.Client(new URL(url).host, credentialsOf(tls), {
      'grpc.max_receive_message_length': -1,
      'grpc.initial_reconnect_backoff_ms': 20,
      'grpc.min_reconnect_backoff_ms': 20,
      'grpc.max_reconnect_backoff_ms': 100,
      'grpc.use_local_subchannel_pool': 1,
      'grpc.enable_retries': 0,
      // A TLS server name must not be an IP address (RFC 6066 section 3), but grpc-js would send
      // one.
      ...(tls && { 'grpc.ssl_target_name_override': 'localhost' }),
    });
  }

  /** @throws grpc.ServiceError with the member's code and details */
  unary<Req, Res>(
    method: Method<Req, Res>,
    request: Partial<Req> = {},
    timeoutMs = 5_000,
    headers: Headers = {},
  ): Promise<Res> {
    return new Promise((resolve, reject) => {
      this.#client.makeUnaryRequest(
        method.path,
        serializer(method.request),
        deserializer(method.response),
        method.request.create(request),
        metadataOf(headers),
        { deadline: Date.now() + timeoutMs },
        (error, response) => {
          if (error) reject(error);
          else if (response === undefined) reject(new Error(`${method.path}: no response`));
          else resolve(response);
        },
      );
    });
  }

  /** Opens a bidirectional stream. Its errors arrive as 'error' events. */
  stream<Req, Res>(
    method: Method<Req, Res>,
    headers: Headers = {},
  ): grpc.ClientDuplexStream<Req, Res> {
    return this.#client.makeBidiStreamRequest(
      method.path,
      serializer(method.request),
      deserializer(method.response),
      metadataOf(headers),
    );
  }

  close(): void {
    this.#client.close();
  }
}

function credentialsOf(tls: CallerTls | undefined): grpc.ChannelCredentials {
  if (tls === undefined) return grpc.credentials.createInsecure();
  const read = (path: string | undefined): Buffer | null =>
    path === undefined ? null : readFileSync(path);
  return grpc.credentials.createSsl(
    readFileSync(tls.caFile),
    read(tls.keyFile),
    read(tls.certFile),
  );
}

/** Returns the details of a call's gRPC error. Fails if the call succeeds. */
export async function errorOf(call: Promise<unknown>): Promise<string> {
  const outcome = await call.then(
    () => undefined,
    (error: unknown) => error,
  );
  if (outcome === undefined) throw new Error('the call succeeded');
  const details = (outcome as Partial<grpc.ServiceError>).details; // anything may be thrown
  return details ?? String(outcome);
}
