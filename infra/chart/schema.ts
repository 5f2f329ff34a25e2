// Converts the configuration schema and the chart-only keys to JSON Schema, from which the chart's
// files are generated.
import { z } from 'zod';
import { clusterSchema } from '../../node/src/operations/cluster-config/index.ts';
import { conventions } from './conventions.ts';
import { errorMessagesOf, type ErrorMessages } from './error-messages.ts';

/** The subset of JSON Schema that zod emits and these generators read. */
export interface JsonSchema {
  readonly $schema?: string;
  readonly title?: string;
  readonly description?: string;
  readonly default?: unknown;
  readonly type?: string | readonly string[];
  readonly enum?: readonly unknown[];
  readonly properties?: Readonly<Record<string, JsonSchema>>;
  readonly items?: JsonSchema;
  readonly anyOf?: readonly JsonSchema[];
  readonly additionalProperties?: boolean | JsonSchema;
  readonly propertyNames?: { readonly pattern?: string };
  /** Set by `choice` and `structural` in cluster-config/fields.ts. */
  readonly choice?: { readonly name: string; readonly names: Readonly<Record<string, string>> };
  readonly isStructural?: boolean;
  /** Names the Pulumi type of a section whose key is not unique. */
  readonly argsName?: string;
  /** Error messages for invalid values, the same as for cluster.yaml. */
  readonly said?: ErrorMessages;
}

/** Keys that are accepted but not listed in values.yaml. */
const NOT_SHOWN = new Set(['name', 'local', 'enabled']);

/** Parent charts declare `condition: binnacle.enabled`. When it is false, Helm skips this chart. */
const ENABLED: JsonSchema = {
  description: 'Used by the condition of a parent chart.',
  enum: [true],
  said: { other: 'only applies when this chart is a dependency; remove it' },
};

const DESCRIPTIONS: Readonly<Record<string, string>> = {
  name: 'Alias for fullnameOverride, for files shared with npm start and the Pulumi program.',
  local: 'Listen addresses for npm start. Ignored by the chart.',
};

const NO_LIMITS = new Set([-(2 ** 53) + 1, 2 ** 53 - 1]);

export function toJsonSchema(schema: z.ZodType): JsonSchema {
  return z.toJSONSchema(schema, {
    target: 'draft-7',
    io: 'input',
    unrepresentable: 'any',
    override: ({ jsonSchema, zodSchema }) => {
      Object.assign(jsonSchema, { said: errorMessagesOf(zodSchema) });
      // A section is null when all its keys are commented out. zod's safe-integer bounds are only
      // noise.
      if (jsonSchema.properties !== undefined) delete jsonSchema.default;
      if ((jsonSchema as JsonSchema).propertyNames?.pattern === undefined)
        delete jsonSchema.propertyNames;
      if (NO_LIMITS.has(Number(jsonSchema.minimum))) delete jsonSchema.minimum;
      if (NO_LIMITS.has(Number(jsonSchema.maximum))) delete jsonSchema.maximum;
    },
  }) as JsonSchema; // the interface above is a subset
}

/**
 * An upgrade with --reuse-values would keep a default tag, but the image must follow the chart
 * version.
 */
function withoutTag(shared: Record<string, JsonSchema>): Record<string, JsonSchema> {
  const { image } = shared;
  const tag = { ...image?.properties?.['tag'], default: '' };
  return { ...shared, image: { ...image, properties: { ...image?.properties, tag } } };
}

/** All of the chart's keys, in the order of values.yaml. */
export function valuesSchema(): JsonSchema {
  const own = toJsonSchema(conventions).properties ?? {};
  const shared = withoutTag({ ...toJsonSchema(clusterSchema).properties });
  const { global, ...rest } = own;
  const properties = { ...shared, ...rest, global: global ?? {}, enabled: ENABLED };
  return {
    $schema: 'http://json-schema.org/draft-07/schema#',
    title: 'Binnacle chart values',
    type: 'object',
    properties: Object.fromEntries(
      Object.entries(properties).map(([key, schema]) => {
        if (DESCRIPTIONS[key] === undefined) return [key, schema];
        const { default: _, ...others } = schema;
        return [key, { ...others, description: DESCRIPTIONS[key] }];
      }),
    ),
    additionalProperties: false,
  };
}

/** The keys listed in values.yaml and the README. */
export function shownProperties(): [string, JsonSchema][] {
  return Object.entries(valuesSchema().properties ?? {}).filter(([key]) => !NOT_SHOWN.has(key));
}
