// Wraps a method so that each sampled call gets a span. Other calls pass through.
import { status as STATUS_NAMES } from '@grpc/grpc-js';
import { GrpcStatus, messageOf } from '../../../foundation/base/index.ts';
import { interceptMethod, type Registration } from '../../api/index.ts';
import { asStatusError } from '../../rpc/index.ts';
import { currentSpan } from './proposal-spans.ts';
import type { Span } from './span.ts';
import { streamSpansOf } from './stream-spans.ts';
import type { Tracer } from './tracer.ts';
import { workOfCall } from './work.ts';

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
const statusOf = (error: unknown): GrpcStatus => asStatusError(error)?.status ?? GrpcStatus.Unknown;

export function tracedMethod(method: Registration, tracer: Tracer): Registration {
  return interceptMethod(method, (call, request) => {
    const span = tracer.begin(call);
    if (span === undefined) return undefined;
    const release = call.onCancel(() => {
      const isLate = call.timeoutMs !== undefined && span.ageMs + HEAD_START_MS >= call.timeoutMs;
      if (isLate) endCall(span, GrpcStatus.DeadlineExceeded, 'context deadline exceeded');
      else endCall(span, GrpcStatus.Canceled, '');
    });
    const work = request === undefined ? undefined : workSpan(span, call.path, request);
    const stream = streamSpansOf(call.path, span);
    return {
      within: (handler, message) => currentSpan.run(work ?? span, handler, message, call),
      requested: (message) => stream?.requested(message),
      responded: (response) => stream?.responded(response),
      completed() {
        work?.end();
        release();
        endCall(span, GrpcStatus.OK, '');
        stream?.ended();
      },
      failed(error) {
        if (!isValidationError(error)) work?.end();
        release();
        endCall(span, statusOf(error), messageOf(error));
        stream?.ended();
      },
    };
  });
}

/** A call's span ends when the response is sent or the client cancels, whichever comes first. */
function endCall(span: Span, status: GrpcStatus, message: string): void {
  if (span.endMs !== undefined) return;
  const name = STATUS_NAMES[status] ?? `CODE(${status})`;
  span.attributes = { ...span.attributes, 'rpc.response.status_code': name };
  if (SERVER_ERRORS.includes(status)) span.error = message;
  span.end();
}

function workSpan(parent: Span, path: string, request: unknown): Span | undefined {
  const work = workOfCall(path, request);
  return work && parent.child(work.name, work.attributes);
}

/** Whether the request failed validation before any work was done. */
function isValidationError(error: unknown): boolean {
  const status = statusOf(error);
  return status === GrpcStatus.InvalidArgument || status === GrpcStatus.FailedPrecondition;
}
