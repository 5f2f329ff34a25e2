// Certificates from cert-manager and from the user.
import assert from 'node:assert/strict';
import { readableCertificates } from '../../../node/src/operations/rotation/certificates.ts';
import { TEAM } from '../cluster/policies.ts';
import { LAST_RELEASE } from '../cluster/releases.ts';
import { until } from '../commands.ts';
import { HELM_WAIT, type Helm } from '../installers/helm.ts';
import type { Config } from '../installers/installer.ts';
import { scenario } from '../scenario.ts';
import { replaceCertificates } from '../store/operations.ts';
import type { Store } from '../store/store.ts';
import {
  caIssuer,
  newCa,
  provide,
  putSecret,
  renew,
  resource,
  startCertManager,
  untilIssued,
} from './cert-manager.ts';
import { casOf, handshake, replacingCa, untilRejected, whileConnecting } from './handshakes.ts';

const WITH_HELM = { all: ['helm'] } as const;
const issuer = 'cert-manager';
const shop = (credentialGeneration = 1): Config['clients'] => ({
  shop: { credentialGeneration, permissions: [{ prefix: '/shop/', access: 'readwrite' }] },
});
const rollBack = (db: Store<Helm>) => db.installer.run('rollback', 'binnacle', ...HELM_WAIT);
const reconcile = (db: Store) => db.namespace.runCronJob('binnacle-reconcile');

/** Returns the Secrets of the root user and of a declared client. */
async function install(db: Store, tls: Config['tls'], members = 1) {
  await startCertManager();
  await db.install({ members, tls: { oldCaIdleMinutes: 0, ...tls }, clients: shop() });
  return [db.secret, await db.mount('binnacle-shop')] as const;
}

scenario("renew and rotate with cert-manager's own CA", WITH_HELM, async (db) => {
  const { namespace } = db;
  const secrets = await install(db, { issuer }, 3);
  const first = casOf(db);
  const [served] = await db.members.certificates();
  await whileConnecting(db, secrets, async () => {
    await renew(namespace, 'binnacle-server-tls');
    await until('the renewal', async () =>
      (await db.members.certificates()).every((each) => each.serialNumber !== served!.serialNumber),
    );
    await renew(namespace, 'binnacle-ca');
    await replaceCertificates(db, { certificateGeneration: 2 });
  });
  assert.deepEqual(casOf(db), first, 'a CA that is renewed with its key is not rotated');

  await replacingCa(db, secrets, () => db.change({ tls: { caGeneration: 2 } }));
  const second = casOf(db);
  await whileConnecting(db, secrets, () => rollBack(db).then(() => db.change({})));
  assert.deepEqual(casOf(db), second);
  await replacingCa(db, secrets, () =>
    namespace.run('delete', 'secret/binnacle-ca').then(() => reconcile(db)),
  );

  await db.uninstall();
  await until(
    'the garbage collector',
    async () => (await namespace.list('certificates')).length === 0,
  );
  await namespace.run('delete', 'secrets', '-l=app.kubernetes.io/instance=binnacle');
  assert.deepEqual(await namespace.list('secrets'), [], 'the documented deletion leaves no key');
});

scenario('change the issuer and revoke, and roll both back', WITH_HELM, async (db) => {
  const secrets = await install(db, { issuer });
  await replacingCa(db, secrets, () => db.change({ tls: { issuer: 'self' } }));
  await replacingCa(db, secrets, () => db.change({ tls: { issuer } }, { by: () => rollBack(db) }));
  const revoked = new Array<typeof db.secret.tls>();
  const revoking = async (work: () => Promise<unknown>) => {
    revoked.push(secrets[1].tls);
    await work();
    await until('the new credentials', async () => (await handshake(db, secrets[1].tls)) === '');
    for (const old of revoked) await untilRejected(db, old);
  };
  await revoking(() => db.change({ clients: shop(2) }));
  await whileConnecting(db, secrets, () => rollBack(db));
  await revoking(() => db.change({}));
  await revoking(() => db.change({ clients: undefined }).then(() => rollBack(db)));
  await replacingCa(db, secrets, () => db.change({ tls: { caGeneration: 3 }, clients: shop(2) }));
});

scenario("replace the CA of the user's Issuer and Secrets", WITH_HELM, async (db) => {
  const [{ namespace }, a, b] = [db, await newCa(), await newCa(), await startCertManager()];
  await putSecret(namespace, 'company', a);
  await namespace.apply(caIssuer('company'));
  const secrets = await install(db, { issuer, certManager: { issuerName: 'company' } });
  await replacingCa(db, secrets, () =>
    putSecret(namespace, 'company', b).then(() => reconcile(db)),
  );

  await putSecret(namespace, 'company', a);
  const { stderr } = await namespace.try(
    'exec deployment/binnacle-reconciler -- binnacle reconcile'.split(' '),
  );
  const remedy = /was retired.*run "kubectl ([^"]+)"/s.exec(stderr)?.[1] ?? assert.fail(stderr);
  await replacingCa(db, secrets, () =>
    namespace.asUser('kubectl', remedy.split(/\s+/)).then(() => reconcile(db)),
  );

  const tls = { ...(await provide(namespace)), certManager: undefined };
  await replacingCa(db, [db.secret], () => db.change({ tls, clients: undefined }));
  await replacingCa(db, [db.secret], () => provide(namespace).then(() => reconcile(db)));
});

