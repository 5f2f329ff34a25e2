import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { latin1FromBytes } from '../../../foundation/base/index.ts';
import { KeyValue } from '../../../foundation/wire/gen/kv.ts';
import { DecodeError, encode } from '../../../foundation/wire/index.ts';
import { keyOfEncoded } from './encoded.ts';

test('extracts a key of any length', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 300 }), fc.nat(), (key, modRevision) => {
      const encoded = encode(KeyValue, KeyValue.create({ key, modRevision }));
      expect(keyOfEncoded(encoded)).toBe(latin1FromBytes(key));
    }),
  );
});

test('rejects a key that extends past the end', () => {
  expect(() => keyOfEncoded(Uint8Array.of(10, 5, 65))).toThrow(DecodeError);
});
