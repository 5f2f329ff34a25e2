import { expect, test, vi } from 'vitest';
import { MemoryPool, concatBytes, equalBytes } from '../../../foundation/base/index.ts';
import { FakeClock } from '../../../foundation/base/testing/fake-clock.ts';
import { KeyValue } from '../../../foundation/wire/gen/kv.ts';
import { RangeResponse } from '../../../foundation/wire/gen/rpc.ts';
import { encode } from '../../../foundation/wire/index.ts';
import { PIECE_BYTES, RangeResponseBuilder } from './response-builder.ts';

const header = { clusterId: 1n, memberId: 2n, revision: 3, raftTerm: 4 };

/** Builds a response with values of these sizes, and checks it against the codec's encoding. */
function checkedResponse(sizes: number[], count: number, memory?: MemoryPool) {
  const kvs = sizes.map((size, at) =>
    KeyValue.create({ key: Uint8Array.of(at), value: new Uint8Array(size).fill(at + 1) }),
  );
  const response = new RangeResponseBuilder(header, memory && { pool: memory, use() {} });
  kvs.forEach((kv, at) => response.add(encode(KeyValue, kv), kvs.length - 1 - at));
  const message = response.finish(true, count);
  const expected = encode(RangeResponse, { header, kvs, more: true, count });
  expect(equalBytes(concatBytes(message.parts), expected), sizes.join()).toBe(true);
  expect(message.sizeBytes).toBe(expected.length);
  return message;
}

test('values of any size span pooled buffers, which are returned after sending', () => {
  const memory = new MemoryPool(new FakeClock(), PIECE_BYTES);
  const take = vi.spyOn(memory, 'take');
  const release = vi.spyOn(memory, 'release');
  const sizes = [0, 1, 500, 16_000, 20_000, 94_900, 5, 1, 0, 70_000, 300_000, 130_000, 131_000, 7];
  const message = checkedResponse(sizes, 14, memory);
  expect(release).not.toHaveBeenCalled();
  message.release!();
  expect(release).toHaveBeenCalledTimes(take.mock.calls.length);
});

test('a large count or another key is encoded correctly wherever the last key ends in its buffer', () => {
  for (let size = PIECE_BYTES - 40; size <= PIECE_BYTES; size++) {
    checkedResponse([size], 3_000_000);
    checkedResponse([size, 20_000], 2);
  }
});

test('releasing the parts in order returns each pooled buffer once', () => {
  const pool = new MemoryPool(new FakeClock(), PIECE_BYTES);
  const release = vi.spyOn(pool, 'release');
  const response = new RangeResponseBuilder(header, { pool, use() {} });
  response.add(new Uint8Array(3.5 * PIECE_BYTES), 0);
  const released = response.finish(false, 1).parts.map((part) => {
    response.releasePart(part);
    return release.mock.calls.length;
  });
  // The header has its own buffer.
  expect(released).toEqual([0, 1, 2, 3, 4]);
  response.release();
  expect(release).toHaveBeenCalledTimes(4);
});

test('a small response uses no pooled buffer', () => {
  expect(checkedResponse(Array<number>(10).fill(300), 10).release).toBeUndefined();
});
