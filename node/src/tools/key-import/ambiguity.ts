// Finds files that are valid key by key, but would import other data than their source had. One key
// cannot show this, so each check looks for a key that disproves it, and fails if there is none.
import { bytesFromBase64 } from '../../foundation/base/bytes.ts';
import { textFromUtf8 } from '../../foundation/base/text.ts';
import { invalidAt, type Place } from './errors.ts';
import type { Format } from './item.ts';
import { JsonNumber, type Fields, type JsonObject } from './json-objects.ts';

class Suspicion {
  #first: Place | undefined;
  #isDisproved = false;

  /** Where the suspicion arose, unless it has been disproved. */
  get place(): Place | undefined {
    return this.#isDisproved ? undefined : this.#first;
  }

  get isDisproved(): boolean {
    return this.#isDisproved;
  }

  raise(place: Place): void {
    this.#first ??= place;
  }

  disprove(): void {
    this.#isDisproved = true;
  }
}

/** Covers one response of etcdctl, or all the keys of a file that are outside responses. */
export class AmbiguityCheck {
  /** `--keys-only` prints every key exactly as if its value were empty. */
  readonly #keysOnly = new Suspicion();
  /** A rounded ID is that of no lease, or of another client's. */
  readonly #roundedLeases = new Suspicion();
  /** `jq '.kvs[] | {key, value}'` removes the fields that identify etcdctl's format. */
  readonly #base64 = new Suspicion();
  #hasUnreadableKey = false;
  #hasPaddedKey = false;

  /** @param object has passed `itemOf` */
  addKey({ place, fields }: JsonObject, format: Format): void {
    if (format === 'plain') this.#addPlainKey(place, fields);
    if (format !== 'etcdctl') return;

    if (fields.has('value')) this.#keysOnly.disprove();
    else this.#keysOnly.raise(place);

    const precision = precisionOf(fields.get('lease'));
    if (precision === 'exact') this.#roundedLeases.disprove();
    if (precision === 'double') this.#roundedLeases.raise(place);
  }

  /** One real lease ID in a thousand looks rounded. The header's IDs show that it is not. */
  addHeader(header: Fields): void {
    if ([...header.values()].some((id) => precisionOf(id) === 'exact'))
      this.#roundedLeases.disprove();
  }

  /** @throws ImportError */
  finish(allowsEmptyValues: boolean): void {
    if (this.#keysOnly.place && !allowsEmptyValues)
      throw invalidAt(
        this.#keysOnly.place,
        'has no value, nor do the keys after it, as in the output of `etcdctl get --keys-only`',
        'Run etcdctl without --keys-only. If all the values really are empty, use `binnacle backup import` with --allow-empty-values.',
      );
    if (this.#roundedLeases.place)
      throw invalidAt(
        this.#roundedLeases.place,
        'has a lease ID that appears to be rounded, as jq 1.6 and JavaScript round large numbers',
        'Import the output of etcdctl unchanged, or use jq 1.7 or later.',
      );
    // Short words such as "user" are valid Base64 too, but have no padding and decode to noise.
    if (this.#base64.place && (this.#hasPaddedKey || !this.#hasUnreadableKey))
      throw invalidAt(
        this.#base64.place,
        'is ambiguous: the keys and values could be text, or Base64 from etcdctl',
        'If they are Base64, rename the fields to "keyBase64" and "valueBase64". If they are text, add "modRevision": 0 to each key.',
      );
  }

  #addPlainKey(place: Place, fields: Fields): void {
    if (this.#base64.isDisproved) return;
    const key = decoded(fields.get('key'));
    if (key === undefined || decoded(fields.get('value')) === undefined)
      return this.#base64.disprove();

    this.#base64.raise(place);
    this.#hasPaddedKey ||= key.length % 3 !== 0;
    this.#hasUnreadableKey ||= !/^\P{C}+$/u.test(textFromUtf8(key) ?? '');
  }
}

const decoded = (value: unknown): Uint8Array | undefined =>
  typeof value === 'string' ? bytesFromBase64(value) : undefined;

/**
 * `double` if a number is written as a program with doubles would print it, and `exact` if not.
 * Undefined for a number that is too small to tell.
 */
function precisionOf(value: unknown): 'exact' | 'double' | undefined {
  if (!(value instanceof JsonNumber)) return undefined;
  const double = Number(value.text);
  if (Number.isSafeInteger(double)) return undefined;
  return String(double) === value.text ? 'double' : 'exact';
}
