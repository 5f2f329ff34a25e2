// Reads the keys of an import file: an export, a response of etcdctl or the JSON gateway, or a map.
import { LineError, linePartsOf } from '../../foundation/platform/user-text.ts';
import { AmbiguityCheck } from './ambiguity.ts';
import { ImportError, invalidAt } from './errors.ts';
import { formatOf, itemOf, rejectUnknownFields, type Item } from './item.ts';
import {
  JsonNumber,
  ObjectReader,
  STREAMED,
  type Chunks,
  type JsonObject,
} from './json-objects.ts';
import { isPlainMap, itemsOfMap, itemsOfYaml } from './plain-map.ts';

/** YAML is parsed at once, and then takes about 50 times its size. */
const YAML_LIMIT_MIB = 8;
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
  const records = new Records(allowsEmptyValues);
  const json = new ObjectReader();
  /** What was read before the format is known, and all of a file that is not JSON. */
  let text = '';
  let isJson: boolean | undefined;
  try {
    for await (const part of linePartsOf(file)) {
      const first = /\S/.exec(isJson === undefined ? part : '')?.[0];
      if (first !== undefined) isJson = first === '{' || first === '[';
      if (isJson !== true) text += part;
      if (isJson !== false) for (const object of json.read(part)) yield* records.add(object);
      else if (text.length > YAML_LIMIT_MIB * 2 ** 20)
        throw invalidAt({ line: 1 }, `is not JSON, and YAML is limited to ${YAML_LIMIT_MIB} MiB`);
    }
  } catch (error) {
    throw error instanceof LineError ? invalidAt({ line: error.line }, error.message) : error;
  }
  if (isJson === undefined) throw emptyInput();
  if (!isJson) return yield* itemsOfYaml(text) ?? rejectAsJson(text);
  json.end();
  records.end();
}

const emptyInput = (): ImportError =>
  new ImportError(
    'file',
    'The input is empty.',
    'Check the command that wrote it, which has probably failed. A range without keys still has output.',
  );

/** JSON's error names the line and the cause. */
function rejectAsJson(text: string): never {
  const json = new ObjectReader();
  for (const line of text.split(/(?<=\n)/)) json.read(line);
  json.end();
  throw invalidAt({ line: 1 }, 'is not valid JSON');
}

/** Turns the JSON objects of one file into keys. */
class Records {
  readonly #allowsEmptyValues: boolean;
  readonly #outsideResponses = new AmbiguityCheck();
  #inResponse = new AmbiguityCheck();
  #first: JsonObject | undefined;
  #isMap = false;

  constructor(allowsEmptyValues: boolean) {
    this.#allowsEmptyValues = allowsEmptyValues;
  }

  add(object: JsonObject): Iterable<Item> {
    const first = (this.#first ??= object);
    if (first === object) this.#isMap = isPlainMap(first);
    // Several objects are records, whose fields have the wrong names.
    if (this.#isMap) return first === object ? itemsOfMap(first) : [itemOf(first, 'plain')];
    if (isResponse(object)) {
      checkResponse(object);
      const header = object.fields.get('header');
      if (header instanceof Map) this.#inResponse.addHeader(header);
      this.#inResponse.finish(this.#allowsEmptyValues);
      this.#inResponse = new AmbiguityCheck();
      return [];
    }
    const format = formatOf(object);
    const item = itemOf(object, format);
    (object.isInResponse ? this.#inResponse : this.#outsideResponses).addKey(object, format);
    return [item];
  }

  end(): void {
    this.#outsideResponses.finish(this.#allowsEmptyValues);
  }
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
  const count = fields.get('count') ?? '0';
  if (!fields.has('kvs') && (count instanceof JsonNumber ? count.text : count) !== '0')
    throw invalidAt(
      place,
      'has a count, but no keys',
      'Run etcdctl without --count-only, and without a filter that excludes every key.',
    );
}
