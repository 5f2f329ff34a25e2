import { X509Certificate } from 'node:crypto';
import { checkServerIdentity } from 'node:tls';
import { expect, test } from 'vitest';
import { createAuthority, issueLeaf, readAuthority } from '../../foundation/pki/index.ts';
import { wantedLeaves } from './names.ts';
import { MAX_MEMBERS } from '../kubernetes/index.ts';
import { testKit } from '../cluster-config/testing/kit.ts';

test('OpenSSL and Node accept every name of every pod, including future pods', async () => {
  const now = new Date();
  const authority = await readAuthority(await createAuthority('CN=CA', { lifetimeDays: 900, now }));
  const { server, peer } = wantedLeaves(testKit());
  for (const wanted of [server, peer]) {
    const certificate = new X509Certificate((await issueLeaf(authority, wanted, now)).certificate);
    for (const end of ['', '.c', '.c.svc', '.c.svc.cluster.local']) {
      for (const ordinal of [0, MAX_MEMBERS - 1]) {
        const host = `binnacle-${ordinal}.binnacle-headless${end}`;
        expect(certificate.checkHost(host), host).toBeDefined();
        expect(checkServerIdentity(host, certificate.toLegacyObject()), host).toBeUndefined();
      }
    }
  }
});
