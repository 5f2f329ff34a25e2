// Finds what a setting affects without knowing its value: objects are built from several sample
// values, and whatever differs depends on the setting.
import { isDeepStrictEqual } from 'node:util';
import * as pulumi from '@pulumi/pulumi';
import { z } from 'zod';
import { clusterShape } from '../../../node/src/operations/cluster-config/shape.ts';
import type { JsonSchema } from '../../chart/schema.ts';
import { isMapping, type Path } from './paths.ts';

/**
 * How Pulumi's protocol encodes an unknown. Unlike `pulumi.unknown`, it leaves the Output around it
 * known.
 */
const UNKNOWN = pulumi.runtime.unknownValue;

/** The kinds of text that the builders tell apart: large and small sizes, a URL, and none. */
const TEXTS = ['99Gi', '1Mi', 'http://a:1', ''];
/** Any key, and those from which other values follow. */
const KEYS = [UNKNOWN, 'memory', 'ephemeral-storage', 'nodeAffinity'];

let root: JsonSchema | undefined;

function schemaAt(path: Path): JsonSchema {
  // A subset.
  root ??= z.toJSONSchema(clusterShape, { io: 'input', unrepresentable: 'any' }) as JsonSchema;
  return path.reduce(
    ({ properties, additionalProperties: entry }, key) =>
      properties?.[key] ?? (isMapping(entry) ? entry : {}),
    root,
  );
}

/** The setting at this path, or all the settings of a section. */
export function settingsAt(path: Path): Path[] {
  const schema = schemaAt(path);
  // An object that is passed to Kubernetes unchanged is one setting.
  if (Object.keys(schema).length === 0) return settingsAt(path.slice(0, -1));
  const { properties } = schema;
  if (properties === undefined) return [path];
  return Object.keys(properties).flatMap((key) => settingsAt([...path, key]));
}

/**
 * At least two values of the setting's type. The first is not empty, so that it hides no other
 * setting.
 */
export const samplesAt = (path: Path): unknown[] => samplesOf(schemaAt(path));

function samplesOf(schema: JsonSchema): unknown[] {
  const { anyOf, items, properties, additionalProperties: entry } = schema;
  if (anyOf?.[0] !== undefined) return samplesOf(anyOf[0]);
  if (schema.enum !== undefined) return [...schema.enum];
  if (items !== undefined) return [samplesOf(items).slice(0, 1), []];
  if (properties !== undefined) {
    const filled = Object.entries(properties).map(([key, each]) => [key, samplesOf(each)[0]]);
    return [Object.fromEntries(filled), {}];
  }
  if (schema.type === 'object') {
    const values = samplesOf(isMapping(entry) ? entry : {}).slice(0, 2);
    return [...values.map((value) => Object.fromEntries(KEYS.map((key) => [key, value]))), {}];
  }
  if (schema.type === 'boolean') return [true, false];
  return schema.type === 'integer' || schema.type === 'number' ? [9, 1] : TEXTS;
}

/** What the values have in common, with an unknown wherever they differ. */
export function withUnknowns(values: readonly unknown[]): unknown {
  const [first] = values;
  if (values.every((each) => isDeepStrictEqual(each, first))) return first;
  if (values.every(isMapping)) {
    const keys = [...new Set(values.flatMap((each) => Object.keys(each)))];
    if (keys.includes(UNKNOWN)) return UNKNOWN;
    return Object.fromEntries(
      keys.map((key) => [key, withUnknowns(values.map((each) => each[key]))]),
    );
  }
  const isAsLong = (each: unknown): each is unknown[] =>
    Array.isArray(each) && Array.isArray(first) && each.length === first.length;
  if (!values.every(isAsLong)) return UNKNOWN;
  return values[0]!.map((_, index) => withUnknowns(values.map((each) => each[index])));
}
