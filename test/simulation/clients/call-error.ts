// How a call failed, and what a client can safely conclude from that.
import { GrpcStatus, errorCodeFromText } from '../../../node/src/foundation/base/index.ts';

/** How a call ended, as reported by its connection. */
export interface CallEnd {
  readonly status: GrpcStatus;
  readonly text: string;
  /** True if the member sent the status. Otherwise the client gave up or lost the connection. */
  readonly fromMember: boolean;
  /** Whether the request was sent. */
  readonly sent: boolean;
}

/**
 * refused: it definitely never reached a handler. answered: the member's error proves that it had
 * no effect.
 */
export type FailedOutcome = 'refused' | 'answered' | 'unknown';

/** With these statuses the request may have been proposed. */
const UNSURE: ReadonlySet<GrpcStatus> = new Set([
  GrpcStatus.Canceled,
  GrpcStatus.Unknown,
  GrpcStatus.DeadlineExceeded,
  GrpcStatus.Aborted,
  GrpcStatus.Internal,
  GrpcStatus.Unavailable,
]);

/** Errors with status Unknown that locks and elections return without changing anything. */
const RECIPE_REFUSALS: ReadonlySet<string> = new Set([
  'election: no leader',
  'election: not leader',
  'mutex: session is expired',
]);

export class CallError extends Error {
  readonly code: GrpcStatus;
  readonly outcome: FailedOutcome;

  constructor(end: CallEnd) {
    super(end.text);
    this.name = 'CallError';
    this.code = end.status;
    this.outcome = outcomeOf(end);
  }
}

function outcomeOf({ status, text, fromMember, sent }: CallEnd): FailedOutcome {
  if (!fromMember) return sent ? 'unknown' : 'refused';
  // Only the guard in front of the handlers returns this for a unary call.
  const isGuard = status === GrpcStatus.Unavailable && errorCodeFromText(text) === 'NoLeader';
  if (isGuard || RECIPE_REFUSALS.has(text)) return 'answered';
  return UNSURE.has(status) ? 'unknown' : 'answered';
}
