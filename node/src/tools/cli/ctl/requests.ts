// Builds get, put and del requests, both from the command line and from the lines of a transaction.
import { setTimeout } from 'node:timers/promises';
import {
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  SortOrder,
  SortTarget,
} from '../../../foundation/wire/gen/rpc.ts';
import { UnsupportedError, UsageError } from '../../terminal/errors.ts';
import { boolFlag, intFlag, textFlag, type FlagSpec, type Flags } from '../../terminal/flags.ts';
import { leaseIdOf } from './ids.ts';
import { RANGE_FLAGS, keyRangeOf } from './key-range.ts';
import { quoted } from './quoted.ts';

export const PREV_KV = boolFlag('prev-kv', 'Also print the previous key-value pairs.');
export const CONSISTENCY: FlagSpec = {
  ...textFlag('consistency', 'l', 'Read consistency: l (linearizable) or s (serializable).'),
  choices: ['l', 's'],
};

export const GET_FLAGS: readonly FlagSpec[] = [
  ...RANGE_FLAGS,
  intFlag('rev', '0', 'Revision to read at. 0 means the latest revision.'),
  intFlag('limit', '0', 'Maximum number of results. 0 means no limit.'),
  {
    ...textFlag('order', '', 'Direction to sort in: ASCEND or DESCEND.'),
    choices: ['ASCEND', 'DESCEND'],
  },
  {
    ...textFlag('sort-by', '', 'Sort by KEY, VALUE, VERSION, or the CREATE or MODIFY revision.'),
    choices: ['CREATE', 'KEY', 'MODIFY', 'VALUE', 'VERSION'],
  },
  CONSISTENCY,
  boolFlag('keys-only', 'Omit the values.'),
  boolFlag('count-only', 'Get only the number of keys.'),
  boolFlag('print-value-only', 'Omit the keys from the output.'),
  intFlag('min-create-rev', '0', 'Return only keys created at or after this revision.'),
  intFlag(
    'max-create-rev',
    '0',
    'Return only keys created at or before this revision. 0 means no limit.',
  ),
  intFlag('min-mod-rev', '0', 'Return only keys last modified at or after this revision.'),
  intFlag(
    'max-mod-rev',
    '0',
    'Return only keys last modified at or before this revision. 0 means no limit.',
  ),
  boolFlag('stream', 'Stream the response in chunks (requires etcd 3.7 or later).'),
];

export const PUT_FLAGS: readonly FlagSpec[] = [
  textFlag('lease', '0', 'ID of the lease to attach the key to, in hex.'),
  PREV_KV,
  boolFlag('ignore-value', "Keep the key's current value."),
  boolFlag('ignore-lease', "Keep the key's current lease."),
];

export const DELETE_FLAGS: readonly FlagSpec[] = [
  ...RANGE_FLAGS,
  PREV_KV,
  boolFlag('range', 'Delete a range without the warning and the two-second delay.'),
];

const TIME_TO_INTERRUPT_MS = 2_000;

const ORDERS = {
  '': SortOrder.NONE,
  ASCEND: SortOrder.ASCEND,
  DESCEND: SortOrder.DESCEND,
} as const;
const TARGETS = {
  '': SortTarget.KEY,
  CREATE: SortTarget.CREATE,
  KEY: SortTarget.KEY,
  MODIFY: SortTarget.MOD,
  VALUE: SortTarget.VALUE,
  VERSION: SortTarget.VERSION,
} as const;

export function getRequest(args: readonly Uint8Array[], flags: Flags): RangeRequest {
  const keysOnly = flags.bool('keys-only');
  const countOnly = flags.bool('count-only');
  if (keysOnly && countOnly) throw new UsageError('use only one of --keys-only and --count-only');
  const range = { ...keyRangeOf('get', args, flags), ...sortOf(flags) };
  const [minCreateRevision, maxCreateRevision] = between(flags, 'min-create-rev', 'max-create-rev');
  const [minModRevision, maxModRevision] = between(flags, 'min-mod-rev', 'max-mod-rev');
  return RangeRequest.create({
    ...range,
    minCreateRevision,
    maxCreateRevision,
    minModRevision,
    maxModRevision,
    limit: flags.number('limit'),
    revision: flags.number('rev'),
    serializable: isSerializable(flags),
    keysOnly,
    countOnly,
  });
}

