// The connections of an old CA are asked to reconnect, reported, and closed when it is retired.
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { connect } from 'node:tls';
import { expect, onTestFinished, test } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { readMetrics } from '../../../node/src/foundation/client/member-pages.ts';
import type { TlsOptions } from '../../../node/src/foundation/client/options.ts';
import { queryClientPort } from '../../../node/src/operations/reconcile/client-names.ts';
import {
  Authority,
  type PemPair,
} from '../../../node/src/foundation/platform/testing/certificates.ts';
import { eventually } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { Writer } from '../../support/writer.ts';
import { LiveCluster, PEER_NAME, writeUser } from './live-cluster.ts';

const MUTUAL = { accept: 'mutual', advertise: 'https' } as const;
const UPGRADE = [
  'GET /v3/watch HTTP/1.1',
  'Host: localhost',
  'Connection: Upgrade',
  'Upgrade: websocket',
  'Sec-WebSocket-Version: 13',
  `Sec-WebSocket-Key: ${btoa('0123456789abcdef')}`,
  '\r\n',
].join('\r\n');

interface Rotation {
  readonly cluster: LiveCluster;
  readonly client: Client;
  /** The files of root. */
  readonly tls: TlsOptions;
  readonly next: Authority;
  readonly both: string;
  readonly oldCas: readonly string[];
}

async function expectNamesOnlyForAdministrators(rotation: Rotation): Promise<void> {
  const { cluster, client, tls, next, both, oldCas } = rotation;
  const member = cluster.member(0);
  const endpoint = cluster.endpoints('https')[0]!;
  const seriesIn = (metrics: string) => metrics.match(/user=.*reason="old-ca"/g)?.join();
  const seriesFor = async (files: TlsOptions) =>
    seriesIn(await readMetrics(endpoint, files, 30_000));
  const named = 'user="stale",address="127.0.0.1",reason="old-ca"';
  const hidden = 'user="(hidden)",address="(hidden)",reason="old-ca"';
  await eventually(
    'only the stale client to be named',
    async () => (await seriesFor(tls)) === named,
  );

  const plain = async (path: string) => (await fetch(`${member.probeUrl}${path}`)).text();
  expect(seriesIn(await plain('/metrics'))).toBe(hidden);
  for (const path of ['/probe/tls', '/metrics', '/debug/vars', '/binnacle/states'])
    expect(await plain(path)).not.toMatch(/"stale\\?"/);
  // The reconciler ignores `clients` unless every entry has all of these fields.
  expect(JSON.parse(await plain('/probe/tls'))).toHaveProperty('clients', {
    oldCas,
    oldCaIdleMs: 0,
    outdated: [
      {
        user: '(hidden)',
        address: '(hidden)',
        reason: 'old-ca',
        notAfter: expect.any(String) as string,
        connections: 1,
      },
    ],
  });
  const usersFor = async (files: TlsOptions) =>
    (await queryClientPort(endpoint, files)).clients?.outdated.map(({ user }) => user);
  expect(await usersFor(tls)).toEqual(['stale']);

  await client.auth.addUser('root');
  await client.auth.addRole('root');
  await client.auth.grantRole('root', 'root');
  await client.auth.enable();
  await client.get('first');
  const { certificate, key } = await next.issueClient('tenant');
  const tenant = { ca: Buffer.from(both), cert: Buffer.from(certificate), key: Buffer.from(key) };
  await expect.poll(() => usersFor(tenant)).toEqual(['(hidden)']);
  expect([await seriesFor(tenant), await seriesFor(tls)]).toEqual([hidden, named]);
  expect(await usersFor(tls)).toEqual(['stale']);
}

test('a client with new files sees no failure, and the others are named and then disconnected', async () => {
  const old = await Authority.create('old');
  const next = await Authority.create('next');
  const oldPair = await old.issueServer(PEER_NAME);
  const nextPair = await next.issueServer(PEER_NAME);
  const both = old.pem + next.pem;
  const sides = (pair: PemPair, trust: string) => ({
    server: { pair, trust },
    peer: { pair, trust },
  });
  const cluster = await LiveCluster.start(2, { policy: MUTUAL, ...sides(oldPair, both) });
  onTestFinished(() => cluster.stop());
  await cluster.untilFollowed(MUTUAL);
  const member = cluster.member(0);
  const tls = await writeUser(cluster.directory, old, both);
  using client = new Client({ endpoints: cluster.endpoints('https'), tls });
  await eventually('a write', () => client.put('first', ''));
  const writer = new Writer(client, { concurrency: 2 });
  const open = async (url: string, { certificate: cert, key }: PemPair, request: string) => {
    const socket = connect({
      host: '127.0.0.1',
      port: Number(new URL(url).port),
      cert,
      key,
      ca: both,
    });
    socket.on('error', () => socket.destroy()).write(request);
    expect(String(await once(socket, 'data'))).toMatch(/^HTTP\/1.1 (101|200)/);
    return socket;
  };
  const webSocket = await open(member.clientUrl, await old.issueClient('stale'), UPGRADE);
  const current = await open(member.clientUrl, await next.issueClient('current'), UPGRADE);

  await writeUser(cluster.directory, next, both);
  const oldCas = [new X509Certificate(old.pem).fingerprint256.replaceAll(':', '').toLowerCase()];
  const before = (await cluster.report(member)).peer.leaf;
  for (const { directory } of cluster.members)
    directory.update({ policy: JSON.stringify({ ...MUTUAL, oldCas }), ...sides(nextPair, both) });
  await cluster.untilAll('the new certificates', ({ peer }) => peer.leaf !== before);
  await expectNamesOnlyForAdministrators({ cluster, client, tls, next, both, oldCas });

  const peer = await open(
    member.peerUrl,
    oldPair,
    'GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n',
  );
  expect(webSocket.closed).toBe(false);

  for (const { directory } of cluster.members) directory.update(sides(nextPair, next.pem));
  await eventually('the old connections to end', () => webSocket.closed && peer.closed, 30_000);
  await writer.untilWritten(20);
  await writer.stop();
  expect([writer.failures, current.closed]).toEqual([[], false]);
});
