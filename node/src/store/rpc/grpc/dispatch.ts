// Finds the method for a request's headers and starts the call, or responds with a status.
import { GrpcStatus } from '../../../foundation/base/errors.ts';
import type { Stream, StreamSink } from '../h2/stream.ts';
import { GrpcCall } from './call.ts';
import type { CallEnvironment, MethodEntry } from './environment.ts';
import { canDecompress } from './request-message.ts';
import { contentSubtype, trailersOnlyBlock } from './status.ts';
import { parseTimeout } from './timeout.ts';

/** Discards input on a stream that already has its response. */
const DISCARDING_SINK: StreamSink = {
  data: () => false,
  frameEnd() {},
  opened() {},
  aborted() {},
  flushed() {},
};

type Head = Stream['head'];

interface Rejection {
  readonly status: GrpcStatus;
  readonly message: string;
  /** 200 unless the request is not valid gRPC. */
  readonly httpStatus?: number;
}

const EXPIRED: Rejection = {
  status: GrpcStatus.DeadlineExceeded,
  message: 'context deadline exceeded',
};

/** The method registry and request router. */
export class Dispatcher {
  private readonly environment: CallEnvironment;
  private readonly methods = new Map<string, MethodEntry>();
  private readonly services = new Set<string>();

  constructor(environment: CallEnvironment) {
    this.environment = environment;
  }

  register(entry: MethodEntry): void {
    this.methods.set(entry.path, entry);
    this.services.add(entry.path.slice(1, entry.path.lastIndexOf('/')));
  }

  methodAt(path: string): MethodEntry | undefined {
    return this.methods.get(path);
  }

  /** Handles a request as gRPC, rejecting it if its content type is not gRPC. */
  dispatch(stream: Stream): void {
    const { head } = stream;
    const subtype = contentSubtype(head.contentType);
    if (subtype === undefined) return reject(stream, '', notGrpc(head));
    const timeoutMs = head.grpcTimeout === undefined ? undefined : parseTimeout(head.grpcTimeout);
    const target =
      protocolViolation(head, timeoutMs) ?? (timeoutMs === 0 ? EXPIRED : this.methodFor(head));
    if ('status' in target) reject(stream, subtype, target);
    else stream.sink = new GrpcCall(this.environment, stream, target, subtype, timeoutMs);
  }

  /** Clients match these texts, to fall back to an older method or to no compression. */
  private methodFor({ path, grpcEncoding }: Head): MethodEntry | Rejection {
    const entry = this.methods.get(path);
    if (entry !== undefined && canDecompress(grpcEncoding)) return entry;
    const message =
      entry === undefined
        ? this.unknownPathText(path)
        : `grpc: Decompressor is not installed for grpc-encoding ${JSON.stringify(grpcEncoding)}`;
    return { status: GrpcStatus.Unimplemented, message };
  }

  private unknownPathText(path: string): string {
    const [, service, method] = /^\/(.*)\/([^/]*)$/s.exec(path) ?? [];
    if (service === undefined) return `the path ${JSON.stringify(path)} is not /SERVICE/METHOD`;
    return this.services.has(service)
      ? `unknown method ${method} for service ${service}`
      : `unknown service ${service}`;
  }
}

function notGrpc({ contentType = '' }: Head): Rejection {
  const message = `the content-type must be application/grpc, not ${JSON.stringify(contentType)}`;
  return { status: GrpcStatus.InvalidArgument, message, httpStatus: 415 };
}

/** Checks the headers that gRPC's PROTOCOL-HTTP2.md requires of a request. */
function protocolViolation(head: Head, timeoutMs: number | undefined): Rejection | undefined {
  if (head.method !== 'POST') return violation(405, `gRPC requires POST, not ${head.method}`);
  if (head.authority === undefined)
    return violation(400, 'the request must name the server in :authority or host');
  if (head.grpcTimeout === undefined || timeoutMs !== undefined) return undefined;
  return violation(
    400,
    `grpc-timeout must be up to 8 digits and a unit (H, M, S, m, u or n), not ${JSON.stringify(head.grpcTimeout)}`,
  );
}

function violation(httpStatus: number, message: string): Rejection {
  return { status: GrpcStatus.Internal, message, httpStatus };
}

function reject(stream: Stream, subtype: string, rejection: Rejection): void {
  const { status, message, httpStatus = 200 } = rejection;
  const { connection } = stream;
  stream.sink = DISCARDING_SINK;
  connection.sender.pushHeaders(
    stream.id,
    trailersOnlyBlock(subtype, status, message, httpStatus),
    true,
  );
  connection.sender.finish(stream);
  connection.callSettled(stream);
}
