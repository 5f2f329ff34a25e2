// The errors of an import, which name their place in the file.
import { GrpcStatus, isEtcdError } from '../../foundation/base/errors.ts';
import { messageOf } from '../../foundation/base/thrown.ts';
import { statusOf } from '../../foundation/client/errors.ts';

const FORMATS =
  'Import the output of `binnacle backup export` or `etcdctl get -w json`, a JSON or YAML map of keys to values, or one line of JSON per key, such as {"key": "greeting", "value": "hello"}.';

/** The message and the advice are whole sentences. */
export class ImportError extends Error {
  override readonly name = 'ImportError';
  /** `file`: the file must be fixed. `conflict`: the same file can be imported again. */
  readonly kind: 'file' | 'conflict';
  readonly advice: string;

  constructor(kind: ImportError['kind'], message: string, advice: string) {
    super(message);
    this.kind = kind;
    this.advice = advice;
  }
}

export interface Place {
  readonly line: number;
  /** The position in an array, from 1, because etcdctl prints all keys on one line. */
  readonly entry?: number;
}

/** `line 3 of the file`, or `line 1 of the file (entry 3)` */
export const placeText = ({ line, entry }: Place): string =>
  `line ${line} of the file${entry === undefined ? '' : ` (entry ${entry})`}`;

/** @param problem starts with a verb */
export const invalidAt = (place: Place, problem: string, advice = FORMATS): ImportError =>
  new ImportError('file', `${placeText(place).replace('l', 'L')} ${problem}.`, advice);

/** Matches the member's request size limit, and gRPC's slightly higher one. */
export const isTooLarge = (error: unknown): boolean =>
  isEtcdError(error, 'RequestTooLarge') ||
  (statusOf(error) === GrpcStatus.ResourceExhausted && /larger than max/.test(messageOf(error)));
