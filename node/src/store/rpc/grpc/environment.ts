// Types shared by the server and its calls.
import { stackOf } from '../../../foundation/base/index.ts';
import type {
  BidiStreamHandler,
  CallContext,
  ServerStreamHandler,
  UnaryHandler,
} from '../../../foundation/base/call.ts';
import type { ClientCosts } from '../../../foundation/base/client-costs.ts';
import type { GrpcStatus } from '../../../foundation/base/errors.ts';
import type { Logger } from '../../../foundation/base/logger.ts';
import type { Clock } from '../../../foundation/base/world.ts';
import type { Method, MethodKind } from '../../../foundation/wire/codec.ts';
import type { PeerInfo } from '../h2/connection.ts';

/**
 * A method and its handler. Message types are erased because the server treats all methods alike.
 */
export type MethodEntry = {
  readonly path: string;
  readonly method: Method<unknown, unknown>;
} & (
  | { readonly kind: 'unary'; readonly handler: UnaryHandler<unknown, unknown> }
  | { readonly kind: 'serverStream'; readonly handler: ServerStreamHandler<unknown, unknown> }
  | { readonly kind: 'bidiStream'; readonly handler: BidiStreamHandler<unknown, unknown> }
);

/** Metrics hooks. They are called synchronously and must be fast. */
export interface CallObserver {
  /** @param clientVersion see client-version.ts */
  started?(path: string, kind: MethodKind, clientVersion: number): void;
  /** Called once per message. */
  received?(path: string, kind: MethodKind, bytes: number): void;
  sent?(path: string, kind: MethodKind, bytes: number, messages: number): void;
  finished?(
    path: string,
    kind: MethodKind,
    status: GrpcStatus,
    durationMs: number,
    call: CallContext,
  ): void;
}

/** Identifies the client of a call. Called once per call. */
export type ClientOf = (call: CallContext, peer: PeerInfo | undefined) => ClientCosts;

export interface CallEnvironment {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly maxMessageBytes: number;
  readonly observer: CallObserver | undefined;
  /** Undefined disables per-client accounting. */
  readonly clientOf?: ClientOf | undefined;
}

/** Reports a handler error that indicates a bug. */
export function reportUnexpected(environment: CallEnvironment, path: string, error: unknown): void {
  environment.logger.error('unexpected error in a request handler', {
    method: path,
    error: stackOf(error),
  });
}
