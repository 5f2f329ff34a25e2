// The handler interface for plain HTTP on the gRPC port, such as /health or /v3/kv/range, over both
// HTTP/1.1 and HTTP/2.
import { concatBytes } from '../../../foundation/base/bytes.ts';
import { GrpcStatus, StatusError } from '../../../foundation/base/errors.ts';
import type { Reservation } from '../memory/reservation.ts';
import type { Charge } from '../memory/charge.ts';

/** A request without its body. */
export interface HttpHead {
  readonly method: string;
  /** Path and query, as in `/health?serializable=true`. */
  readonly url: string;
  /** Names are lower case. Repeated fields are joined with `, `. */
  readonly headers: Readonly<Record<string, string | undefined>>;
  readonly remoteAddress: string;
  readonly certificateCommonName: string | undefined;
  /** The request used TLS. */
  readonly isSecure: boolean;
  readonly httpVersion: '1.1' | '2';
  readonly reservation?: Reservation | undefined;
}

export interface HttpRequest extends HttpHead {
  /**
   * Returns the next non-empty part of the body, or undefined at the end.
   * @throws StatusError Canceled if the client disconnects, or ResourceExhausted if the memory
   * budget is exceeded
   */
  read(): Promise<Uint8Array | undefined>;
  /**
   * Charges `bytes` of retained body until the response is complete. A negative value releases
   * them.
   * @throws StatusError ResourceExhausted
   */
  hold(bytes: number): void;
  /** Call once if the response may take indefinitely, as a watch or a lock does. */
  keepOpen?(): void;
}

/** Sends one response, either with `respond` or with `start`, `write` and `end`. */
export interface HttpResponder {
  respond(
    status: number,
    headers: Readonly<Record<string, string>>,
    body: string | Uint8Array,
  ): void;
  /** Starts a streaming response. Unless it has a `content-length`, it has no idle timeout. */
  start(status: number, headers: Readonly<Record<string, string>>): void;
  /**
   * Over HTTP/1.1, each part is one chunk. Returns false if the client is not keeping up; wait for
   * `drained`.
   */
  write(part: string | Uint8Array): boolean;
  drained(): Promise<void>;
  end(): void;
  /** Closes an HTTP/1.1 connection without a response. */
  disconnect?(): void;
  /** Runs once if the client disconnects before the response is complete. */
  onClose(callback: () => void): void;
}

/** A rejection is logged and results in status 500. */
export type HttpHandler = (request: HttpRequest, responder: HttpResponder) => void | Promise<void>;

export const clientDisconnected = (): StatusError =>
  new StatusError(GrpcStatus.Canceled, 'client went away');

export const tooManyRequests = (): StatusError =>
  new StatusError(GrpcStatus.ResourceExhausted, 'etcdserver: too many requests');

/** @throws StatusError ResourceExhausted */
export function addOrReject(charge: Charge, bytes: number): void {
  if (!charge.tryAdd(bytes)) throw tooManyRequests();
}

/**
 * Reads the whole body. With a reservation, it waits for memory instead of failing.
 * @throws StatusError ResourceExhausted if it exceeds `limitBytes`, and any error of `read`
 */
export async function bodyOf(
  request: HttpRequest,
  limitBytes: number,
  reservation?: Reservation,
): Promise<Uint8Array> {
  const parts: Uint8Array[] = [];
  let length = 0;
  reservation?.setReceiving(true);
  await reservation?.reserve(Math.min(Number(request.headers['content-length']) || 0, limitBytes));
  for (let part = await request.read(); part !== undefined; part = await request.read()) {
    length += part.length;
    if (length > limitBytes)
      throw new StatusError(GrpcStatus.ResourceExhausted, 'request body too large');
    if (reservation === undefined) request.hold(part.length);
    else if (length > reservation.bytes) await reservation.reserve(2 * length);
    parts.push(part);
  }
  reservation?.setReceiving(false);
  return parts.length === 1 ? parts[0]! : concatBytes(parts.splice(0));
}
