// Formats requests and responses as JSON for the audit log: field names as in the .proto files, IDs
// in hex as in etcdctl, and bytes as text if they are valid UTF-8. Passwords and tokens are always
// omitted, and values are omitted unless the policy includes them.
import { formatId, latin1FromBytes } from '../../../foundation/base/index.ts';
import { fieldsOf, type Fields, type FieldValue } from '../../../foundation/wire/json/fields.ts';
import { enumName, type JsonField } from '../../../foundation/wire/json/shape.ts';
import { quoted, textOfBytes, textOfKey } from './texts.ts';

/** Whether a key's value may be logged. `key` is '' if the message has none. */
export type ShowsValue = (key: string) => boolean;

/** Only the size of a larger message is logged, because formatting it would stall all clients. */
const MAX_MESSAGE_BYTES = 1024 * 1024;

/** String and bytes fields with these names are never logged. */
const SECRET = /password|token/i;
const ID = /^(ID|id|lease)$|I[Dd]$|_id$/;

/** @param type the full name of a request or response message */
export function messageText(type: string, bytes: Uint8Array, showsValue: ShowsValue): string {
  if (bytes.length > MAX_MESSAGE_BYTES) return `{"omittedBytes":${bytes.length}}`;
  return fieldsText(fieldsOf(type, bytes), showsValue);
}

function fieldsText(fields: Fields, showsValue: ShowsValue): string {
  const key = fields.find(([{ name }]) => name === 'key')?.[1][0];
  const showsOwn = () => showsValue(key instanceof Uint8Array ? latin1FromBytes(key) : '');
  const parts = fields.flatMap(([field, values]) => {
    if (isHidden(field, showsOwn)) return [];
    const text = values.map((value) => valueText(field, value, showsValue)).join();
    return `"${field.name}":${field.repeated === true ? `[${text}]` : text}`;
  });
  return `{${parts.join()}}`;
}

function isHidden({ name, kind }: JsonField, showsValue: () => boolean): boolean {
  if (kind !== 'string' && kind !== 'bytes') return false;
  return SECRET.test(name) || (name === 'value' && !showsValue());
}

function valueText(
  { name, kind, type = '' }: JsonField,
  value: FieldValue,
  showsValue: ShowsValue,
): string {
  if (Array.isArray(value)) return fieldsText(value, showsValue);
  if (value instanceof Uint8Array)
    return name === 'key' ? textOfKey(latin1FromBytes(value)) : textOfBytes(value);
  if (typeof value === 'bigint' && ID.test(name)) return `"${formatId(value)}"`;
  if (kind === 'enum') return quoted(enumName(type, Number(value)) ?? String(value));
  return typeof value === 'string' ? quoted(value) : String(value);
}
