// Reads the JSON objects of an import file as they arrive. The elements of etcdctl's "kvs" array
// are yielded one at a time and not kept, so memory does not grow with the file.
import { getManyValues, none } from 'stream-chain/defs.js';
import { jsonParser, type Token } from 'stream-json/core/parser.js';
import { WRONG_ENCODING } from '../../foundation/base/misread.ts';
import { printable } from '../../foundation/base/printable.ts';
import { invalidAt, type ImportError, type Place } from './errors.ts';

/** A value of 10 MiB with every byte escaped still fits. */
const OBJECT_LIMIT_MIB = 64;
const MAX_DEPTH = 8;

export type Chunks = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

/** A number as it was written, because a double would round a lease ID. */
export class JsonNumber {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** Takes the place of an array, whose elements have already been yielded. */
export const STREAMED = Symbol('streamed');

export type Fields = Map<string, Value>;
type Value = string | boolean | null | JsonNumber | Fields | typeof STREAMED;

export interface JsonObject {
  readonly place: Place;
  readonly fields: Fields;
  /** True for an element of "kvs". The object that contains it is yielded after its last element. */
  readonly isInResponse: boolean;
}

interface OpenObject {
  readonly place: Place;
  readonly fields: Fields;
  /** The name of the field that is being read. */
  name: string;
}

interface OpenArray {
  readonly place: Place;
  length: number;
}

/** Returns each top-level object, and each element of a top-level array or of "kvs". */
export class ObjectReader {
  readonly #tokenize = jsonParser({
    jsonStreaming: true,
    streamValues: false,
    maxDepth: MAX_DEPTH,
  });
  readonly #open: (OpenObject | OpenArray)[] = [];
  readonly #complete: JsonObject[] = [];
  #line = 1;
  #heldCharacters = 0;

  /** @param part a line, or a part of one */
  read(part: string): JsonObject[] {
    // ASCII in UTF-16 is valid UTF-8, with a NUL for every other byte.
    if (part.includes('\0')) throw invalidAt({ line: this.#line }, WRONG_ENCODING);
    // Concatenated files have byte order marks between their values.
    for (const text of part.split(/(?=\ufeff)/)) this.#parse(text);

    this.#heldCharacters = this.#complete.length > 0 ? 0 : this.#heldCharacters + part.length;
    if (this.#heldCharacters > OBJECT_LIMIT_MIB * 2 ** 20)
      throw invalidAt(this.#innermostPlace(), `is longer than ${OBJECT_LIMIT_MIB} MiB`);
    if (part.endsWith('\n')) this.#line++;
    return this.#complete.splice(0);
  }

  end(): void {
    if (this.#open.length > 0)
      throw invalidAt(
        this.#innermostPlace(),
        'is not valid JSON: the file ends before its closing bracket',
        'The file may be truncated. Export or copy it again.',
      );
    for (const token of this.#tokensOf(none)) this.#take(token);
  }

  #parse(text: string): void {
    const isBetweenValues = this.#open.length === 0;
    const json = isBetweenValues ? text.replace(/^\ufeff?[ \t\r\n]*/, '') : text;
    const tokens = this.#tokensOf(json);
    // The parser would wait for more of a word, and report it on a later line.
    if (isBetweenValues && json !== '' && tokens.length === 0) throw this.#syntaxError();
    for (const token of tokens) this.#take(token);
  }

  #tokensOf(text: string | typeof none): readonly Token[] {
    try {
      // `none` ends the input, which the library's types omit.
      const tokens = this.#tokenize(text as string);
      return tokens === none ? [] : getManyValues(tokens);
    } catch (error) {
      if (error instanceof RangeError)
        throw invalidAt({ line: this.#line }, 'is nested too deeply');
      throw this.#syntaxError();
    }
  }

  /** A missing bracket or quote is noticed only on a later line, so the error names both. */
  #syntaxError(): ImportError {
    const { line } = this.#innermostPlace();
    if (line < this.#line)
      return invalidAt({ line }, `starts a value that is not valid JSON on line ${this.#line}`);
    const entries = this.#open.find((open) => 'length' in open)?.length ?? 0;
    return invalidAt(
      { line },
      `is not valid JSON${entries > 1 ? ` after entry ${entries - 1}` : ''}`,
    );
  }

  #innermostPlace(): Place {
    return this.#open.at(-1)?.place ?? { line: this.#line };
  }

  #take(token: Token): void {
    switch (token.name) {
      case 'startObject':
        return this.#startObject();
      case 'endObject':
        return this.#endObject();
      case 'startArray':
        return this.#startArray();
      case 'endArray':
        return void this.#open.pop();
      case 'keyValue':
        return void (this.#object().name = token.value);
      case 'numberValue':
        return this.#set(new JsonNumber(token.value));
      case 'stringValue':
      case 'trueValue':
      case 'falseValue':
      case 'nullValue':
        return this.#set(token.value);
      default:
        throw new Error(`unexpected JSON token ${token.name}`);
    }
  }

  #startObject(): void {
    const parent = this.#open.at(-1);
    const line = this.#line;
    const place = parent && 'length' in parent ? { line, entry: ++parent.length } : { line };
    this.#open.push({ place, fields: new Map(), name: '' });
  }

  #endObject(): void {
    const { place, fields } = this.#object();
    this.#open.pop();
    const parent = this.#open.at(-1);
    if (parent && 'fields' in parent) this.#set(fields);
    else this.#complete.push({ place, fields, isInResponse: this.#open.length > 1 });
  }

  #startArray(): void {
    if (this.#open.length > 0) {
      const { place, name } = this.#object();
      if (name !== 'kvs' || this.#open.length > 1)
        throw invalidAt(place, `has an array in ${fieldLabel(name)}`);
      this.#set(STREAMED);
    }
    this.#open.push({ place: { line: this.#line }, length: 0 });
  }

  #set(value: Value): void {
    const { place, fields, name } = this.#object();
    if (fields.has(name)) throw invalidAt(place, `has ${fieldLabel(name)} twice`);
    fields.set(name, value);
  }

  /** Keys are objects, so any other value outside an object is an error. */
  #object(): OpenObject {
    const open = this.#open.at(-1);
    if (open && 'fields' in open) return open;
    const line = this.#line;
    throw invalidAt(open ? { line, entry: open.length + 1 } : { line }, 'is not a JSON object');
  }
}

export const fieldLabel = (name: string): string => printable(JSON.stringify(name.slice(0, 100)));
