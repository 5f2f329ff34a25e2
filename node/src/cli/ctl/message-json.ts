// Converts messages to JSON as etcdctl does with Go's encoding/json: .proto field names, integers
// and enums as numbers, and default values omitted.
import { ResponseHeader } from '../../wire/gen/rpc.ts';
import { encode, type Codec } from '../../wire/index.ts';
import { fieldsOf, type Fields } from '../../wire/json/fields.ts';

/** Input for `jsonText`: integers may be bigint, and bytes stay unencoded. */
type JsonObject = Record<string, unknown>;

/** @param codec the codec of a request or response message */
export function messageJson<T>(codec: Codec<T>, message: T): JsonObject {
  return objectFrom(fieldsOf(codec.name, encode(codec, message)));
}

export function headerJson(header: ResponseHeader | undefined): JsonObject {
  return header === undefined ? {} : messageJson(ResponseHeader, header);
}

function objectFrom(fields: Fields): JsonObject {
  const object: JsonObject = {};
  for (const [{ name, oneof, repeated }, values] of fields) {
    const items = values.map((one) => (Array.isArray(one) ? objectFrom(one) : one));
    const value = repeated === true ? items : items[0];
    // Go wraps a oneof value in its own struct: {"Response":{"response_put":{}}}.
    if (oneof === undefined) object[name] = value;
    else object[`${oneof.charAt(0).toUpperCase()}${oneof.slice(1)}`] = { [name]: value };
  }
  return object;
}
