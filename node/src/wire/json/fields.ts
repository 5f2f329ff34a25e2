// Reads a message whose type is known only at run time, for the three ways in which messages are written as JSON: the gateway's,
// etcdctl's and the audit log's.
import type { Reader } from '../reader.ts';
import { shapeOf, type JsonField, type Shape } from './shape.ts';

/** Enums and integers of 32 bits are numbers, those of 64 bigints. Bytes are views. */
export type Scalar = number | bigint | boolean | string | Uint8Array;

/** What each field of a message holds, by its place in the shape; nothing for one that is not set. */
export type Values<T> = (T[] | undefined)[];

/** What values and messages become. */
export interface Notation<T> {
  scalar(value: Scalar, field: JsonField): T;
  message(values: Values<T>, shape: Shape): T;
}

/** @param type full name of the message @throws DecodeError when the bytes up to `end` are not such a message */
export function readMessage<T>(
  notation: Notation<T>,
  type: string,
  reader: Reader,
  end: number,
): T {
  const shape = shapeOf(type);
  const values: Values<T> = [];
  while (reader.position < end) readField(notation, shape, values, reader);
  return notation.message(values, shape);
}

/** Adds the next field to `values`, or passes over an unknown one. */
export function readField<T>(
  notation: Notation<T>,
  shape: Shape,
  values: Values<T>,
  reader: Reader,
): void {
  const tag = reader.tag();
  const place = shape.byNumber.get(tag >>> 3) ?? -1;
  const field = shape.fields[place];
  if (field === undefined) reader.skip(tag);
  else if (field.repeated !== true) values[place] = [readValue(notation, field, reader)];
  else {
    const list = (values[place] ??= []);
    if (!isPacked(field, tag)) list.push(readValue(notation, field, reader));
    else
      for (const end = reader.end(); reader.position < end;)
        list.push(readValue(notation, field, reader));
  }
}

/** Repeated numbers lie in one field, one behind the other. */
const isPacked = ({ kind }: JsonField, tag: number): boolean =>
  (tag & 7) === 2 && kind !== 'string' && kind !== 'bytes' && kind !== 'message';

const READ_BY = {
  int32: 'int32',
  enum: 'int32',
  uint32: 'uint32',
  int64: 'int64Big',
  uint64: 'uint64Big',
  bool: 'bool',
  string: 'string',
  bytes: 'view',
} as const;

function readValue<T>(notation: Notation<T>, field: JsonField, reader: Reader): T {
  if (field.kind !== 'message') return notation.scalar(reader[READ_BY[field.kind]](), field);
  const message = readMessage(notation, field.type ?? '', reader, reader.enter());
  reader.leave();
  return message;
}
