// Decodes any service message into a tree of its fields, for output that treats all messages alike.
import { Reader } from '../reader.ts';
import { isPacked, shapeOf, type JsonField } from './shape.ts';

/** 64-bit integers are bigint, enums are numbers, and bytes are views into the message. */
export type FieldValue = number | bigint | boolean | string | Uint8Array | Fields;
/**
 * The fields that are set, in the order of the .proto file. Only a repeated one has several values.
 */
export type Fields = [JsonField, FieldValue[]][];

/** @param type the full name of the message */
export const fieldsOf = (type: string, bytes: Uint8Array): Fields =>
  readFields(type, new Reader(bytes), bytes.length);

function readFields(type: string, reader: Reader, end: number): Fields {
  const { fields, byNumber } = shapeOf(type);
  const all: Fields = fields.map((field) => [field, []]);
  while (reader.position < end) {
    const tag = reader.tag();
    const [field, values = []] = all[byNumber.get(tag >>> 3) ?? -1] ?? [];
    if (field === undefined) reader.skip(tag);
    else if (isPacked(field, tag))
      for (const last = reader.end(); reader.position < last;) values.push(read(field, reader));
    else values[field.repeated === true ? values.length : 0] = read(field, reader);
  }
  return all.filter(([, values]) => values.length > 0);
}

function read({ kind, type = '' }: JsonField, reader: Reader): FieldValue {
  if (kind === 'int64' || kind === 'uint64') return reader[`${kind}Big`]();
  if (kind === 'bytes') return reader.view();
  if (kind !== 'message') return reader[kind === 'enum' ? 'int32' : kind]();
  const fields = readFields(type, reader, reader.enter());
  reader.leave();
  return fields;
}
