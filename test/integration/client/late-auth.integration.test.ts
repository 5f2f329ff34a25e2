// A client with both a user and a certificate, from before authentication was enabled.
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { startCluster } from '../../support/cluster.ts';
import { OTHER_SERVERS } from '../../support/other-servers.ts';
import { serverBinary } from '../../support/paths.ts';

const SERVERS = { Binnacle: async () => serverBinary, ...OTHER_SERVERS };

test.for(Object.entries(SERVERS))('it acts as its user on %s', async ([name, find], { skip }) => {
  const binary = (await find()) ?? skip(`${name} is not available`);
  const cluster = await startCluster({ tls: true, place: () => ({ launch: () => ({ binary }) }) });
  onTestFinished(() => cluster.stop());
  const options = { endpoints: cluster.endpoints, tls: cluster.clientTls! };
  const { subject } = new X509Certificate(readFileSync(options.tls.certFile));
  using admin = new Client(options);
  for (const user of new Set(['root', /CN=(.*)/.exec(subject)![1]!])) {
    await admin.auth.addUser(user, 'secret');
    await admin.auth.grantRole(user, 'root');
  }
  await admin.auth.addUser('alice', 'a');
  await admin.auth.addRole('own');
  await admin.auth.grantPermission('own', 'readwrite', 'own');
  await admin.auth.grantRole('alice', 'own');

  const asAlice = { ...options, user: 'alice', password: 'a' };
  using alice = new Client(asAlice);
  using watcher = new Client(asAlice);
  const lease = await alice.leases.grant(60);
  const { revision } = await alice.put('vault', 'open');
  expect(await alice.leases.keepAliveOnce(lease.id)).toBe(60);
  // It keeps the stream open.
  const early = watcher.watch('vault', { startRevision: revision })[Symbol.asyncIterator]();
  await early.next();
  await admin.auth.enable();

  await expect(alice.put('vault', 'late')).rejects.toMatchObject({ code: 'PermissionDenied' });
  const own = await alice.put('own', '');
  const late = watcher.watch('own', { startRevision: own.revision })[Symbol.asyncIterator]();
  expect((await late.next()).value?.events).toHaveLength(1);
});
