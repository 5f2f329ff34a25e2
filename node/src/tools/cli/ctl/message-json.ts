// Converts messages to JSON as etcdctl does with Go's encoding/json: .proto field names, integers
// and enums as numbers, and default values omitted.
import { camelCase } from '../../../foundation/wire/camel-case.ts';
import { ResponseHeader } from '../../../foundation/wire/gen/rpc.ts';
import type { Codec } from '../../../foundation/wire/index.ts';
import { shapeOf, type JsonField } from '../../../foundation/wire/json/shape.ts';

/**
 * Input for `writeGoJson`: integers may be bigint, and bytes stay unencoded. A list of messages is
 * an iterator, which converts each when it is printed.
 */
type JsonObject = Record<string, unknown>;

/** @param codec the codec of a request or response message */
export function messageJson<T>(codec: Codec<T>, message: T): JsonObject {
  return objectFrom(codec.name, message);
}

export function headerJson(header: ResponseHeader | undefined): JsonObject {
  return header === undefined ? {} : messageJson(ResponseHeader, header);
}

function objectFrom(type: string, decoded: unknown): JsonObject {
  const message = decoded as JsonObject; // the generated code has an object for each message
  const object: JsonObject = {};
  for (const { property, field } of propertiesOf(type)) {
    const value = message[property];
    const { name, oneof } = field;
    if (oneof === undefined) {
      if (!isDefault(value)) object[name] = valueOf(field, value);
    } else if (value !== undefined) {
      // Go wraps a oneof value in its own struct: {"Response":{"response_put":{}}}.
      object[`${oneof.charAt(0).toUpperCase()}${oneof.slice(1)}`] = {
        [name]: valueOf(field, value),
      };
    }
  }
  return object;
}

function valueOf({ kind, type = '' }: JsonField, value: unknown): unknown {
  if (kind !== 'message') return value;
  const isList = Symbol.iterator in (value as object);
  return isList ? objectsFrom(type, value as Iterable<unknown>) : objectFrom(type, value);
}

function* objectsFrom(type: string, messages: Iterable<unknown>): Iterable<JsonObject> {
  for (const message of messages) yield objectFrom(type, message);
}

const isDefault = (value: unknown): boolean =>
  !value || (value as { length?: number }).length === 0;

const properties = new Map<string, { property: string; field: JsonField }[]>();

/** The fields in the order of the .proto file. */
function propertiesOf(type: string) {
  return properties.getOrInsertComputed(type, () =>
    shapeOf(type).fields.map((field) => ({ field, property: camelCase(field.name) })),
  );
}
