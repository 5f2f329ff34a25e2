// Messages as etcdctl prints them, which is Go's encoding/json: names of the .proto files, integers and enums as numbers, and
// nothing for what has its default value.
import { ResponseHeader } from '../../wire/gen/rpc.ts';
import { Reader, encode, type Codec } from '../../wire/index.ts';
import { readMessage, type Notation, type Values } from '../../wire/json/fields.ts';
import type { Shape } from '../../wire/json/shape.ts';

/** For `jsonText`: integers are bigint, bytes are bytes. */
type JsonObject = Record<string, unknown>;

/** @param codec of a message that a service takes or gives */
export function messageJson<T>(codec: Codec<T>, message: T): JsonObject {
  const bytes = encode(codec, message);
  const notation: Notation<unknown> = { scalar: (value) => value, message: objectOf };
  return readMessage(notation, codec.name, new Reader(bytes), bytes.length) as JsonObject; // of objectOf
}

export function headerJson(header: ResponseHeader | undefined): JsonObject {
  return header === undefined ? {} : messageJson(ResponseHeader, header);
}

function objectOf(values: Values<unknown>, { fields }: Shape): JsonObject {
  const object: JsonObject = {};
  for (const [place, { name, oneof, repeated }] of fields.entries()) {
    const value = repeated === true ? values[place] : values[place]?.[0];
    if (value === undefined) continue;
    // Go keeps the one that is there in a struct of its own: {"Response":{"response_put":{}}}.
    if (oneof === undefined) object[name] = value;
    else object[`${oneof.charAt(0).toUpperCase()}${oneof.slice(1)}`] = { [name]: value };
  }
  return object;
}
