// Converts client errors into messages and advice for the page.
import { GrpcStatus, isEtcdError } from '../../foundation/base/errors.ts';
import { statusOf } from '../../foundation/client/errors.ts';
import { plainMessageOf } from '../../foundation/client/plain-message.ts';
import { ImportError, isTooLarge } from '../key-import/index.ts';
import { isAuditFailure, isWithoutQuorum } from './cluster-reads.ts';
import type { Problem } from './messages.ts';
import { RequestError } from './parameters.ts';

export function problemOf(error: unknown, user: string): Problem {
  if (error instanceof RequestError) return error.problem;
  if (error instanceof ImportError) {
    const { kind, message, advice } = error;
    return { kind: kind === 'conflict' ? 'changed' : 'request', message, advice };
  }
  const message = plainMessageOf(error);
  if (statusOf(error) === GrpcStatus.PermissionDenied) {
    const who = user === '' ? 'The current user' : `User ${user}`;
    return {
      kind: 'rights',
      message: `${who} does not have permission for this operation.`,
      advice:
        'Open a prefix that you can read, or start the console as another user: binnacle console --user NAME',
    };
  }
  if (statusOf(error) === GrpcStatus.Unauthenticated || isEtcdError(error, 'AuthFailed'))
    return {
      kind: 'rights',
      message: `Authentication failed: ${message}`,
      advice: 'Restart the console with --user NAME, or with --cert and --key.',
    };
  if (isEtcdError(error, 'UserEmpty'))
    return {
      kind: 'rights',
      message: 'The cluster requires authentication.',
      advice: 'Restart the console with --user NAME, or with --cert and --key.',
    };
  if (isAuditFailure(error))
    return {
      kind: 'other',
      message: `The member rejected the request: ${message}`,
      advice: 'The Health page shows what to do.',
    };
  if (isWithoutQuorum(error))
    return {
      kind: 'quorum',
      message: `The cluster is unavailable: ${message.replace(/^etcdserver: /, '')}`,
      advice:
        'The Health page shows which members are up, and what to do. A change that timed out may still be applied.',
    };
  if (isTooLarge(error))
    return {
      kind: 'request',
      message: 'The value is too large for the cluster.',
      advice: 'Make it smaller, or raise --max-request-bytes on the members (1.5 MiB by default).',
    };
  if (isEtcdError(error, 'NoSpace'))
    return {
      kind: 'other',
      message: 'The database is full, or this prefix has reached its quota.',
      advice: 'Delete keys that you no longer need. The Usage page shows what is using the space.',
    };
  if (isEtcdError(error, 'Compacted'))
    return { kind: 'other', message: 'That revision has been compacted.' };
  return { kind: 'other', message };
}