export function isSerializable(flags: Flags): boolean {
  return chosen(flags, 'consistency', { l: false, s: true });
}

function sortOf(flags: Flags): Pick<RangeRequest, 'sortOrder' | 'sortTarget'> {
  const sortOrder = chosen(flags, 'order', ORDERS);
  const sortTarget = chosen(flags, 'sort-by', TARGETS);
  // Keys are already stored in ascending order, and an explicit sort would read all of them before
  // applying the limit.
  const isStored = sortTarget === SortTarget.KEY && sortOrder === SortOrder.ASCEND;
  return { sortTarget, sortOrder: isStored ? SortOrder.NONE : sortOrder };
}

const isSame = (one: string, other: string): boolean => one.toUpperCase() === other.toUpperCase();

/**
 * Looks up the flag's value, ignoring case.
 * @throws UnsupportedError for an unknown value
 */
function chosen<Value>(flags: Flags, name: string, values: Readonly<Record<string, Value>>): Value {
  const text = flags.text(name);
  const [, value] = Object.entries(values).find(([word]) => isSame(word, text)) ?? [];
  if (value !== undefined) return value;
  const words = Object.keys(values).filter((word) => word !== '');
  throw new UnsupportedError(
    `invalid argument ${JSON.stringify(text)} for --${name}: it must be one of ${words.join(', ')}`,
  );
}

function between(flags: Flags, least: string, most: string): [min: number, max: number] {
  const min = flags.number(least);
  const max = flags.number(most);
  if (max > 0 && min > max)
    throw new UnsupportedError(`--${least}=${min} is greater than --${most}=${max}`);
  return [min, max];
}

/** @param standardInput reads the value if it is not an argument */
export async function putRequest(
  args: readonly Uint8Array[],
  flags: Flags,
  standardInput: () => Promise<Uint8Array>,
): Promise<PutRequest> {
  const [key, given, ...more] = args;
  const ignoreValue = flags.bool('ignore-value');
  if (key === undefined || more.length > 0 || (ignoreValue && given !== undefined)) {
    throw new UsageError(
      'put needs <key> <value>, or only <key> with --ignore-value or a value on standard input',
    );
  }
  const request = PutRequest.create({
    key,
    lease: leaseIdOf(flags.text('lease')),
    prevKv: flags.bool('prev-kv'),
    ignoreValue,
    ignoreLease: flags.bool('ignore-lease'),
  });
  if (ignoreValue) return request;
  request.value = given ?? (await standardInput());
  // Otherwise an unset shell variable would silently clear the value.
  if (given === undefined && request.value.length === 0) {
    throw new UsageError(
      `put needs a value, but there is no second argument and standard input is empty. To write an empty value, use: put ${quoted(key)} ""`,
    );
  }
  return request;
}

/** A second key without --range may be a mistake, so this warns and leaves time to interrupt. */
export async function deleteRequest(
  args: readonly Uint8Array[],
  flags: Flags,
): Promise<DeleteRangeRequest> {
  const range = keyRangeOf('del', args, flags);
  const [key = '', rangeEnd] = args;
  if (rangeEnd !== undefined && !flags.bool('range')) {
    process.stderr.write(
      `Warning: deleting all keys from ${quoted(key)} up to ${quoted(rangeEnd)} in ${TIME_TO_INTERRUPT_MS / 1000} seconds. Press Ctrl-C to cancel. With --range, there is no wait.\n`,
    );
    await setTimeout(TIME_TO_INTERRUPT_MS);
  }
  return DeleteRangeRequest.create({ ...range, prevKv: flags.bool('prev-kv') });
}
