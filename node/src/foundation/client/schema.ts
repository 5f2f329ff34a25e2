// Typed JSON values, validated through the interface of standardschema.dev.
import { messageOf } from '../base/index.ts';

interface Issue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
}

type Verdict<T> =
  { readonly value: T; readonly issues?: undefined } | { readonly issues: readonly Issue[] };

/**
 * A Standard Schema, as zod, Valibot and ArkType create. It turns the stored `Input` into an
 * `Output`.
 */
export interface Schema<Output, Input = unknown> {
  readonly '~standard': {
    readonly validate: (value: unknown) => Verdict<Output> | Promise<Verdict<Output>>;
    readonly types?: { readonly input: Input; readonly output: Output } | undefined;
  };
}

/** A value is not JSON, or its schema rejects it. */
export class InvalidValueError extends Error {
  readonly key: string;

  constructor(key: string, reason: string) {
    super(`the value of ${JSON.stringify(key)} is invalid: ${reason}`);
    this.name = 'InvalidValueError';
    this.key = key;
  }
}

function issueText({ path = [], message }: Issue): string {
  const names = path.map((part) => String(typeof part === 'object' ? part.key : part));
  return names.length === 0 ? message : `${names.join('.')}: ${message}`;
}

/** @throws InvalidValueError, also if the schema throws */
export async function parseValue<T>(key: string, text: string, schema: Schema<T>): Promise<T> {
  let verdict: Verdict<T>;
  try {
    verdict = await schema['~standard'].validate(JSON.parse(text));
  } catch (error) {
    throw new InvalidValueError(key, messageOf(error));
  }
  if (verdict.issues) throw new InvalidValueError(key, verdict.issues.map(issueText).join('; '));
  return verdict.value;
}
