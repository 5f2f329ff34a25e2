// Converts the binary encoding to protobuf JSON (https://protobuf.dev/programming-guides/json/) as
// etcd's gateway does: .proto field names in their order, quoted 64-bit numbers, and unset fields
// omitted. long-message.ts does the same in steps.
import { textFromUtf8, utf8FromText } from '../../base/text.ts';
import { Reader } from '../reader.ts';
import { JsonWriter } from './json-writer.ts';
import { enumName, isPacked, shapeOf, type JsonField, type Shape } from './shape.ts';

/** A varint of this many bytes has 49 bits, which a number holds exactly. */
const EXACT_VARINT_BYTES = 7;

/**
 * @param type full name of the message
 * @throws DecodeError for invalid input
 */
export function jsonFromMessage(type: string, bytes: Uint8Array): string {
  const writer = new JsonWriter(new Uint8Array(2 * bytes.length));
  writeMessage(writer, type, new Reader(bytes), bytes.length);
  return textFromUtf8(writer.take()) ?? '';
}

/** Writes the message that ends at `end`. */
export function writeMessage(writer: JsonWriter, type: string, reader: Reader, end: number): void {
  const shape = shapeOf(type);
  // Encoders write the fields in the order of their numbers, which is nearly always the right one.
  const starts = isInOrder(shape, reader, end) ? undefined : startsInOrder(shape, reader, end);
  let previous: JsonField | undefined;
  for (
    let count = 0;
    starts === undefined ? reader.position < end : count < starts.length;
    count++
  ) {
    reader.position = starts?.[count] ?? reader.position;
    const tag = reader.tag();
    const field = fieldOf(shape, tag);
    if (field === undefined) {
      reader.skip(tag);
      continue;
    }
    beginValue(writer, field, previous);
    writeField(writer, field, tag, reader);
    previous = field;
  }
  reader.position = end;
  endMessage(writer, previous);
}

/** Undefined for a field that the message does not define. */
export const fieldOf = ({ fields, byNumber }: Shape, tag: number): JsonField | undefined =>
  fields[byNumber.get(tag >>> 3) ?? fields.length];

/**
 * Writes the punctuation and the name that precede a value of `field`.
 * @param previous the field of the last value in the same message, if there is one
 */
export function beginValue(writer: JsonWriter, field: JsonField, previous?: JsonField): void {
  if (field === previous) return writer.ascii(',');
  if (previous === undefined) writer.ascii('{"');
  else writer.ascii(previous.repeated === true ? '],"' : ',"');
  writer.ascii(field.name);
  writer.ascii(field.repeated === true ? '":[' : '":');
}

export function endMessage(writer: JsonWriter, last: JsonField | undefined): void {
  if (last === undefined) writer.ascii('{}');
  else writer.ascii(last.repeated === true ? ']}' : '}');
}

/** Writes the value, or the packed values, that follow `tag`. */
export function writeField(
  writer: JsonWriter,
  field: JsonField,
  tag: number,
  reader: Reader,
): void {
  if (!isPacked(field, tag)) return writeValue(writer, field, reader);
  for (const end = reader.end(); reader.position < end;) {
    writeValue(writer, field, reader);
    if (reader.position < end) writer.ascii(',');
  }
}

/** Whether the values can be written as they come. It does not advance the reader. */
function isInOrder({ fields, byNumber }: Shape, reader: Reader, end: number): boolean {
  const start = reader.position;
  let lastPlace = -1;
  let isOrdered = true;
  while (isOrdered && reader.position < end) {
    const tag = reader.tag();
    reader.skip(tag);
    const place = byNumber.get(tag >>> 3);
    if (place === undefined) continue;
    isOrdered = place > lastPlace || (place === lastPlace && fields[place]?.repeated === true);
    lastPlace = place;
  }
  reader.position = start;
  return isOrdered;
}

/** The positions of the values to write. Of a field that is not repeated, the last one counts. */
function startsInOrder({ fields, byNumber }: Shape, reader: Reader, end: number): number[] {
  const byPlace = fields.map((): number[] => []);
  while (reader.position < end) {
    const start = reader.position;
    const tag = reader.tag();
    reader.skip(tag);
    const place = byNumber.get(tag >>> 3);
    if (place === undefined) continue;
    if (fields[place]?.repeated === true) byPlace[place]?.push(start);
    else byPlace[place] = [start];
  }
  return byPlace.flat();
}

function writeValue(writer: JsonWriter, { kind, type = '' }: JsonField, reader: Reader): void {
  switch (kind) {
    case 'int32':
      return writer.ascii(String(reader.int32()));
    case 'uint32':
      return writer.ascii(String(reader.uint32()));
    case 'int64':
      return writeQuoted(writer, String(isExact(reader) ? reader.uint64() : reader.int64Big()));
    case 'uint64':
      return writeQuoted(writer, String(isExact(reader) ? reader.uint64() : reader.uint64Big()));
    case 'bool':
      return writer.ascii(String(reader.bool()));
    case 'string':
      return writer.raw(utf8FromText(JSON.stringify(reader.string())));
    case 'bytes': {
      const end = reader.end();
      writer.ascii('"');
      writer.base64(reader.bytes, reader.position, end);
      reader.position = end;
      return writer.ascii('"');
    }
    case 'enum': {
      const value = reader.int32();
      const name = enumName(type, value);
      return name === undefined ? writer.ascii(String(value)) : writeQuoted(writer, name);
    }
    case 'message':
      writeMessage(writer, type, reader, reader.enter());
      return reader.leave();
  }
}

function writeQuoted(writer: JsonWriter, text: string): void {
  writer.ascii('"');
  writer.ascii(text);
  writer.ascii('"');
}

/** Whether the next varint can be read as a number, which is much faster than a bigint. */
function isExact({ bytes, position }: Reader): boolean {
  for (let at = position; at < position + EXACT_VARINT_BYTES; at++)
    if ((bytes[at] ?? 0) < 0x80) return true;
  return false;
}
