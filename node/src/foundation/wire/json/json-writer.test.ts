import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { JsonWriter } from './json-writer.ts';

const source = createHash('shake256', { outputLength: 100_000 }).digest();
const sizes = [0, 768, 49_152, 49_152 + 768, 98_304].flatMap((size) =>
  [-2, -1, 0, 1, 2].map((difference) => size + difference).filter((each) => each >= 0),
);

test.each(sizes)('the base64 of %i bytes is that of Node.js', (size) => {
  const writer = new JsonWriter(new Uint8Array(4));
  writer.ascii('"');
  writer.base64(source, 5, 5 + size);
  writer.ascii('"');
  expect(Buffer.from(writer.take()).toString()).toBe(`"${source.toString('base64', 5, 5 + size)}"`);
});
