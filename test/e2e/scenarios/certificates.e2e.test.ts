// Certificates of the built-in CA, and TLS modes. ../issuers has the other issuers.
import assert from 'node:assert/strict';
import { until } from '../commands.ts';
import { scenario } from '../scenario.ts';
import { changeTlsMode, replaceCertificates } from '../store/operations.ts';

scenario('renew the certificates, and replace a leaked CA', { all: ['helm'] }, async (db) => {
  const { members, namespace, secret, oldClient } = db;
  await db.install();
  await db.change({ tls: { extraSans: ['store.example'] } }, { keepsPods: true });
  await until('the new name', async () =>
    (await members.certificates()).every((each) => each.checkHost('store.example')),
  );
  await replaceCertificates(db, { certificateGeneration: 2 });

  const leaked = secret.tls;
  await db.step('the daily check', { keepsPods: true }, () =>
    namespace.runCronJob('binnacle-reconcile'),
  );
  assert.deepEqual(secret.tls, leaked, 'nothing was due');

  db.bystanders.delete(oldClient);
  await replaceCertificates(db, { caGeneration: 2, oldCaIdleMinutes: 0 });
  assert.ok(!secret.tls.ca.includes(leaked.ca), 'the old CA is still trusted');
  for (const role of ['server', 'peer'])
    assert.equal(
      atob(await namespace.field(`secret/binnacle-${role}-tls`, '.data.ca\\.crt')),
      secret.entry('ca.crt'),
    );
  await until('the rejection of the old certificate', () =>
    oldClient.failures.some((line) => line.includes(' put ')),
  );
});

scenario('turn TLS on, require certificates, and turn it off', { all: ['helm4'] }, async (db) => {
  await db.install({ tls: { mode: 'plain' } });
  for (const mode of ['server', 'mutual', 'plain'] as const) await changeTlsMode(db, mode);
});
