// Generates random messages of every type for protobufjs, the reference that the codecs are tested
// against.
import { readFileSync, readdirSync } from 'node:fs';
import * as fc from 'fast-check';
import protobuf from 'protobufjs';

const dir = new URL('../../../../proto/', import.meta.url);
export const root = new protobuf.Root();
for (const file of readdirSync(dir)) {
  if (file.endsWith('.proto')) {
    protobuf.parse(readFileSync(new URL(file, dir), 'utf8'), root, { keepCase: true });
  }
}
root.resolveAll();

/** A message in protobufjs's plain form, nested up to `depth`. */
export function arbitraryPlain(
  type: protobuf.Type,
  depth: number,
): fc.Arbitrary<Record<string, unknown>> {
  const fields: Record<string, fc.Arbitrary<unknown>> = {};
  for (const field of type.fieldsArray) {
    field.resolve();
    const one = arbitraryField(field, depth);
    if (one !== undefined)
      fields[field.name] = field.repeated ? fc.array(one, { maxLength: 3 }) : one;
  }
  return fc.record(fields, { requiredKeys: [] }).map((message) => {
    for (const oneof of type.oneofsArray) {
      const set = oneof.fieldsArray.filter((f) => message[f.name] !== undefined);
      for (const extra of set.slice(1)) delete message[extra.name];
    }
    return message;
  });
}

function arbitraryField(field: protobuf.Field, depth: number): fc.Arbitrary<unknown> | undefined {
  switch (field.type) {
    case 'bool':
      return fc.boolean();
    case 'string':
      return fc.string({ unit: 'grapheme', maxLength: 10 });
    case 'bytes':
      return fc.uint8Array({ maxLength: 20 });
    case 'int32':
      return fc.integer();
    case 'uint32':
      return fc.integer({ min: 0, max: 2 ** 32 - 1 });
    case 'int64':
      return fc.maxSafeInteger();
    case 'uint64':
      return fc.maxSafeNat();
    case 'fixed32':
      return fc.integer({ min: 0, max: 2 ** 32 - 1 });
    case 'fixed64':
      return fc.bigInt({ min: 0n, max: 2n ** 64n - 1n }).map(String);
  }
  if (field.resolvedType instanceof protobuf.Enum) {
    return fc.constantFrom(...Object.values(field.resolvedType.values));
  }
  if (depth === 0) return undefined;
  return arbitraryPlain(field.resolvedType as protobuf.Type, depth - 1);
}
