import { Registry } from 'prom-client';
import { expect, test } from 'vitest';
import {
  registerCertificateMetrics,
  registerOutdatedClientMetrics,
  type PresentedCertificates,
} from './certificate-metrics.ts';

const until = (notAfter: string) => ({ summary: () => ({ notAfter }) });

const NONE = { live: undefined, client: undefined, peer: undefined };

/** `server 1700000000` */
async function shown(certificates: PresentedCertificates): Promise<string[]> {
  const registry = new Registry();
  registerCertificateMetrics(registry, certificates);
  const lines = (await registry.metrics()).matchAll(/certificate="(\w+)"} (\d+)/g);
  return [...lines].map(([, certificate, seconds]) => `${certificate} ${seconds}`);
}

test('certificates from flags and from --tls-dir are exported while they exist', async () => {
  expect(await shown(NONE)).toEqual([]);
  const client = until('2023-11-14T22:13:20.000Z');
  expect(await shown({ ...NONE, client })).toEqual(['server 1700000000']);
  const side = (current: PresentedCertificates['peer']) => ({ current });
  const peer = until('2023-11-14T22:13:21.000Z');
  const live = { server: side(client), peer: side(peer) };
  expect(await shown({ ...NONE, live })).toEqual(['server 1700000000', 'peer 1700000001']);
  const empty = { server: side(undefined), peer: side(undefined) };
  expect(await shown({ ...NONE, live: empty })).toEqual([]);
});

test('clients that share a series are exported with their earliest expiry', async () => {
  const registry = new Registry();
  const client = { user: '', address: '', reason: 'expiring', connections: 1 } as const;
  registerOutdatedClientMetrics(registry, () =>
    [2, 1, 3].map((seconds) => ({ ...client, notAfter: new Date(seconds * 1000).toISOString() })),
  );
  expect((await registry.metrics()).match(/} \d+/g)).toEqual(['} 1']);
});
