// Validates the JSON records that jobs and commands read, with errors that name the field. It loads
// zod, so members and `ctl` must not import it.
import { z } from 'zod';
import { messageOf } from '../base/index.ts';

const MAX_SHOWN_CHARACTERS = 80;

const TYPE_NAMES: Readonly<Record<string, string>> = {
  string: 'a string',
  number: 'a number',
  int: 'an integer',
  boolean: 'true or false',
  array: 'a list',
  object: 'an object',
  record: 'an object',
};

/** The message is about the first invalid field, and does not name the file. */
export class RecordError extends Error {
  override name = 'RecordError';
}

export function integerFrom(least: number): z.ZodNumber {
  const expected = `an integer of at least ${least}`;
  return z.number(expected).refine((value) => Number.isInteger(value) && value >= least, expected);
}

/**
 * @param schema its own messages complete "must be …"
 * @throws RecordError
 */
export function parseJsonRecord<T>(schema: z.ZodType<T>, text: string): T {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (error) {
    throw new RecordError(`is not valid JSON: ${messageOf(error)}`);
  }
  const result = schema.safeParse(value, { error: expectationOf });
  if (result.success) return result.data;
  const { path, message } = result.error.issues[0]!;
  const found = path.reduce<unknown>((inner, key) => Reflect.get(Object(inner), key), value);
  throw new RecordError(
    `${path.join('.') || 'the file'} is ${show(found)}, but must be ${message}`,
  );
}

/** For records that have a fallback. Undefined if the text is missing or invalid. */
export function jsonRecordIn<T>(schema: z.ZodType<T>, text: string | undefined): T | undefined {
  try {
    return parseJsonRecord(schema, text ?? '');
  } catch (error) {
    if (error instanceof RecordError) return undefined;
    throw error;
  }
}

function expectationOf(issue: z.core.$ZodRawIssue): string {
  if (issue.code === 'invalid_type') return TYPE_NAMES[issue.expected] ?? issue.expected;
  if (issue.code !== 'invalid_value') return issue.code.startsWith('too_') ? 'in range' : 'valid';
  return `${issue.values.length > 1 ? 'one of ' : ''}${issue.values.map(String).join(', ')}`;
}

function show(value: unknown): string {
  if (value === undefined) return 'missing';
  // Serializing a deeply nested value would overflow the stack.
  if (typeof value === 'object' && value !== null)
    return Array.isArray(value) ? 'a list' : 'an object';
  const text = JSON.stringify(value);
  return text.length > MAX_SHOWN_CHARACTERS ? `${text.slice(0, MAX_SHOWN_CHARACTERS)}…` : text;
}
