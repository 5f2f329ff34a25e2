// The value previews in the live list of changes.
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { previewOf } from './live.ts';

const lease = readFileSync(new URL('kubernetes/testdata/lease.pb', import.meta.url));

test("a Kubernetes object's preview shows its content rather than its name", async () => {
  const preview = await previewOf(lease);
  expect(preview).toMatch(/^\{"spec":\{"holderIdentity":/);
  expect(preview.length).toBeLessThanOrEqual(160);
});

test.each([
  ['one\n  two', 'one two'],
  ['\x0a\x05names\x12\x02ok', 'names ok'],
  ['k8s\0\xff damaged', 'k8s damaged'],
])('%j is previewed as %j', async (value, preview) => {
  expect(await previewOf(Buffer.from(value, 'latin1'))).toBe(preview);
});
