import { expect, test } from 'vitest';
import { clusterSchema } from './index.ts';
import { NO_EFFECT, noEffectWarnings, valueAt } from './no-effect.ts';
import { restartWarnings } from './tls.ts';

test('every key of the table exists', () => {
  // tls.pinIssuer has no fixed default.
  const backup = { allowShorterRetention: false, allowUnencrypted: false, retiredKeys: [] };
  const defaults = clusterSchema.parse({ tls: { pinIssuer: false }, backup });
  const keys = NO_EFFECT.flatMap((rule) => [...rule.keys, ...Object.keys(rule.when)]);
  expect(keys.filter((key) => valueAt(defaults, key) === undefined)).toEqual([]);
});

test('a setting is reported only while it is switched off', () => {
  const warnings = (tls: object) => noEffectWarnings(clusterSchema.parse({ tls }));
  const certManager = { issuerName: 'company' };
  expect(warnings({})).toEqual([]);
  expect(warnings({ certManager, issuer: 'cert-manager' })).toEqual([]);
  expect(warnings({ certManager })).toEqual([
    'tls.certManager.issuerName: has no effect unless tls.issuer is cert-manager',
  ]);
});

test.each([
  [{ issuer: 'cert-manager', certManager: { issuerName: 'old' } }, 1],
  [{ issuer: 'provided' }, 1],
  [{ issuer: 'cert-manager', certManager: { issuerName: 'new' } }, 0],
  [{ issuer: 'cert-manager', certManager: { issuerName: '' } }, 0],
  [{ issuer: 'self' }, 0],
])('applications must restart only if a CA of the user is replaced: from %j', (before, count) => {
  const { tls } = clusterSchema.parse({
    tls: { issuer: 'cert-manager', certManager: { issuerName: 'new' } },
  });
  const kitJson = JSON.stringify({ tls: { mode: 'mutual', ...before } });
  expect(restartWarnings(kitJson, tls)).toHaveLength(count);
});
