// Writes gateway responses over HTTP: a single object, or one object per line for a stream.
import { GrpcStatus } from '../../../foundation/base/errors.ts';
import type { HttpResponder } from '../http/exchange.ts';
import type { CallOutput } from './json-call.ts';

const HEADERS = { 'Content-Type': 'application/json' } as const;

/** googleapis: google/rpc/code.proto */
const HTTP_STATUS: ReadonlyMap<GrpcStatus, number> = new Map([
  [GrpcStatus.Canceled, 499],
  [GrpcStatus.InvalidArgument, 400],
  [GrpcStatus.DeadlineExceeded, 504],
  [GrpcStatus.NotFound, 404],
  [GrpcStatus.AlreadyExists, 409],
  [GrpcStatus.PermissionDenied, 403],
  [GrpcStatus.Unauthenticated, 401],
  [GrpcStatus.ResourceExhausted, 429],
  [GrpcStatus.FailedPrecondition, 400],
  [GrpcStatus.Aborted, 409],
  [GrpcStatus.OutOfRange, 400],
  [GrpcStatus.Unimplemented, 501],
  [GrpcStatus.Unavailable, 503],
]);

export const errorJson = (status: GrpcStatus, message: string): string =>
  JSON.stringify({ code: status, message });

/** Output of a unary call. */
export class WholeOutput implements CallOutput {
  readonly envelope = ['', ''] as const;
  private readonly responder: HttpResponder;
  private isInPieces = false;

  constructor(responder: HttpResponder) {
    this.responder = responder;
  }

  startPieces(totalBytes: number): void {
    this.isInPieces = true;
    this.responder.start(200, { ...HEADERS, 'content-length': String(totalBytes) });
  }

  send(json: Uint8Array): boolean {
    if (this.isInPieces) return this.responder.write(json);
    this.responder.respond(200, HEADERS, json);
    return true;
  }

  drained(): Promise<void> {
    return this.responder.drained();
  }

  end(): void {
    if (this.isInPieces) this.responder.end();
  }

  fail(status: GrpcStatus, message: string): void {
    respondError(this.responder, status, message, errorJson(status, message));
  }
}

/** Output of a streaming call. */
export class LinesOutput implements CallOutput {
  readonly envelope = ['{"result":', '}\n'] as const;
  private readonly responder: HttpResponder;
  private started = false;

  constructor(responder: HttpResponder) {
    this.responder = responder;
  }

  send(json: Uint8Array): boolean {
    this.start();
    return this.responder.write(json);
  }

  drained(): Promise<void> {
    return this.responder.drained();
  }

  end(): void {
    this.start();
    this.responder.end();
  }

  fail(status: GrpcStatus, message: string): void {
    const line = `{"error":${errorJson(status, message)}}\n`;
    if (!this.started) {
      respondError(this.responder, status, message, line);
      return;
    }
    this.responder.write(line);
    this.responder.end();
  }

  private start(): void {
    if (this.started) return;
    this.started = true;
    this.responder.start(200, HEADERS);
  }
}

function respondError(
  responder: HttpResponder,
  status: GrpcStatus,
  message: string,
  body: string,
): void {
  const headers =
    status === GrpcStatus.Unauthenticated ? { ...HEADERS, 'WWW-Authenticate': message } : HEADERS;
  responder.respond(HTTP_STATUS.get(status) ?? 500, headers, body);
}
