// Writes JSON as etcd's tools do with Go's encoding/json: 64-bit integers as numbers, and bytes as
// base64.
import { printable } from '../../base/printable.ts';
import { textFromUtf8, utf8FromText } from '../../base/text.ts';
import { JsonWriter } from './json-writer.ts';

const PLAIN_NAME = /^[\w-]*$/;

export function jsonText(value: unknown): string {
  const writer = new JsonWriter(new Uint8Array(256));
  writeGoJson(writer, value);
  return textFromUtf8(writer.take()) ?? '';
}

/** @param value can have any iterable in place of an array. Undefined fields are omitted */
export function writeGoJson(writer: JsonWriter, value: unknown): void {
  if (typeof value === 'bigint' || Number.isSafeInteger(value)) writer.ascii(String(value));
  else if (typeof value !== 'object' || value === null)
    writer.raw(utf8FromText(printable(JSON.stringify(value) ?? 'null')));
  else if (value instanceof Uint8Array) {
    writer.ascii('"');
    writer.base64(value, 0, value.length);
    writer.ascii('"');
  } else if (Symbol.iterator in value) writeList(writer, value as Iterable<unknown>);
  else writeObject(writer, value as Record<string, unknown>);
}

function writeList(writer: JsonWriter, items: Iterable<unknown>): void {
  let before = '[';
  for (const item of items) {
    writer.ascii(before);
    writeGoJson(writer, item);
    before = ',';
  }
  writer.ascii(before === '[' ? '[]' : ']');
}

function writeObject(writer: JsonWriter, object: Record<string, unknown>): void {
  let before = '{';
  for (const name in object) {
    const field = object[name];
    if (field === undefined) continue;
    writer.ascii(before);
    writeName(writer, name);
    writeGoJson(writer, field);
    before = ',';
  }
  writer.ascii(before === '{' ? '{}' : '}');
}

function writeName(writer: JsonWriter, name: string): void {
  if (!PLAIN_NAME.test(name)) return writer.raw(utf8FromText(`${JSON.stringify(name)}:`));
  writer.ascii('"');
  writer.ascii(name);
  writer.ascii('":');
}
