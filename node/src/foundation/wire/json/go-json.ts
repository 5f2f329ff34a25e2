// Writes JSON as etcd's tools do with Go's encoding/json: 64-bit integers as numbers, and bytes as
// base64.
import { printable } from '../../base/printable.ts';
import { textFromUtf8, utf8FromText } from '../../base/text.ts';
import { JsonWriter } from './json-writer.ts';

/** Field names, with their quotes and colon. Some names are users' text, hence the limit. */
const labels = new Map<string, Uint8Array>();
const MAX_LABELS = 256;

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
    writer.raw(labelOf(name));
    writeGoJson(writer, field);
    before = ',';
  }
  writer.ascii(before === '{' ? '{}' : '}');
}

function labelOf(name: string): Uint8Array {
  let label = labels.get(name);
  if (label === undefined) {
    label = utf8FromText(`${JSON.stringify(name)}:`);
    if (labels.size < MAX_LABELS) labels.set(name, label);
  }
  return label;
}