scenario('put back the Secrets from before a rotation', WITH_HELM, async (db) => {
  const secrets = await install(db, {});
  const names = ['ca', 'server-tls', 'peer-tls', 'client-tls'].map((each) => `binnacle-${each}`);
  const copies = await db.namespace.run('get', 'secrets', ...names, '-o=yaml');
  const retired = db.secret.tls;
  await replacingCa(db, secrets, () => db.change({ tls: { caGeneration: 2 } }));
  // A client that loads one of the old copies is rejected, but the declared client is not.
  await db.step('put them back', { disruption: 'outage', keepsPods: true }, async () => {
    await db.namespace.asUser('kubectl', ['replace', '-f=-'], {
      input: copies.replaceAll(/.*resourceVersion.*/g, ''),
    });
    await whileConnecting(db, [secrets[1]], () => reconcile(db));
    await db.restartClients();
  });
  await untilRejected(db, retired);
});

scenario('follow a trust bundle that another controller changes', WITH_HELM, async (db) => {
  const { namespace } = db;
  const publish = async () => {
    await provide(namespace);
    const ca = atob(await namespace.field('secret/my-client', '.data.ca\\.crt'));
    await namespace.add('ConfigMap', 'cas', { data: { 'ca.crt': ca } });
  };
  await publish();
  await db.install({ members: 1, tls: { trustBundle: { name: 'cas' } } });
  const outside = await db.mount('my-client');
  const attempt = () => handshake(db, { ...outside.tls, ca: db.secret.tls.ca });
  const first = outside.tls;
  assert.equal(await attempt(), '');
  await db.step('replace its CA', { keepsPods: true }, () =>
    publish().then(() => untilRejected(db, first)),
  );
  assert.equal(await attempt(), '');
});

scenario('renew and pin an intermediate CA', WITH_HELM, async (db) => {
  const [{ namespace }] = [db, await startCertManager()];
  const issue = async (name: string, by: string, spec = {}) => {
    const common = { secretName: name, secretTemplate: { labels: TEAM }, issuerRef: { name: by } };
    await namespace.apply(
      resource('Certificate', name, { ...common, commonName: name, isCA: true, ...spec }),
      caIssuer(name),
    );
    await untilIssued(namespace);
  };
  const chainOf = async (name: string) =>
    readableCertificates(atob(await namespace.field(`secret/${name}`, '.data.tls\\.crt')));
  await namespace.apply(resource('Issuer', 'self', { selfSigned: {} }));
  await issue('top', 'self', { duration: '87600h' });
  for (const name of ['team', 'sibling']) await issue(name, 'top');
  await issue('stranger', 'sibling', { isCA: false, commonName: 'root' });
  const secrets = await install(db, {
    issuer,
    certManager: { issuerName: 'team', keyAlgorithm: 'RSA' },
    pinIssuer: false,
  });
  const [leaf, ca] = await chainOf('binnacle-peer-tls');
  assert.ok(leaf!.validToDate > ca!.validToDate && leaf!.publicKey.asymmetricKeyType === 'rsa');
  assert.ok((await reconcile(db)).includes(`valid until ${ca!.validToDate.toISOString()}`));

  await whileConnecting(db, secrets, async () => {
    await issue('team', 'top', { duration: '4000h' });
    await reconcile(db);
    const [renewed] = await chainOf('team');
    for (const role of ['server', 'peer', 'client'])
      assert.equal(String((await chainOf(`binnacle-${role}-tls`))[1]), String(renewed));
    const stranger = await db.mount('stranger');
    assert.equal(await handshake(db, stranger.tls), '');
    await db.change({ tls: { pinIssuer: undefined } });
    await untilRejected(db, stranger.tls);
  });
});

for (const source of [issuer, 'provided'])
  scenario(`upgrade the last release with ${source} certificates`, WITH_HELM, async (db) => {
    await Promise.all([source === issuer && startCertManager(), db.useVersion(LAST_RELEASE)]);
    await db.install(
      source === issuer
        ? { tls: { issuer }, clients: shop() }
        : { tls: await provide(db.namespace) },
    );
    const before = casOf(db);
    await db.changeVersion('current');
    assert.deepEqual(casOf(db), before);
  });
