// Converts one JSON object into a key. An export and etcdctl both have the fields "key" and "value",
// as text and as Base64 respectively, so the names of the other fields decide how to read them.
import { bytesFromBase64 } from '../../foundation/base/bytes.ts';
import { parseId } from '../../foundation/base/ids.ts';
import { utf8FromText } from '../../foundation/base/text.ts';
import { invalidAt, type Place } from './errors.ts';
import { JsonNumber, fieldLabel, type JsonObject } from './json-objects.ts';

const COMMON_FIELDS = ['key', 'value', 'version', 'lease'];
const OWN_FIELDS = {
  export: ['keyBase64', 'valueBase64', 'createRevision', 'modRevision'],
  etcdctl: ['create_revision', 'mod_revision'],
} as const;

export interface Item {
  readonly place: Place;
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  /** The lease that the key had when it was exported. */
  readonly lease: bigint | undefined;
}

/** `plain` has only the fields that both formats have, and is read like an export. */
export type Format = 'export' | 'etcdctl' | 'plain';

export function formatOf({ fields, isInResponse }: JsonObject): Format {
  if (isInResponse || OWN_FIELDS.etcdctl.some((name) => fields.has(name))) return 'etcdctl';
  return OWN_FIELDS.export.some((name) => fields.has(name)) ? 'export' : 'plain';
}

/** @throws ImportError */
export function itemOf(object: JsonObject, format: Format): Item {
  const { place, fields } = object;
  if (fields.has('problem'))
    throw invalidAt(place, 'shows that the export failed there', 'Export the keys again.');
  const isEtcdctl = format === 'etcdctl';
  rejectUnknownFields(object, [...COMMON_FIELDS, ...OWN_FIELDS[isEtcdctl ? 'etcdctl' : 'export']]);

  const bytesOf = isEtcdctl ? etcdctlBytes : exportedBytes;
  const key = bytesOf(object, 'key');
  if (key.length === 0) throw invalidAt(place, 'has an empty key');
  const value = bytesOf(object, 'value');
  const lease = isEtcdctl ? etcdctlLease(object) : exportedLease(object);
  return { place, key, value, lease: lease === 0n ? undefined : lease };
}

/** An unknown field, such as a TTL or a misspelt "lease", may change what the user meant. */
export function rejectUnknownFields({ place, fields }: JsonObject, known: readonly string[]): void {
  for (const name of fields.keys())
    if (!known.includes(name))
      throw invalidAt(
        place,
        `has the unknown field ${fieldLabel(name)}`,
        `Remove or rename it. The fields of this format are ${known.join(', ')}.`,
      );
}

function exportedBytes({ place, fields }: JsonObject, name: 'key' | 'value'): Uint8Array {
  const text = fields.get(name);
  const base64 = fields.get(`${name}Base64`);
  if (text !== undefined && base64 !== undefined)
    throw invalidAt(place, `has both "${name}" and "${name}Base64"`);
  if (typeof base64 === 'string') {
    const bytes = bytesFromBase64(base64);
    if (bytes === undefined) throw invalidAt(place, `has invalid Base64 in "${name}Base64"`);
    return bytes;
  }
  if (typeof text !== 'string') throw invalidAt(place, `has no "${name}" string`);
  if (text.isWellFormed()) return utf8FromText(text);
  const advice = `Use "${name}Base64" for raw bytes.`;
  throw invalidAt(place, `has an unpaired surrogate in "${name}"`, advice);
}

function etcdctlBytes({ place, fields }: JsonObject, name: 'key' | 'value'): Uint8Array {
  // etcdctl omits an empty value.
  if (name === 'value' && !fields.has(name)) return new Uint8Array(0);
  const base64 = fields.get(name);
  if (typeof base64 !== 'string') throw invalidAt(place, `has no "${name}" string`);
  const bytes = bytesFromBase64(base64);
  if (bytes !== undefined) return bytes;
  throw invalidAt(
    place,
    `is in etcdctl's format, but has invalid Base64 in "${name}"`,
    'Import the output of etcdctl without decoding it. For text, write one line per key with only "key" and "value".',
  );
}

function exportedLease({ place, fields }: JsonObject): bigint {
  if (!fields.has('lease')) return 0n;
  const lease = fields.get('lease');
  const id = typeof lease === 'string' ? parseId(lease) : undefined;
  if (id === undefined) throw invalidAt(place, 'has a "lease" that is not a hexadecimal string');
  return BigInt.asIntN(64, id);
}

function etcdctlLease({ place, fields }: JsonObject): bigint {
  if (!fields.has('lease')) return 0n;
  const lease = fields.get('lease');
  // The JSON gateway writes 64-bit integers as strings.
  const text = lease instanceof JsonNumber ? lease.text : lease;
  if (typeof text === 'string' && /^-?\d{1,19}$/.test(text)) {
    const id = BigInt(text);
    if (id === BigInt.asIntN(64, id)) return id;
  }
  throw invalidAt(
    place,
    'has a "lease" that is not a 64-bit integer',
    'Import the output of etcdctl unchanged.',
  );
}
