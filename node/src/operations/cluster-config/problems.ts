// Turns schema issues into one message per key, with suggestions for misspelled keys.
import type { z } from 'zod';
import { OTHER_CHARTS } from './other-charts.ts';
import { clusterShape } from './shape.ts';

export interface ConfigProblem {
  readonly at: readonly (string | number)[];
  readonly message: string;
}

/**
 * Returns one problem per key, because zod reports all unknown keys of an object as one issue.
 * @param schema the schema that reported the issue
 */
export function problemsOf(
  issue: z.core.$ZodIssue,
  schema: z.core.$ZodType = clusterShape,
): ConfigProblem[] {
  const at = issue.path as (string | number)[]; // configuration paths contain no symbols
  if (issue.code !== 'unrecognized_keys') return [{ at, message: issue.message }];
  return issue.keys.map((key) => ({
    at: [...at, key],
    message: unknownKey([...at, key].join('.'), suggestion(key, knownKeys(schema, at))),
  }));
}

function unknownKey(path: string, suggested: string): string {
  const advice = OTHER_CHARTS[path];
  if (advice !== undefined) return `is a key from another chart: ${advice}`;
  return `unknown key; ${suggested}`;
}

/** Suggests a replacement for an unknown key. */
export function suggestion(key: string, known: readonly string[]): string {
  const closest = known.find((each) => distance(each.toLowerCase(), key.toLowerCase()) <= 2);
  if (closest !== undefined) return `did you mean ${closest}?`;
  return `remove it, or use one of ${known.join(', ')}`;
}

function knownKeys(schema: z.core.$ZodType, parent: readonly (string | number)[]): string[] {
  let at: z.core.$ZodType | undefined = schema;
  for (const key of parent) at = shapeOf(at, key)[key];
  return Object.keys(shapeOf(at));
}

/** The keys of a section. A list or a map has only `entry`. */
function shapeOf(
  schema: z.core.$ZodType | undefined,
  entry: string | number = 0,
): Readonly<Record<string, z.core.$ZodType>> {
  // The union covers every schema.
  const definition = (schema as z.core.$ZodTypes | undefined)?._zod.def;
  switch (definition?.type) {
    case 'object':
      return definition.shape;
    case 'default':
    case 'prefault':
    case 'optional':
      return shapeOf(definition.innerType, entry);
    case 'array':
      return { [entry]: definition.element };
    case 'record':
      return { [entry]: definition.valueType };
    default:
      return {};
  }
}

/** Levenshtein's distance. */
function distance(a: string, b: string): number {
  let previous = Array.from({ length: b.length + 1 }, (_, index) => index);
  for (let i = 1; i <= a.length; i++) {
    const current = [i];
    for (let j = 1; j <= b.length; j++) {
      const replaced = previous[j - 1]! + (a[i - 1] === b[j - 1] ? 0 : 1);
      current.push(Math.min(replaced, previous[j]! + 1, current[j - 1]! + 1));
    }
    previous = current;
  }
  return previous[b.length]!;
}
