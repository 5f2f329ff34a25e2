// Names the permission that a denied request lacked. The cluster reports only "permission denied",
// so the request's keys are compared with the user's roles.
import { keyAfter } from '../../foundation/base/bytes.ts';
import { GrpcStatus } from '../../foundation/base/errors.ts';
import { statusOf } from '../../foundation/client/errors.ts';
import { prefixEnd, type Client } from '../../foundation/client/index.ts';
import { keyLabel } from './key-label.ts';
import { keyBytes, keyText } from './key-text.ts';
import type { Entry, Problem } from './messages.ts';
import type { Parameters } from './parameters.ts';
import { problemOf } from './problems.ts';
import { covers, permittedRanges, type Access, type KeyRange } from './rights.ts';
import { firstKey } from './tree.ts';

/** A transaction reads the keys that it compares, so a conditional write needs both. */
export const READ_WRITE: readonly Access[] = ['read', 'write'];

export const isDenied = (error: unknown): boolean =>
  statusOf(error) === GrpcStatus.PermissionDenied;

/** A denial, with what the request needed. */
export class DeniedError extends Error {
  override readonly name = 'DeniedError';
  readonly accesses: readonly Access[];
  /** A description, if the keys are not known. */
  readonly target: readonly Entry[] | string;

  constructor(accesses: readonly Access[], target: readonly Entry[] | string) {
    super('permission denied');
    this.accesses = accesses;
    this.target = target;
  }
}

export const keyEntries = (keys: readonly Uint8Array[]): Entry[] =>
  keys.map((key) => ({ kind: 'key', key: keyText(key) }));

/** A handler for `catch` that adds what was needed to a denial, and rethrows any other error. */
export const needing =
  (...needs: ConstructorParameters<typeof DeniedError>) =>
  (error: unknown): never => {
    throw isDenied(error) ? new DeniedError(...needs) : error;
  };

interface Caller {
  readonly client: Client;
  readonly user: string;
  readonly signal: AbortSignal;
}

/** Like `problemOf`. A plain denial is that of reading the call's key or prefix. */
export async function detailedProblemOf(
  error: unknown,
  parameters: Parameters | undefined,
  caller: Caller,
): Promise<Problem> {
  const denial = isDenied(error) && parameters !== undefined ? deniedRead(parameters) : error;
  if (!(denial instanceof DeniedError)) return problemOf(error, caller.user);
  const who = caller.user === '' ? 'The current user' : `User ${caller.user}`;
  return {
    kind: 'rights',
    message: `${who} does not have ${await missingText(denial, caller)}.`,
    advice:
      'Ask an administrator to grant it, or start the console as another user: binnacle console --user NAME',
  };
}

function deniedRead(parameters: Parameters): DeniedError | undefined {
  if (parameters.has('key'))
    return new DeniedError(['read'], [{ kind: 'key', key: parameters.text('key') }]);
  if (parameters.has('prefix'))
    return new DeniedError(['read'], [{ kind: 'folder', key: parameters.text('prefix') }]);
  return undefined;
}

async function missingText(
  { accesses, target }: DeniedError,
  { client, user, signal }: Caller,
): Promise<string> {
  const any = `${accesses.join(' or ')} permission on`;
  if (typeof target === 'string') return `${any} ${target}`;
  for (const access of user === '' ? [] : accesses) {
    const ranges = await permittedRanges(client, user, access, signal).catch(() => undefined);
    const missing = ranges && target.find((entry) => !covers(ranges, rangeOf(entry)));
    if (missing !== undefined) return `${access} permission on ${entryText(missing)}`;
  }
  // The roles are unknown, as with a token, or have changed since the denial.
  const others = target.length > 1 ? ', or on another key of this request' : '';
  return `${any} ${entryText(target[0]!)}${others}`;
}

function rangeOf({ kind, key: name }: Entry): KeyRange {
  const key = keyBytes(name);
  return { key: firstKey(key), rangeEnd: kind === 'key' ? keyAfter(key) : prefixEnd(key) };
}

function entryText({ kind, key }: Entry): string {
  if (key === '') return 'all keys';
  return `the ${kind === 'key' ? 'key' : 'prefix'} ${keyLabel(key)}`;
}
