import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { metadataOf, ownersFirst } from './kubernetes-objects.ts';

const OPTIONS = { seed: 32, numRuns: 300 };

test('no value makes the metadata parser throw', async () => {
  const start = fc.constantFrom('', 'k8s\0', 'k8s\0\x12\x08\n\x06', '{"metadata":');
  const rest = fc.oneof(
    fc.uint8Array(),
    fc.json().map((text) => Buffer.from(`${text}}`)),
  );
  const property = fc.property(start, rest, (text, bytes) => {
    expect(() => metadataOf(Buffer.concat([Buffer.from(text), bytes]))).not.toThrow();
  });
  await fc.assert(property, OPTIONS);
});

test('ordering keeps every object exactly once, whatever the owner references are', async () => {
  const uid = fc.constantFrom('', 'a', 'b', 'c', 'd');
  const metadata = fc.record({ uid, ownerUids: fc.array(uid), isTerminating: fc.boolean() });
  const objects = fc.array(fc.record({ metadata: fc.option(metadata, { nil: undefined }) }));
  const property = fc.property(objects, (list) => {
    const numbered = list.map((object, i) => ({ ...object, i }));
    expect(ownersFirst(numbered).sort((a, b) => a.i - b.i)).toEqual(numbered);
  });
  await fc.assert(property, OPTIONS);
});
