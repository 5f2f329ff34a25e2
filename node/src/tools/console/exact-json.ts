// Parses JSON and writes YAML without rounding numbers.
import { stringify, type ScalarTag } from 'yaml';

/** ECMAScript's source text access is not in TypeScript's library yet. */
const EXACT = JSON as unknown as {
  parse(text: string, revive: (name: string, value: unknown, at: Source) => unknown): unknown;
  rawJSON(text: string): object;
  isRawJSON(value: unknown): boolean;
};

interface Source {
  readonly source: string;
}

/** A number that a double would change is kept as text, which JSON.stringify writes unchanged. */
export const exactJson = (text: string): unknown =>
  EXACT.parse(text, (_, value, { source }) =>
    typeof value === 'number' && String(value) !== source ? EXACT.rawJSON(source) : value,
  );

const EXACT_NUMBER: ScalarTag = {
  tag: 'tag:yaml.org,2002:float',
  default: true,
  identify: EXACT.isRawJSON,
  resolve: Number,
  stringify: ({ value }) => JSON.stringify(value),
};

/** Quotes `yes` and `on`, which are booleans for Kubernetes and other readers of YAML 1.1. */
export const yamlOf = (value: unknown): string =>
  stringify(value, {
    lineWidth: 0,
    aliasDuplicateObjects: false,
    compat: 'yaml-1.1',
    customTags: [EXACT_NUMBER],
  });
