// A service is registered with the RPC server as a list of methods and their handlers. The helpers
// below check the message types and then erase them, because the server treats all messages alike.
import type {
  BidiStreamHandler,
  ServerStreamHandler,
  UnaryHandler,
} from '../../foundation/base/call.ts';
import type { Method } from '../../foundation/wire/codec.ts';

interface Erased<Kind extends string, Handler> {
  readonly kind: Kind;
  /** For example `/etcdserverpb.KV/Put`. */
  readonly path: string;
  readonly method: Method<unknown, unknown>;
  readonly handler: Handler;
}

/** A method and its handler. `handler` accepts and returns the message types of `method`. */
export type Registration =
  | Erased<'unary', UnaryHandler<unknown, unknown>>
  | Erased<'serverStream', ServerStreamHandler<unknown, unknown>>
  | Erased<'bidiStream', BidiStreamHandler<unknown, unknown>>;

export function unary<Req, Res>(
  method: Method<Req, Res> & { readonly kind: 'unary' },
  handler: UnaryHandler<Req, Res>,
): Registration {
  return erased(method, handler);
}

export function serverStream<Req, Res>(
  method: Method<Req, Res> & { readonly kind: 'serverStream' },
  handler: ServerStreamHandler<Req, Res>,
): Registration {
  return erased(method, handler);
}

export function bidi<Req, Res>(
  method: Method<Req, Res> & { readonly kind: 'bidiStream' },
  handler: BidiStreamHandler<Req, Res>,
): Registration {
  return erased(method, handler);
}

/** The server uses the method's codecs, so the handler always gets the types that it expects. */
const erased = (method: Method<unknown, unknown>, handler: unknown) =>
  ({ kind: method.kind, path: method.path, method, handler }) as Registration;
