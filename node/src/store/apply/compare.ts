// Evaluates one comparison of a transaction for one key.
import { EMPTY_BYTES, NO_LEASE, compareBytes } from '../../foundation/base/index.ts';
import { KeyValue } from '../../foundation/wire/gen/kv.ts';
import { CompareResult, CompareTarget, type Compare } from '../../foundation/wire/gen/rpc.ts';

/** By target: the sign of the key's field minus the operand. */
const ORDERS: Readonly<Record<number, (kv: KeyValue, operand: Compare) => number>> = {
  [CompareTarget.VALUE]: (kv, { value = EMPTY_BYTES }) => compareBytes(kv.value, value),
  [CompareTarget.VERSION]: (kv, { version = 0 }) => kv.version - version,
  [CompareTarget.CREATE]: (kv, { createRevision = 0 }) => kv.createRevision - createRevision,
  [CompareTarget.MOD]: (kv, { modRevision = 0 }) => kv.modRevision - modRevision,
  [CompareTarget.LEASE]: (kv, { lease = NO_LEASE }) => Number(kv.lease - lease),
};

/**
 * For each operator: whether it holds if the field is less than, equal to, or greater than the
 * operand.
 */
const TRUTH: Readonly<Record<number, readonly boolean[]>> = {
  [CompareResult.LESS]: [true, false, false],
  [CompareResult.EQUAL]: [false, true, false],
  [CompareResult.GREATER]: [false, false, true],
  [CompareResult.NOT_EQUAL]: [true, false, true],
};
const ZEROS = KeyValue.create();

/**
 * A missing key has no value, and zero in its other fields. As in etcd, an unknown field equals any
 * operand, and an unknown operator always holds.
 */
export function holds(compare: Compare, kv: KeyValue | undefined): boolean {
  if (kv === undefined && compare.target === CompareTarget.VALUE) return false;
  const order = ORDERS[compare.target]?.(kv ?? ZEROS, compare) ?? 0;
  return TRUTH[compare.result]?.[Math.sign(order) + 1] ?? true;
}
