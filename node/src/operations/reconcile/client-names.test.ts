import { X509Certificate } from 'node:crypto';
import { expect, test, vi } from 'vitest';
import { fingerprintOf } from '../../foundation/pki/pem.ts';
import { Authority } from '../../foundation/platform/testing/certificates.ts';
import {
  withoutNames,
  type ClientCertificates,
} from '../../foundation/wire/client-certificates.ts';
import { withClientNames, type QueryClientPort } from './client-names.ts';
import { parseReport } from '../rotation/gates.ts';

const old = await Authority.create('old');
const next = await Authority.create('next');
const CLIENTS: ClientCertificates = {
  oldCas: [fingerprintOf(new X509Certificate(old.pem))],
  oldCaIdleMs: 0,
  outdated: [{ user: 'shop', address: '10.0.0.9', reason: 'old-ca', notAfter: '', connections: 1 }],
};
const HIDDEN = withoutNames(CLIENTS);
const reportOf = (clients: ClientCertificates) =>
  Promise.resolve(parseReport(JSON.stringify({ clients })));

async function seen(plain: ClientCertificates, queryClientPort: QueryClientPort, issuer = next) {
  const identity = { bundle: old.pem + next.pem, pair: await issuer.issueClient('root') };
  const deps = { query: () => reportOf(plain), queryClientPort };
  return (await withClientNames(deps, 'https://db.ns.svc:2379', identity)('::1')).clients;
}

test('only the names come from the client port', async () => {
  const query = vi.fn<QueryClientPort>(() => reportOf({ ...CLIENTS, oldCaIdleMs: 99 }));
  expect(await seen(HIDDEN, query)).toEqual(CLIENTS);
  expect(query.mock.calls).toMatchObject([['https://[::1]:2379', { serverName: 'db.ns.svc' }]]);
});

test('the report of the probe port is kept if the client port names no client', async () => {
  expect(await seen(HIDDEN, () => Promise.reject(new Error('timeout')))).toEqual(HIDDEN);
  expect(await seen(HIDDEN, () => reportOf({ ...CLIENTS, outdated: [] }))).toEqual(HIDDEN);
});

test('the client port is not queried if the names are known, or with a certificate of the old CA', async () => {
  const query = vi.fn<QueryClientPort>();
  expect(await seen(CLIENTS, query)).toEqual(CLIENTS);
  expect(await seen(HIDDEN, query, old)).toEqual(HIDDEN);
  expect(query).not.toHaveBeenCalled();
});
