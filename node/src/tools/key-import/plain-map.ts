// Reads a file that is one JSON or YAML map of keys to values. Such a map has no marker, so whatever
// resembles another format, or the report of a failure, is rejected instead.
import { LineCounter, isMap, isScalar, parseAllDocuments } from 'yaml';
import { utf8FromText } from '../../foundation/base/text.ts';
import { invalidAt, type Place } from './errors.ts';
import type { Item } from './item.ts';
import { JsonNumber, fieldLabel, type Fields, type JsonObject } from './json-objects.ts';

/** The fields of a record in any spelling, of etcdctl's failure, and of the gateway's. */
const RESERVED = /^((key|value)(base64)?|header|kvs|problem|error)$/i;

const QUOTE = 'Each value of a map must be text. Put the value in quotes.';

export function isPlainMap({ place, fields }: JsonObject): boolean {
  if (place.entry !== undefined || fields.size === 0) return false;
  if (fields.has('code') && fields.has('message')) return false;
  return !fields.keys().some((name) => RESERVED.test(name));
}

/** @throws ImportError */
export function* itemsOfMap({ place, fields }: JsonObject): Generator<Item> {
  let entry = 0;
  for (const [key, value] of fields) yield itemOf({ ...place, entry: ++entry }, key, textOf(value));
}

/** A number or a boolean is imported as it is written. */
function textOf(value: ReturnType<Fields['get']>): string | undefined {
  if (value instanceof JsonNumber) return value.text;
  return typeof value === 'string' || typeof value === 'boolean' ? String(value) : undefined;
}

function itemOf(place: Place, key: string, value: string | undefined): Item {
  if (key === '') throw invalidAt(place, 'has an empty key');
  if (value === undefined) throw invalidAt(place, `has no text for ${fieldLabel(key)}`, QUOTE);
  if (!key.isWellFormed() || !value.isWellFormed())
    throw invalidAt(place, `has an unpaired surrogate at ${fieldLabel(key)}`);
  return { place, key: utf8FromText(key), value: utf8FromText(value), lease: undefined };
}

/**
 * Undefined if the text is no YAML map. Values are taken as they are written, so `010` stays `010`.
 * @throws ImportError
 */
export function itemsOfYaml(text: string): Item[] | undefined {
  const lineCounter = new LineCounter();
  const placeAt = (offset: number): Place => ({ line: lineCounter.linePos(offset).line });
  // The library's check for repeated keys takes quadratic time.
  const options = { schema: 'failsafe', uniqueKeys: false, prettyErrors: false, lineCounter };
  const [document, second] = parseAllDocuments(text, options);
  if (!isMap(document?.contents)) return undefined;
  const [problem] = [...document.errors, ...document.warnings];
  if (problem) throw invalidAt(placeAt(problem.pos[0]), `is not valid YAML: ${problem.message}`);
  if (second) throw invalidAt(placeAt(second.range[0]), 'starts a second YAML document');

  const fields: Fields = new Map();
  const items = document.contents.items.map(({ key, value }) => {
    const place = placeAt(key.range[0]);
    if (!isScalar(key)) throw invalidAt(place, 'has a key that is not text');
    const name = String(key.value);
    if (fields.has(name)) throw invalidAt(place, `has ${fieldLabel(name)} twice`);
    fields.set(name, null);
    const text = isScalar(value) && typeof value.value === 'string' ? value.value : undefined;
    const isNull = isScalar(value) && value.type === 'PLAIN' && /^(~|null|)$/i.test(text ?? '');
    return itemOf(place, name, isNull ? undefined : text);
  });
  const place = items[0]!.place;
  if (isPlainMap({ place, fields, isInResponse: false })) return items;
  throw invalidAt(place, 'starts a map that could also be one record, or an error message');
}
