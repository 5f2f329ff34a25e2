// Readable messages for timeouts and lost connections, which grpc-js describes in terms of its
// internals.
import { GrpcStatus, StatusError } from '../base/errors.ts';
import { messageOf } from '../base/thrown.ts';
import { connectReason } from './connect-reason.ts';

const LOST_CONNECTION_TEXTS = [
  'Connection dropped',
  'Call cancelled',
  'Received RST_STREAM',
  '(?:read|write) E[A-Z]+',
  'Write error',
  'Stream refused',
  'Received GOAWAY',
];
const LOST_CONNECTION = new RegExp(`^(?:${LOST_CONNECTION_TEXTS.join('|')})`, 'i');

export function plainMessageOf(error: unknown): string {
  const message = messageOf(error);
  if (!(error instanceof StatusError)) return message;
  if (error.status === GrpcStatus.DeadlineExceeded) return 'the request timed out';
  if (LOST_CONNECTION.test(message)) return 'the connection to the member was lost';
  return connectReason(message);
}
