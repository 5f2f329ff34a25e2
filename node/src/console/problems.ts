// From an error of the client to what the page says: what happened, and what helps.
import { EtcdError, GrpcStatus, StatusError, isEtcdError } from '../base/errors.ts';
import { messageOf } from '../base/thrown.ts';
import { isWithoutQuorum } from './cluster-reads.ts';
import type { Problem } from './messages.ts';
import { Refusal } from './parameters.ts';

export function problemOf(error: unknown, user: string): Problem {
  if (error instanceof Refusal) return error.problem;
  const message = messageOf(error);
  if (statusOf(error) === GrpcStatus.PermissionDenied) {
    const who = user === '' ? 'Who opened this console' : `User ${user}`;
    return {
      kind: 'rights',
      message: `${who} has no right to this.`,
      advice:
        'Open a prefix that you may read, or start the console as another user: binnacle console --user NAME',
    };
  }
  if (statusOf(error) === GrpcStatus.Unauthenticated || isEtcdError(error, 'AuthFailed'))
    return {
      kind: 'rights',
      message: `The cluster does not take this login: ${message}`,
      advice: 'Start the console again with --user NAME, or with --cert and --key.',
    };
  if (isEtcdError(error, 'UserEmpty'))
    return {
      kind: 'rights',
      message: 'The cluster asks who you are.',
      advice: 'Start the console again with --user NAME, or with --cert and --key.',
    };
  if (isWithoutQuorum(error))
    return {
      kind: 'quorum',
      message: `The cluster does not answer: ${message}`,
      advice: 'Health says which members are there, and what to do.',
    };
  if (isEtcdError(error, 'Compacted'))
    return { kind: 'other', message: 'That revision has been compacted away.' };
  return { kind: 'other', message };
}

function statusOf(error: unknown): GrpcStatus | undefined {
  return error instanceof EtcdError || error instanceof StatusError ? error.status : undefined;
}
