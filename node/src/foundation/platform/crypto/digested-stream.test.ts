import { createHash } from 'node:crypto';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { DigestedStream } from './digested-stream.ts';

const sha256 = (bytes: Uint8Array): Buffer => createHash('sha256').update(bytes).digest();

async function* inPieces(bytes: Uint8Array, lengths: number[] = []): AsyncGenerator<Uint8Array> {
  let at = 0;
  for (const length of lengths) yield bytes.subarray(at, (at += length));
  yield bytes.subarray(at);
}

async function read(stream: DigestedStream): Promise<Buffer> {
  const pieces = [];
  for await (const piece of stream) pieces.push(piece);
  return Buffer.concat(pieces);
}

test('the results do not depend on how the stream is split', async () => {
  const data = fc.uint8Array({ maxLength: 200, size: 'max' });
  await fc.assert(
    fc.property(data, fc.boolean(), fc.array(fc.nat(70)), async (bytes, hasDigest, lengths) => {
      const whole = Buffer.concat(hasDigest ? [bytes, sha256(bytes)] : [bytes]);
      const stream = new DigestedStream(inPieces(whole, lengths));
      expect(await read(stream)).toEqual(whole);
      expect(stream.bytes).toBe(whole.length);
      expect(stream.sha256).toBe(sha256(whole).toString('hex'));
      expect(stream.endsWithOwnDigest).toBe(hasDigest);
    }),
  );
});

test('a check at the end fails the reader, also one that asks for its own digest', async () => {
  const stream = new DigestedStream(inPieces(new Uint8Array(5)), () => {
    throw new Error(`only ${stream.bytes} bytes`);
  });
  expect(DigestedStream.of(stream)).toBe(stream);
  await expect(read(stream)).rejects.toThrow('only 5 bytes');
});
