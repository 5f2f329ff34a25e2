// The metadata of objects that kube-apiserver stores, and the order in which its controllers can
// accept them.
import { latin1FromBytes, latin1FromRange, textFromUtf8 } from '../../../foundation/base/index.ts';
import { Reader } from '../../../foundation/wire/index.ts';

export interface ObjectMetadata {
  readonly uid: string;
  readonly ownerUids: readonly string[];
  /** The object has a deletionTimestamp. */
  readonly isTerminating: boolean;
}

/** A path through an object: each field's JSON name, and its protobuf number in k8s.io/api. */
type FieldPath = Readonly<Record<string, number>>;

const PROTOBUF_MAGIC = 'k8s\0';
/** The field of the envelope that holds the object. */
const RAW = 2;
const VARINT = 0;
const LENGTH_DELIMITED = 2;

const startsWith = (value: Uint8Array, text: string): boolean =>
  latin1FromRange(value, 0, Math.min(value.length, text.length)) === text;

export const isEncrypted = (value: Uint8Array): boolean => startsWith(value, 'k8s:enc:');

/** Undefined for anything else, including objects that are encrypted at rest. */
export function metadataOf(value: Uint8Array): ObjectMetadata | undefined {
  const [uid] = fieldValues(value, { metadata: 1, uid: 5 });
  if (uid === undefined) return undefined;
  return {
    uid,
    ownerUids: fieldValues(value, { metadata: 1, ownerReferences: 13, uid: 4 }),
    isTerminating: fieldValues(value, { metadata: 1, deletionTimestamp: 9 }).length > 0,
  };
}

/** The values at a path that are not empty or zero, as text. An unreadable object has none. */
export function fieldValues(value: Uint8Array, path: FieldPath): string[] {
  let found: unknown[] = [];
  try {
    if (startsWith(value, '{')) {
      found = [JSON.parse(textFromUtf8(value) ?? '')];
      for (const name of Object.keys(path))
        found = found.flatMap((one) => Reflect.get(Object(one) as object, name) as unknown);
    } else if (startsWith(value, PROTOBUF_MAGIC)) {
      found = [value.subarray(PROTOBUF_MAGIC.length)];
      for (const number of [RAW, ...Object.values(path)])
        found = found.flatMap((one) => (one instanceof Uint8Array ? fields(one, number) : []));
    }
    const plain = found.map((one) => (one instanceof Uint8Array ? latin1FromBytes(one) : one));
    return plain.filter(Boolean).map(String);
  } catch {
    return [];
  }
}

/**
 * Every occurrence of a field.
 * @throws DecodeError
 */
function fields(message: Uint8Array, number: number): (Uint8Array | number)[] {
  const found: (Uint8Array | number)[] = [];
  const reader = new Reader(message);
  while (reader.position < message.length) {
    const tag = reader.tag();
    if (tag === ((number << 3) | LENGTH_DELIMITED)) found.push(reader.view());
    else if (tag === ((number << 3) | VARINT)) found.push(reader.int32());
    else reader.skip(tag);
  }
  return found;
}

/**
 * Moves each object to directly after its last owner, and otherwise keeps the order. The garbage
 * collector deletes an object whose owner is missing, and a controller replaces a dependent that
 * stays missing.
 */
export function ownersFirst<T extends { readonly metadata: ObjectMetadata | undefined }>(
  objects: readonly T[],
): T[] {
  const uids = new Set(objects.map(({ metadata }) => metadata?.uid));
  const dependents = new Map<string, T[]>();
  const missingOwners = new Map<T, number>();
  for (const object of objects) {
    const owners = new Set(object.metadata?.ownerUids.filter((uid) => uids.has(uid)));
    if (owners.size > 0) missingOwners.set(object, owners.size);
    for (const uid of owners) {
      if (!dependents.has(uid)) dependents.set(uid, []);
      dependents.get(uid)?.push(object);
    }
  }
  const ordered: T[] = [];
  const ready = objects.filter((object) => !missingOwners.has(object)).reverse();
  for (let object = ready.pop(); object !== undefined; object = ready.pop()) {
    ordered.push(object);
    const uid = object.metadata?.uid ?? '';
    for (const dependent of (dependents.get(uid) ?? []).reverse()) {
      const missing = (missingOwners.get(dependent) ?? 0) - 1;
      if (missing > 0) missingOwners.set(dependent, missing);
      else if (missingOwners.delete(dependent)) ready.push(dependent);
    }
    dependents.delete(uid);
  }
  // What is left has an ownership cycle.
  return [...ordered, ...missingOwners.keys()];
}
