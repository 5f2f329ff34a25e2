// From protobuf's bytes to its JSON (https://protobuf.dev/programming-guides/json/), as etcd's gateway writes it: names as
// in the .proto files, 64-bit numbers as text, and nothing for what is not set.
import { base64FromBytes } from '../../base/bytes.ts';
import { Reader } from '../reader.ts';
import { readField, readMessage, type Notation, type Scalar, type Values } from './fields.ts';
import { enumName, shapeOf, type JsonField, type Shape } from './shape.ts';

/** About a millisecond's work. */
const STEP_BYTES = 64 * 1024;

const GATEWAY: Notation<string> = { scalar: scalarText, message: objectText };

/**
 * @param type full name of the message
 * @throws DecodeError when `bytes` are not such a message
 */
export function jsonFromMessage(type: string, bytes: Uint8Array): string {
  return readMessage(GATEWAY, type, new Reader(bytes), bytes.length);
}

/** The same in steps, which take a millisecond or so: `pause` is awaited in between, and may throw to end it. */
export async function jsonFromLongMessage(
  type: string,
  bytes: Uint8Array,
  pause: () => Promise<void>,
): Promise<string> {
  const reader = new Reader(bytes);
  const shape = shapeOf(type);
  const values: Values<string> = [];
  for (let pausedAt = 0; reader.position < bytes.length;) {
    readField(GATEWAY, shape, values, reader);
    if (reader.position - pausedAt < STEP_BYTES) continue;
    pausedAt = reader.position;
    await pause();
  }
  return objectText(values, shape);
}

function scalarText(value: Scalar, { kind, type = '' }: JsonField): string {
  if (value instanceof Uint8Array) return `"${base64FromBytes(value)}"`;
  if (typeof value === 'bigint') return `"${value}"`;
  return JSON.stringify(kind === 'enum' ? (enumName(type, Number(value)) ?? value) : value);
}

/** An object of the fields that are set, of their values as JSON. */
export function objectText(values: Values<string>, { fields }: Shape): string {
  let text = '';
  for (const [place, { name, repeated }] of fields.entries()) {
    const list = values[place];
    if (list === undefined) continue;
    text += `${text === '' ? '' : ','}"${name}":${repeated === true ? `[${list.join()}]` : list[0]}`;
  }
  return `{${text}}`;
}
