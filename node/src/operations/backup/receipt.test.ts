import { randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { Receipt } from './receipt.ts';

test('only the same bytes are confirmed, however they are split', async () => {
  const bytes = randomBytes(100);
  const receipt = new Receipt();
  await buffer(receipt.record('object', Readable.from([bytes])));
  const confirm = (...pieces: Uint8Array[]) =>
    buffer(receipt.confirm('object', Readable.from(pieces)));
  for (let at = 1; at < bytes.length; at++) {
    const head = bytes.subarray(0, at);
    const tail = bytes.subarray(at);
    expect(await confirm(head, tail)).toEqual(bytes);
    for (const other of [
      [head],
      [tail, head],
      [head.with(-1, bytes[at - 1]! ^ 1), tail],
      [bytes, Buffer.alloc(at)],
    ])
      await expect(confirm(...other)).rejects.toMatchObject({ code: 'Damaged' });
  }
});
