// A client on its own simulated machine, with one connection per member. Requests and responses are
// encoded as protobuf and served by the member's real handlers.
import { EMPTY_BYTES, GrpcStatus } from '../../../node/src/foundation/base/index.ts';
import { decode, encode, type Method } from '../../../node/src/foundation/wire/index.ts';
import { CallError } from './call-error.ts';
import { Connection } from './connection.ts';
import type { ClientNetwork, ClientScheduler, ServingCluster } from './ports.ts';
import { SimStream } from './stream.ts';

export interface SimClientParts {
  /** The host's name on the network: `client-3`. */
  readonly name: string;
  readonly cluster: ServingCluster;
  readonly network: ClientNetwork;
  readonly scheduler: ClientScheduler;
  /**
   * A handler threw something other than EtcdError or StatusError, which is always a product bug.
   */
  readonly unexpected: (host: string, path: string, error: unknown) => void;
}

export interface CallOptions {
  /** The deadline relative to now, sent as grpc-timeout. Default: none. */
  readonly timeoutMs?: number;
  /** Lower-case names. */
  readonly headers?: Readonly<Record<string, string>>;
}

/** Marks a client that members send away. Calls with other headers wait, as in etcd. */
export const REDIRECTED: Readonly<Record<string, string>> = { 'binnacle-reopens': 'true' };

export class SimClient {
  readonly name: string;
  private readonly parts: SimClientParts;
  private readonly connections = new Map<string, Connection>();

  constructor(parts: SimClientParts) {
    this.parts = parts;
    this.name = parts.name;
  }

  /**
   * A unary call.
   * @throws CallError
   */
  call<Req, Res>(
    host: string,
    method: Method<Req, Res>,
    request: Partial<Req>,
    options: CallOptions = {},
  ): Promise<Res> {
    const first = encode(method.request, method.request.create(request));
    return new Promise((resolve, reject) => {
      let response: Res | undefined;
      this.connectionTo(host).open(startOf(method.path, first, options), {
        onMessage: (bytes) => {
          response = decode(method.response, bytes);
        },
        onEnd: (end) => {
          if (end.status === GrpcStatus.OK && response !== undefined) resolve(response);
          else reject(new CallError(end));
        },
      });
    });
  }

  /** A streaming call. Read it to the end or cancel it. */
  openStream<Req, Res>(
    host: string,
    method: Method<Req, Res>,
    options: CallOptions & { readonly request?: Partial<Req> } = {},
  ): SimStream<Req, Res> {
    const { request } = options;
    const first =
      request === undefined ? EMPTY_BYTES : encode(method.request, method.request.create(request));
    const connection = this.connectionTo(host);
    return new SimStream(method, (events) =>
      connection.open(startOf(method.path, first, options), events),
    );
  }

  /** Closes its connections, which fails all pending calls. */
  close(): void {
    for (const connection of [...this.connections.values()]) connection.close();
  }

  private connectionTo(name: string): Connection {
    let connection = this.connections.get(name);
    if (connection !== undefined) return connection;
    const { network, scheduler, cluster, unexpected } = this.parts;
    connection = new Connection({
      network,
      scheduler,
      client: this.name,
      host: cluster.host(name),
      onClosed: () => this.connections.delete(name),
      unexpected: (path, error) => unexpected(name, path, error),
    });
    this.connections.set(name, connection);
    return connection;
  }
}

function startOf(path: string, first: Uint8Array, options: CallOptions) {
  const { timeoutMs, headers = REDIRECTED } = options;
  return { path, first, timeoutMs, headers };
}
