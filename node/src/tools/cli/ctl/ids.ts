// Parses the hexadecimal IDs used on the command line.
import { parseId } from '../../../foundation/base/index.ts';
import { UsageError } from '../../terminal/errors.ts';

/** @throws UsageError */
export function leaseIdOf(text: string): bigint {
  const [, sign, digits] = /^([+-]?)([0-9a-fA-F]{1,16})$/.exec(text) ?? [];
  if (digits === undefined) {
    throw new UsageError(
      `invalid lease ID ${JSON.stringify(text)}: use the hexadecimal ID that "lease list" prints`,
    );
  }
  return BigInt.asIntN(64, BigInt(`0x${digits}`) * (sign === '-' ? -1n : 1n));
}

/** @throws UsageError */
export function memberIdOf(text: string): bigint {
  const id = parseId(text);
  if (id !== undefined) return id;
  throw new UsageError(
    `invalid member ID ${JSON.stringify(text)}: use the hexadecimal ID that "member list" prints`,
  );
}
