// Which keys a set of configurations leaves at their defaults, and configurations that set them.
import { isDeepStrictEqual } from 'node:util';
import {
  clusterSchema,
  type ClusterConfigInput,
} from '../../../node/src/operations/cluster-config/index.ts';
import { clusterObjects } from '../../objects/index.ts';
import { shownProperties, type JsonSchema } from '../schema.ts';

type Input = ClusterConfigInput;

interface Key {
  readonly path: string;
  readonly schema: JsonSchema;
}

const DEFAULTS = clusterSchema.parse({});

/** The keys that the chart and the Pulumi program have in common. */
const KEYS: readonly Key[] = shownProperties()
  .filter(([section]) => section in clusterSchema.shape)
  .flatMap(([path, schema]) => leavesOf({ path, schema }));

/** The keys that no configuration sets to a value other than the default. */
export function unusedKeys(inputs: readonly Input[]): string[] {
  return KEYS.map(({ path }) => path).filter((path) => !isSetInAny(inputs, path));
}

/**
 * Configurations for the values of booleans, enums and integers that `written` leaves out. Many
 * keys have no effect unless another is set, so each value is added to the first of the written
 * configurations whose objects it changes.
 */
export function derivedConfigurations(written: readonly Input[]): Input[] {
  return KEYS.flatMap((key) =>
    missingValuesOf(key, written).flatMap((value) => {
      const withKey = (input: Input) => withValue(input, key.path.split('.'), value);
      const base = written.find((input) => hasEffect(input, withKey(input)));
      return base === undefined ? [] : [withKey(base)];
    }),
  );
}

function missingValuesOf({ path, schema }: Key, written: readonly Input[]): unknown[] {
  const usual = valueAt(DEFAULTS, path);
  if (schema.type === 'integer') return isSetInAny(written, path) ? [] : [Number(usual) + 1];
  const values = schema.type === 'boolean' ? [true, false] : (schema.enum ?? []);
  const used = new Set([usual, ...written.map((input) => valueAt(input, path))]);
  return values.filter((value) => !used.has(value));
}

function hasEffect(before: Input, after: Input): boolean {
  if (!clusterSchema.safeParse(after).success) return false;
  const objectsOf = (input: Input) =>
    clusterObjects(clusterSchema.parse(input), { namespace: 'default', managedBy: 'Helm' });
  return !isDeepStrictEqual(objectsOf(before), objectsOf(after));
}

function isSetInAny(inputs: readonly Input[], path: string): boolean {
  const usual = valueAt(DEFAULTS, path);
  return inputs
    .map((input) => valueAt(input, path))
    .some((value) => value !== undefined && !isDeepStrictEqual(value, usual));
}

function leavesOf({ path, schema }: Key): Key[] {
  if (schema.properties === undefined) return [{ path, schema }];
  return Object.entries(schema.properties).flatMap(([name, each]) =>
    leavesOf({ path: `${path}.${name}`, schema: each }),
  );
}

function valueAt(config: object, path: string): unknown {
  return path.split('.').reduce<unknown>((at, name) => Reflect.get(Object(at), name), config);
}

function withValue(section: object, [name = '', ...rest]: string[], value: unknown): object {
  if (rest.length === 0) return { ...section, [name]: value };
  return { ...section, [name]: withValue(Object(valueAt(section, name)), rest, value) };
}
