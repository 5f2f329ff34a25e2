// Which chains are valid is compared with etcd in
// test/integration/tls/certificate-parity.integration.test.ts.
import { X509Certificate } from 'node:crypto';
import * as fc from 'fast-check';
import { expect, it, vi } from 'vitest';
import { extension, issue, type Issued } from '../testing/certificate-issuer.ts';
import { hasValidChain } from './chain.ts';

const parsed = ({ cert }: Issued): X509Certificate => new X509Certificate(cert);
const asCa = { extensions: [extension.ca(1), extension.keyUsage('keyCertSign')] };

it('rejects a chain in which any byte was changed, and never throws', async () => {
  const root = await issue({ name: 'CN=root', ...asCa });
  const team = await issue({ name: 'CN=team', issuer: root, ...asCa });
  const leaf = await issue({ issuer: team, extensions: [extension.extendedUsage('client')] });
  const chain = [leaf, team].map(parsed);
  const isValid = (presented: X509Certificate[]): boolean =>
    hasValidChain(presented, [parsed(root)], 'client', Date.now());
  expect(isValid(chain)).toBe(true);
  await fc.assert(
    fc.property(fc.nat(1), fc.nat(999), fc.integer({ min: 1, max: 255 }), (which, offset, bits) => {
      const bytes = Buffer.from(chain[which]!.raw);
      bytes[offset % bytes.length]! ^= bits;
      let changed: X509Certificate;
      try {
        changed = new X509Certificate(bytes);
      } catch {
        return; // the handshake would fail
      }
      // OpenSSL normalizes some of the envelope.
      fc.pre(!changed.raw.equals(chain[which]!.raw));
      expect(isValid(chain.with(which, changed))).toBe(false);
    }),
    { numRuns: 500 },
  );
});

it('verifies no signature with an untrusted key, however many are presented', async () => {
  const root = await issue({ name: 'CN=root', ...asCa });
  const loop = await issue({ name: 'CN=loop', extensions: [extension.ca()] });
  const presented = Array.from({ length: 60 }, () => parsed(loop));
  const spies = presented.map((certificate) => vi.spyOn(certificate, 'verify'));
  expect(hasValidChain(presented, [parsed(root)], 'client', Date.now())).toBe(false);
  expect(spies.flatMap((spy) => spy.mock.calls)).toEqual([]);
});
