// Requests and responses as JSON for the log: names as in the .proto files, ids in hex as etcdctl prints them, bytes as text where
// they are that. Passwords and tokens are left out always, values where the policy does not ask for them.
import { formatId, latin1FromBytes } from '../../base/index.ts';
import { Reader } from '../../wire/index.ts';
import { readMessage, type Notation, type Scalar, type Values } from '../../wire/json/fields.ts';
import { enumName, type JsonField, type Shape } from '../../wire/json/shape.ts';
import { objectText } from '../../wire/json/to-json.ts';
import { quoted, textOfBytes, textOfKey } from './texts.ts';

/** Whether the value of a key may be shown; '' where a message names none. */
export type ShowsValue = (key: string) => boolean;

/** Longer ones are told by their size: to write them out would hold up all clients. */
const MAX_MESSAGE_BYTES = 1024 * 1024;

/** Text and bytes under such a name never leave the member. */
const SECRET = /password|token/i;
const ID = /^(ID|id|lease)$|I[Dd]$|_id$/;

/** @param type full name of a message that a service takes or gives */
export function messageText(type: string, bytes: Uint8Array, showsValue: ShowsValue): string {
  if (bytes.length > MAX_MESSAGE_BYTES) return `{"omittedBytes":${bytes.length}}`;
  const notation: Notation<Scalar> = {
    scalar: (value) => value,
    message: (values, shape) => fieldsText(values, shape, showsValue),
  };
  return String(readMessage(notation, type, new Reader(bytes), bytes.length));
}

function fieldsText(values: Values<Scalar>, shape: Shape, showsValue: ShowsValue): string {
  const [key] = values[shape.byName.get('key') ?? -1] ?? [];
  const isValueShown = (): boolean =>
    showsValue(key instanceof Uint8Array ? latin1FromBytes(key) : '');
  const texts = shape.fields.map((field, place) =>
    isHidden(field, isValueShown)
      ? undefined
      : values[place]?.map((value) => valueText(value, field)),
  );
  return objectText(texts, shape);
}

function isHidden({ name, kind }: JsonField, showsValue: () => boolean): boolean {
  if (kind !== 'string' && kind !== 'bytes') return false;
  return SECRET.test(name) || (name === 'value' && !showsValue());
}

/** A message is its text already. */
function valueText(value: Scalar, { name, kind, type = '' }: JsonField): string {
  if (value instanceof Uint8Array)
    return name === 'key' ? textOfKey(latin1FromBytes(value)) : textOfBytes(value);
  if (typeof value === 'bigint' && ID.test(name)) return `"${formatId(value)}"`;
  if (kind === 'enum') return quoted(enumName(type, Number(value)) ?? String(value));
  return kind === 'string' ? quoted(String(value)) : String(value);
}
