// Parses the key selection of a command: one key, a range, a prefix, or all keys from a given key.
import type { KeyRange } from '../../../foundation/base/index.ts';
import { prefixEnd } from '../../../foundation/client/index.ts';
import { UsageError } from '../../terminal/errors.ts';
import { boolFlag, type FlagSpec, type Flags } from '../../terminal/flags.ts';

export const PREFIX = boolFlag('prefix', 'Select all keys with the given prefix.');
const FROM_KEY = boolFlag('from-key', 'Select the given key and every key that sorts after it.');
/** The flags that `keyRangeOf` reads. */
export const RANGE_FLAGS: readonly FlagSpec[] = [PREFIX, FROM_KEY];

const ZERO = Uint8Array.of(0);
const NOTHING = new Uint8Array();

/** @throws UsageError if the arguments and flags conflict */
export function keyRangeOf(command: string, args: readonly Uint8Array[], flags: Flags): KeyRange {
  const [key, rangeEnd, ...more] = args;
  if (key === undefined || more.length > 0) {
    throw new UsageError(`${command} needs one or two arguments: <key> [range_end]`);
  }
  const prefix = flags.bool('prefix');
  const fromKey = flags.bool('from-key');
  if (prefix && fromKey) throw new UsageError('use only one of --prefix and --from-key');
  if (!prefix && !fromKey) return { key, rangeEnd: rangeEnd ?? NOTHING };
  if (rangeEnd !== undefined)
    throw new UsageError(
      `--${prefix ? 'prefix' : 'from-key'} sets the end of the range; remove the second key or the flag`,
    );
  if (key.length === 0) return { key: ZERO, rangeEnd: ZERO };
  return { key, rangeEnd: prefix ? prefixEnd(key) : ZERO };
}
