import { expect, test } from 'vitest';
import { connectReason } from './connect-reason.ts';

const ofGrpc = (lastError: string): string =>
  `No connection established. Last error: ${lastError}. Resolution note: `;

test.each([
  ['Error: connect ECONNREFUSED 127.0.0.1:2379', 'connect ECONNREFUSED 127.0.0.1:2379'],
  ['Error: certificate has expired', 'certificate has expired'],
  [
    'Error: unable to verify the first certificate; if the root CA is installed locally, try running Node.js with --use-system-ca',
    'unable to verify the first certificate',
  ],
  [
    '40A3E9036F7F0000:error:0A00045C:SSL routines:ssl3_read_bytes:tlsv13 alert certificate required:../deps/x.c:918:SSL alert number 116\n (2026-12-24T00:47:11.284Z)',
    'TLS: tlsv13 alert certificate required',
  ],
])('%s is reported as %s', (lastError, reason) => {
  expect(connectReason(ofGrpc(lastError))).toBe(reason);
});

test('a connection that closes immediately suggests a TLS problem', () => {
  expect(connectReason(ofGrpc('Failed to connect (2026-12-24T00:47:27.840Z)'))).toContain(
    'http:// although the member requires TLS',
  );
});

test('other messages are unchanged, except for a timeout', () => {
  expect(connectReason('Channel closed')).toBe('Channel closed');
  expect(connectReason('Deadline exceeded after 0.1s')).toBe('no response');
});
