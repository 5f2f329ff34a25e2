// Converts the binary encoding to protobuf JSON (https://protobuf.dev/programming-guides/json/) as
// etcd's gateway does: .proto field names, quoted 64-bit numbers, and unset fields omitted.
import { base64FromBytes } from '../../base/bytes.ts';
import { Reader } from '../reader.ts';
import { enumName, isPacked, shapeOf, type JsonField, type Shape } from './shape.ts';

/** About 1 ms of work. */
const STEP_BYTES = 64 * 1024;

type Values = (string | undefined)[];

/**
 * @param type full name of the message
 * @throws DecodeError for invalid input
 */
export function jsonFromMessage(type: string, bytes: Uint8Array): string {
  return messageText(type, new Reader(bytes), bytes.length);
}

/**
 * Like jsonFromMessage, in steps of about 1 ms. `pause` is awaited between steps and may throw to
 * abort.
 */
export async function jsonFromLongMessage(
  type: string,
  bytes: Uint8Array,
  pause: () => Promise<void>,
): Promise<string> {
  const reader = new Reader(bytes);
  const shape = shapeOf(type);
  const values = valuesFor(shape);
  for (let pausedAt = 0; reader.position < bytes.length;) {
    takeField(shape, values, reader);
    if (reader.position - pausedAt < STEP_BYTES) continue;
    pausedAt = reader.position;
    await pause();
  }
  return objectText(shape, values);
}

function messageText(type: string, reader: Reader, end: number): string {
  const shape = shapeOf(type);
  const values = valuesFor(shape);
  while (reader.position < end) takeField(shape, values, reader);
  return objectText(shape, values);
}

/** One slot per field. */
const valuesFor = ({ fields }: Shape): Values =>
  new Array<string | undefined>(fields.length).fill(undefined);

function takeField({ fields, byNumber }: Shape, values: Values, reader: Reader): void {
  const tag = reader.tag();
  const place = byNumber.get(tag >>> 3);
  const field = place === undefined ? undefined : fields[place];
  if (place === undefined || field === undefined) {
    reader.skip(tag);
    return;
  }
  const before = field.repeated === true ? values[place] : undefined;
  const value = isPacked(field, tag) ? packedText(field, reader) : valueText(field, reader);
  values[place] = before === undefined ? value : `${before},${value}`;
}

function objectText({ fields }: Shape, values: Values): string {
  let text = '';
  for (const [place, { name, repeated }] of fields.entries()) {
    const value = values[place];
    if (value === undefined) continue;
    text += `${text === '' ? '' : ','}"${name}":${repeated === true ? `[${value}]` : value}`;
  }
  return `{${text}}`;
}

function packedText(field: JsonField, reader: Reader): string {
  const end = reader.end();
  const values: string[] = [];
  while (reader.position < end) values.push(valueText(field, reader));
  return values.join();
}

function valueText({ kind, type = '' }: JsonField, reader: Reader): string {
  switch (kind) {
    case 'int32':
      return String(reader.int32());
    case 'uint32':
      return String(reader.uint32());
    case 'int64':
      return `"${reader.int64Big()}"`;
    case 'uint64':
      return `"${reader.uint64Big()}"`;
    case 'bool':
      return String(reader.bool());
    case 'string':
      return JSON.stringify(reader.string());
    case 'bytes':
      return `"${base64FromBytes(reader.view())}"`;
    case 'enum': {
      const value = reader.int32();
      const name = enumName(type, value);
      return name === undefined ? String(value) : `"${name}"`;
    }
    case 'message': {
      const end = reader.enter();
      const text = messageText(type, reader, end);
      reader.leave();
      return text;
    }
  }
}
