import { expect, test } from 'vitest';
import { commonNameOf } from './tls.ts';

test.each([
  [{ subject: { CN: 'app' } }, 'app'],
  [{ subject: { CN: ['root', 'app'] } }, 'app'],
  [{ subject: { O: 'we' } }, ''],
  [{}, undefined],
  [null, undefined],
])('the common name is the one that Go picks: %j is %s', (certificate, name) => {
  const socket = { getPeerCertificate: () => certificate };
  expect(commonNameOf(socket)).toBe(name);
});
