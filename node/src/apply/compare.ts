// Orders keys by one field, for sorted ranges and for the comparisons of a transaction.
import { EMPTY_BYTES, NO_LEASE, compareBytes } from '../base/index.ts';
import { KeyValue } from '../wire/gen/kv.ts';
import { CompareResult, CompareTarget, SortTarget, type Compare } from '../wire/gen/rpc.ts';

/**
 * A `Compare` stores its operand under the same field name as a `KeyValue`, so `b` can be either.
 */
type Order = (a: KeyValue, b: KeyValue | Compare) => number;

const FIELDS = {
  KEY: (a, b) => compareBytes(a.key, b.key),
  VALUE: (a, b) => compareBytes(a.value, b.value ?? EMPTY_BYTES),
  VERSION: (a, b) => a.version - (b.version ?? 0),
  CREATE: (a, b) => a.createRevision - (b.createRevision ?? 0),
  MOD: (a, b) => a.modRevision - (b.modRevision ?? 0),
  LEASE: (a, b) => Number(a.lease - (b.lease ?? NO_LEASE)),
} satisfies Record<string, Order>;

const byTarget = (targets: Readonly<Record<string, number>>) =>
  new Map(Object.entries(FIELDS).map(([name, order]) => [targets[name], order]));
const SORTED = byTarget(SortTarget);
const COMPARED = byTarget(CompareTarget);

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

export const ascendingBy = (sortTarget: number): Order => SORTED.get(sortTarget) ?? FIELDS.KEY;

/**
 * A missing key has no value, and zero in its other fields. As in etcd, an unknown field equals any
 * operand, and an unknown operator always holds.
 */
export function holds(compare: Compare, kv: KeyValue | undefined): boolean {
  if (kv === undefined && compare.target === CompareTarget.VALUE) return false;
  const order = COMPARED.get(compare.target)?.(kv ?? ZEROS, compare) ?? 0;
  return TRUTH[compare.result]?.[Math.sign(order) + 1] ?? true;
}
