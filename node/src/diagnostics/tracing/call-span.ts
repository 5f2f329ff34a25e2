// The span of one call. It ends with the call's status when the response is sent or the client
// cancels.
import { status as STATUS_NAMES } from '@grpc/grpc-js';
import { type CallContext, GrpcStatus, messageOf } from '../../base/index.ts';
import { asStatusError } from '../../rpc/index.ts';
import type { Span } from './span.ts';

/** Only these statuses mark the span as an error. The others are client errors. */
const SERVER_ERRORS: readonly GrpcStatus[] = [
  GrpcStatus.Unknown,
  GrpcStatus.DeadlineExceeded,
  GrpcStatus.Unimplemented,
  GrpcStatus.Internal,
  GrpcStatus.Unavailable,
  GrpcStatus.DataLoss,
];
/** A call starts slightly before its span does. */
const HEAD_START_MS = 5;

/** The status that a client receives for an error. */
export const statusOf = (error: unknown): GrpcStatus =>
  asStatusError(error)?.status ?? GrpcStatus.Unknown;

export class CallSpan {
  readonly span: Span;
  private readonly release: () => void;

  constructor(span: Span, call: CallContext) {
    this.span = span;
    this.release = call.onCancel(() => {
      const isLate = call.timeoutMs !== undefined && span.ageMs + HEAD_START_MS >= call.timeoutMs;
      if (isLate) this.end(GrpcStatus.DeadlineExceeded, 'context deadline exceeded');
      else this.end(GrpcStatus.Canceled, '');
    });
  }

  succeeded(): void {
    this.release();
    this.end(GrpcStatus.OK, '');
  }

  failed(error: unknown): void {
    this.release();
    this.end(statusOf(error), messageOf(error));
  }

  private end(status: GrpcStatus, message: string): void {
    const { span } = this;
    if (span.endMs !== undefined) return;
    const name = STATUS_NAMES[status] ?? `CODE(${status})`;
    span.attributes = { ...span.attributes, 'rpc.response.status_code': name };
    if (SERVER_ERRORS.includes(status)) span.error = message;
    span.end();
  }
}
