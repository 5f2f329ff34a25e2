// Reads the keys of an import file: an export, or the output of `etcdctl get -w json`.
import { AmbiguityCheck } from './ambiguity.ts';
import { invalidAt } from './errors.ts';
import { formatOf, itemOf, rejectUnknownFields, type Item } from './item.ts';
import { JsonNumber, STREAMED, objectsOf, type Chunks, type JsonObject } from './json-objects.ts';

const RESPONSE_FIELDS = ['header', 'kvs', 'more', 'count'];

export interface FileOptions {
  /** Accept output of etcdctl in which no key has a value. */
  readonly allowsEmptyValues?: boolean;
}

/**
 * Some errors show only at the end of the file, so read it once before writing any of its keys.
 * @throws ImportError naming the first invalid line
 */
export async function* itemsOf(
  file: Chunks,
  { allowsEmptyValues = false }: FileOptions = {},
): AsyncGenerator<Item, void, void> {
  const outsideResponses = new AmbiguityCheck();
  let inResponse = new AmbiguityCheck();
  for await (const object of objectsOf(file)) {
    if (isResponse(object)) {
      checkResponse(object);
      const header = object.fields.get('header');
      if (header instanceof Map) inResponse.addHeader(header);
      inResponse.finish(allowsEmptyValues);
      inResponse = new AmbiguityCheck();
      continue;
    }
    const format = formatOf(object);
    const item = itemOf(object, format);
    (object.isInResponse ? inResponse : outsideResponses).addKey(object, format);
    yield item;
  }
  outsideResponses.finish(allowsEmptyValues);
}

const isResponse = ({ fields, isInResponse }: JsonObject): boolean =>
  !isInResponse && (fields.has('header') || fields.has('kvs'));

/** "count" can exceed the number of keys in a complete response, as with --min-mod-rev. */
function checkResponse(response: JsonObject): void {
  const { place, fields } = response;
  rejectUnknownFields(response, RESPONSE_FIELDS);
  if (fields.has('kvs') && fields.get('kvs') !== STREAMED)
    throw invalidAt(place, 'has a "kvs" that is not an array');
  if (fields.has('more') && fields.get('more') !== false)
    throw invalidAt(
      place,
      'has only some of the keys that matched ("more" is true)',
      'Run etcdctl without --limit. To import only these keys, remove "more" from the file.',
    );
  const count = fields.get('count') ?? new JsonNumber('0');
  if (!fields.has('kvs') && !(count instanceof JsonNumber && count.text === '0'))
    throw invalidAt(
      place,
      'has a count, but no keys',
      'Run etcdctl without --count-only, and without a filter that excludes every key.',
    );
}
