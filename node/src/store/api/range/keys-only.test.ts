// Compares keys that are encoded straight from the index with the codec's encoding.
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { readEncoded } from '../../apply/index.ts';
import { hexFromBytes, runToCompletion } from '../../../foundation/base/index.ts';
import { KeyValue } from '../../../foundation/wire/gen/kv.ts';
import { PutRequest, RangeRequest } from '../../../foundation/wire/gen/rpc.ts';
import { encode } from '../../../foundation/wire/index.ts';
import { FakeMember } from '../testing/fake-member.ts';

const KEYS = 600;
/** Around the sizes at which the length takes another byte, or the shared buffer is too small. */
const LONG_LENGTHS = [127, 128, 979, 980, 981, 1024, 3000];

function keyOf(i: number): Uint8Array {
  const key = new Uint8Array(LONG_LENGTHS[i % 100] ?? 2 + (i % 5)).fill(i % 3 === 0 ? 0 : 0xfe);
  key.set([1 + (i >> 8), i & 0xff]);
  return key;
}

test('a keys-only range has the bytes of the decoded one, at any revision', async () => {
  const { api, store } = await FakeMember.start();
  const put = (i: number) => api.propose({ put: PutRequest.create({ key: keyOf(i) }) });
  for (let i = 0; i < KEYS; i++) await put((i * 7) % KEYS);
  for (let i = 0; i < 130; i++) await put(42);
  await api.propose({ deleteRange: { key: keyOf(100), rangeEnd: keyOf(400), prevKv: false } });
  await put(250);
  const key = fc.nat(KEYS).map(keyOf);
  const requests = fc.record({
    key,
    rangeEnd: fc.oneof(key, fc.constantFrom(new Uint8Array(0), Uint8Array.of(0))),
    limit: fc.oneof(fc.constantFrom(-1, 0, 1), fc.nat(KEYS)),
    revision: fc.oneof(fc.constant(0), fc.nat(store.revision)),
  });
  await fc.assert(
    fc.property(requests, (fields) => {
      const request = RangeRequest.create({ ...fields, keysOnly: true });
      const { kvs, count } = store.range(request.key, request.rangeEnd, request);
      const found: string[] = [];
      const add = (encoded: Uint8Array, following: number): void =>
        void found.push(`${hexFromBytes(encoded)} ${following}`);
      expect(runToCompletion(readEncoded(store, request, { add }, 'unpooled')).count).toBe(count);
      expect(found).toEqual(
        kvs.map((kv, at) => `${hexFromBytes(encode(KeyValue, kv))} ${kvs.length - at - 1}`),
      );
    }),
    { seed: 1, numRuns: 200 },
  );
});
