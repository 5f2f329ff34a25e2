// What a takeover cannot keep, or does not know. Each finding stops it until the user accepts it.
import type { KubernetesObject } from '../../operations/kubernetes/index.ts';

export interface Finding {
  /** For `--accept`. */
  readonly name: string;
  readonly text: string;
  /** It is about an object that the upgrade deletes, unless the user's values have it too. */
  readonly isDeleted?: boolean;
}

/** The result of converting one part of an installation. What it omits has no effect. */
export interface Conversion {
  /** For Binnacle's chart. */
  readonly values?: Values;
  readonly findings?: readonly Finding[];
  /** Changes that the plan mentions, and that need no decision. */
  readonly notes?: readonly string[];
}

export type Values = Readonly<Record<string, unknown>>;

export const isMap = (value: unknown): value is Values =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** Whether a field or a value requests nothing. */
export function isUnset(value: unknown): boolean {
  if (isMap(value) || Array.isArray(value)) return Object.values(value).every(isUnset);
  return value === undefined || value === null || value === '' || value === false;
}

export const idOf = ({ kind = '', metadata }: KubernetesObject): string =>
  `${kind}/${metadata.name ?? ''}`;

/** A finding for each field of `object` that is set, and is not among those that the caller knows. */
export function unknownFields(prefix: string, object: object, known: readonly string[]): Finding[] {
  return Object.entries(object)
    .filter(([field, value]) => !known.includes(field) && !isUnset(value))
    .map(([field]) => ({ name: `${prefix}.${field}`, text: 'This field is not carried over' }));
}

export const pick = (object: object, fields: readonly string[]): Values =>
  Object.fromEntries(Object.entries(object).filter(([field]) => fields.includes(field)));

/** Merges maps at any depth, as Helm does. `join` combines two lists. */
export function merged(
  base: Values,
  more: Values,
  join = (_: unknown[], later: unknown[]): unknown[] => later,
): Values {
  const result: Record<string, unknown> = { ...base };
  for (const [key, value] of Object.entries(more)) {
    const before = result[key];
    if (isMap(before) && isMap(value)) result[key] = merged(before, value, join);
    else if (Array.isArray(before) && Array.isArray(value)) result[key] = join(before, value);
    else if (value !== undefined) result[key] = value;
  }
  return result;
}

export function combined(parts: readonly Conversion[]): Required<Conversion> {
  const concatenated = (earlier: unknown[], later: unknown[]) => [...earlier, ...later];
  return {
    values: parts.reduce<Values>((all, { values = {} }) => merged(all, values, concatenated), {}),
    findings: parts.flatMap(({ findings = [] }) => findings),
    notes: parts.flatMap(({ notes = [] }) => notes),
  };
}

export const valueAt = (values: unknown, path: readonly string[]): unknown =>
  path.reduce((inner, key) => (isMap(inner) ? inner[key] : undefined), values);

export const nestedAt = (path: readonly string[], values: Values): Values =>
  path.reduceRight((inner, key) => ({ [key]: inner }), values);
