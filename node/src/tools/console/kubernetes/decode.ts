// Decodes the protobuf that Kubernetes stores into objects as its API shows them.
import { durationText } from '../../../foundation/base/humanize.ts';
import { Reader } from '../../../foundation/wire/index.ts';
import { exactJson } from '../exact-json.ts';
import { fieldsOf, packageOf, type Field } from './schema.ts';

export interface StoredObject {
  /** For example `apps/v1 Deployment`. */
  readonly type?: string;
  readonly object?: object;
  /** Why there is no object. */
  readonly reason?: string;
}

type Values = Record<string, unknown>;

const DAMAGED = 'This Kubernetes object cannot be decoded, because it is truncated or damaged.';
const UNKNOWN = 'The console does not know this type of Kubernetes object. Read it with kubectl.';

/** @param bytes the data after `k8s\0`: a runtime.Unknown from k8s.io/apimachinery */
export function decodeObject(bytes: Uint8Array): StoredObject {
  let known = {};
  try {
    const envelope = messageOf(bytes, 'runtime/Unknown');
    const { apiVersion, kind } = envelope; // from its TypeMeta
    if (typeof apiVersion !== 'string' || typeof kind !== 'string') return { reason: DAMAGED };
    known = { type: `${apiVersion} ${kind}` };
    const name = packageOf(apiVersion);
    if (name === undefined || fieldsOf(`${name}/${kind}`) === undefined)
      return { ...known, reason: UNKNOWN };
    const raw = envelope['raw'] as Uint8Array; // its only bytes field
    return { ...known, object: { apiVersion, kind, ...messageOf(raw, `${name}/${kind}`) } };
  } catch {
    return { ...known, reason: DAMAGED };
  }
}

/** @throws DecodeError */
function messageOf(bytes: Uint8Array, type: string): Values {
  const fields = fieldsOf(type);
  const values: Values = {};
  const reader = new Reader(bytes);
  while (reader.position < bytes.length) {
    const tag = reader.tag();
    const field = fields?.get(tag >>> 3);
    if (field === undefined) reader.skip(tag);
    else add(values, field, reader, tag & 7);
  }
  return values;
}

const LENGTH_DELIMITED = 2;

function add(values: Values, field: Field, reader: Reader, wireType: number): void {
  const { name, type, shape } = field;
  if (shape === 'map') {
    const [key, value] = entryOf(reader.view(), type);
    ((values[name] ??= {}) as Values)[key] = value; // created on this line
  } else if (shape === 'list') {
    const list = (values[name] ??= []) as unknown[]; // created on this line
    const isPacked = wireType === LENGTH_DELIMITED && (type === 'i' || type === 'b');
    const end = isPacked ? reader.end() : 0;
    do list.push(valueOf(reader, type));
    while (reader.position < end);
  } else {
    const value = valueOf(reader, type);
    if (shape === 'inline') Object.assign(values, value);
    else if (!(field.isOmittedWhenZero && isZero(value))) values[name] = value;
  }
}

const isZero = (value: unknown): boolean =>
  value === '' || value === 0 || value === false || value === null;

function entryOf(bytes: Uint8Array, type: string): [key: string, value: unknown] {
  const reader = new Reader(bytes);
  let key = '';
  let value: unknown = '';
  while (reader.position < bytes.length) {
    const tag = reader.tag();
    if (tag >>> 3 === 1) key = reader.string();
    else if (tag >>> 3 === 2) value = valueOf(reader, type);
    else reader.skip(tag);
  }
  return [key, value];
}

function valueOf(reader: Reader, type: string): unknown {
  switch (type) {
    case 's':
      return reader.string();
    case 'i':
      return integerOf(reader.int64Big());
    case 'b':
      return reader.bool();
    case 'd':
      return Buffer.from(new BigUint64Array([reader.fixed64()]).buffer).readDoubleLE();
    case 'y':
      return Buffer.from(reader.view()).toString('base64');
    case 'r':
      return reader.view();
    default:
      return shownAs(type, messageOf(reader.view(), type));
  }
}

/** Integers beyond the safe range become strings. They occur only in corrupt objects. */
function integerOf(value: bigint): number | string {
  const number = Number(value);
  return Number.isSafeInteger(number) ? number : String(value);
}

/** Some messages are represented in JSON as a single value. */
function shownAs(type: string, values: Values): unknown {
  switch (type) {
    case 'meta.v1/Time':
      return timeOf(values)?.replace(/\.\d+Z$/, 'Z') ?? null;
    case 'meta.v1/MicroTime':
      return timeOf(values) ?? null;
    case 'meta.v1/Duration':
      return durationText(Number(values['duration'] ?? 0) / 1e6);
    case 'resource/Quantity':
      return values['string'] ?? '0';
    case 'intstr/IntOrString':
      return values['type'] === 1 ? (values['strVal'] ?? '') : (values['intVal'] ?? 0);
    case 'runtime/RawExtension':
    case 'meta.v1/FieldsV1':
      return jsonOf((values['raw'] ?? values['Raw']) as Uint8Array | undefined); // their only field
    default:
      return fieldsOf(type)?.get(1)?.name === '[]' ? (values['[]'] ?? []) : values;
  }
}

/** Formats a time with microsecond precision. */
function timeOf({ seconds, nanos }: Values): string | undefined {
  if (seconds === undefined && nanos === undefined) return undefined;
  const whole = new Date(Number(seconds ?? 0) * 1000).toISOString().slice(0, 19);
  const micros = Math.floor(Number(nanos ?? 0) / 1000);
  return `${whole}.${String(micros).padStart(6, '0')}Z`;
}

function jsonOf(bytes: Uint8Array | undefined): unknown {
  if (bytes === undefined || bytes.length === 0) return null;
  const text = Buffer.from(bytes).toString();
  try {
    return exactJson(text);
  } catch {
    return text;
  }
}
