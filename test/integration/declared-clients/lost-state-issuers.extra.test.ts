// Repeats lost-state.integration.test.ts with the other issuers.
import { test } from 'vitest';
import { expectNothingOpens, LOST_STATE_TIMEOUT_MS } from './lost-state.ts';

test.concurrent.each([
  { mode: 'mutual', issuer: 'cert-manager', own: ['client-shop-tls'] },
  { mode: 'mutual', issuer: 'provided', own: [] },
] as const)(
  'revoked credentials stay revoked and nothing opens: $mode TLS, issuer $issuer',
  (tls) => expectNothingOpens(tls),
  LOST_STATE_TIMEOUT_MS,
);
