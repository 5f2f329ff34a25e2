// Run-time message descriptors, built from a generated table.
import { present } from '../../base/assert.ts';
import { ENUMS, JSON_FIELDS } from '../gen/json-fields.ts';

export interface JsonField {
  readonly number: number;
  /** The .proto name, used for output. Input may use either `sort_order` or `sortOrder`. */
  readonly name: string;
  readonly kind:
    'int32' | 'int64' | 'uint32' | 'uint64' | 'bool' | 'string' | 'bytes' | 'enum' | 'message';
  /** Full name of the enum or message. */
  readonly type?: string;
  readonly repeated?: true;
  /** The oneof group that the field belongs to. */
  readonly oneof?: string;
}

export interface Shape {
  readonly fields: readonly JsonField[];
  /** Indexes into `fields`, by field number and by either name. */
  readonly byNumber: ReadonlyMap<number, number>;
  readonly byName: ReadonlyMap<string, number>;
}

const shapes = new Map<string, Shape>();

/** @param type full name of a message used by a service */
export function shapeOf(type: string): Shape {
  let shape = shapes.get(type);
  if (shape === undefined) {
    const fields = present(JSON_FIELDS[type], 'a service has this message');
    const byNumber = new Map(fields.map(({ number }, place) => [number, place]));
    const byName = new Map(
      fields.flatMap(({ name }, place) => [
        [name, place],
        [jsonName(name), place],
      ]),
    );
    shape = { fields, byNumber, byName };
    shapes.set(type, shape);
  }
  return shape;
}

/** protoc's rule: `member_ID` becomes `memberID`, and `ID` is unchanged. */
function jsonName(name: string): string {
  return name.replace(/_(.)/g, (_, letter: string) => letter.toUpperCase());
}

export function enumName(type: string, value: number): string | undefined {
  const values = ENUMS[type] ?? {};
  for (const name in values) if (values[name] === value) return name;
  return undefined;
}

export function enumValue(type: string, name: string): number | undefined {
  const values = ENUMS[type] ?? {};
  return Object.hasOwn(values, name) ? values[name] : undefined;
}

/** Packed repeated numbers are concatenated in one length-delimited field. */
export function isPacked({ kind, repeated }: JsonField, tag: number): boolean {
  const isDelimited = kind === 'string' || kind === 'bytes' || kind === 'message';
  return repeated === true && !isDelimited && (tag & 7) === 2;
}
