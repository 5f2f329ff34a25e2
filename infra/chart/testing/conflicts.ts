// Values that break each rule of the table of conflicts.
import {
  CONFLICTS,
  POD_CONFLICTS,
  holds,
  type Condition,
  type Conflict,
} from '../../../node/src/operations/cluster-config/conflicts.ts';
import { clusterShape } from '../../../node/src/operations/cluster-config/index.ts';
import { valuesAt, type Values } from './helm.ts';

export const ALL_CONFLICTS = [...CONFLICTS, ...POD_CONFLICTS];

/** Each key accepts at least one of these, besides the value that a condition excludes. */
const SAMPLES = [
  ...['abc', '/abc', 2, '2026-11-21T07:00:00Z', '20261121T070000Z-0a1b2c', '0001-0a1b2c3d'],
  ...['mutual', 'volume', 'gcs', 'AES256'],
];

/** @throws Error if no valid value meets the condition, for example because the key is unknown */
function valueFor(path: string, condition: Condition): unknown {
  const value = ('is' in condition ? [condition.is] : SAMPLES).find(
    (one) => holds(condition, one) && clusterShape.safeParse(valuesAt([[path, one]])).success,
  );
  if (value === undefined) throw new Error(`${path} has no value for ${JSON.stringify(condition)}`);
  return value;
}

export const valuesBreaking = ({ when }: Conflict): Values =>
  valuesAt(Object.entries(when).map(([path, condition]) => [path, valueFor(path, condition)]));
