// Server options, named as in etcd where possible.
import type { Logger } from '../../foundation/base/logger.ts';
import type { Clock } from '../../foundation/base/world.ts';
import type {
  ConnectionBudget,
  PortKind,
} from '../../foundation/platform/connections/connection-budget.ts';
import type { CallObserver, ClientOf } from './grpc/environment.ts';
import type { HttpAccess } from './http/access.ts';
import type { HttpHandler } from './http/exchange.ts';
import type { ReadSendQueues } from './memory/send-queues.ts';
import type { SlowCallFields } from './slow-calls.ts';

/** How far a gRPC message may exceed --max-request-bytes. */
export const grpcOverheadBytes = 512 * 1024;

export interface RpcServerOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  /** --max-request-bytes. */
  readonly maxRequestBytes: number;
  /**
   * --max-concurrent-streams: open streams and running handlers per connection. Default: 0, limited
   * only by memory.
   */
  readonly maxConcurrentStreams?: number;
  /** --grpc-keepalive-min-time. Default 5 s. */
  readonly keepaliveMinTimeMs?: number;
  /** --grpc-keepalive-interval. Default 2 h; 0 disables server pings. */
  readonly keepaliveIntervalMs?: number;
  /** --grpc-keepalive-timeout. Default 20 s. */
  readonly keepaliveTimeoutMs?: number;
  /** The memory that is currently available for connections and their calls. */
  readonly headroomBytes?: () => number;
  /** What calls may hold even without headroom. Default: a share of the process's memory. */
  readonly heldBytes?: number;
  /** Default: from the kernel. */
  readonly readSendQueues?: ReadSendQueues;
  /** Whose share of the connections this server uses. Default: `client`. */
  readonly port?: PortKind;
  /** Default: the budget of the process. */
  readonly connectionBudget?: ConnectionBudget;
  /** Handles plain HTTP/1.1 and HTTP/2 requests. */
  readonly http1?: HttpHandler;
  /** Access control for plain HTTP. Default: any host, and no cross-origin requests. */
  readonly httpAccess?: HttpAccess;
  /** Also serve the methods as JSON under /v3/; see gateway/. */
  readonly servesJson?: boolean;
  /** Receives the header fields of each HTTP/2 request, for tracing. */
  readonly onRequestFields?: (
    fields: readonly { readonly name: string; readonly value: string }[],
  ) => void;
  readonly observer?: CallObserver;
  /** Attributes each call's costs to a client. Default: no accounting. */
  readonly clientOf?: ClientOf | undefined;
  /** --warning-unary-request-duration: slower calls are logged. Default: disabled. */
  readonly warningUnaryRequestMs?: number;
  readonly slowCallFields?: SlowCallFields;
}
