// Declared clients, from their declaration to their removal.
import assert from 'node:assert/strict';
import { Namespace } from '../cluster/namespace.ts';
import { until } from '../commands.ts';
import { scenario } from '../scenario.ts';
import { Bystander } from '../store/bystander.ts';
import type { MountedSecret } from '../store/mounted-secret.ts';
import { ctlInPod, replaceCertificates } from '../store/operations.ts';
import type { Store } from '../store/store.ts';

const DENIED = { code: 'PermissionDenied' };

const declared = (name: string, more = {}) => ({
  permissions: [{ prefix: `/${name}/`, access: 'readwrite' as const }],
  limits: { requestsPerSecond: 200 },
  ...more,
});

async function addShop(db: Store, namespace?: Namespace): Promise<MountedSecret> {
  const secret = await db.mount('binnacle-shop', namespace);
  const shop = db.use(new Bystander('/shop/orders/', secret));
  await shop.start(db.members.address, true);
  db.bystanders.add(shop);
  return secret;
}

// A client in another namespace needs a Role there.
scenario(
  'declare, revoke and remove clients',
  { all: ['helm'], needsAdministrator: true },
  async (db) => {
    const shopNamespace = db.use(await Namespace.create('shop'));
    const shop = declared('shop', { namespace: shopNamespace.namespace });
    await db.install({ members: 1 });
    await db.change({ clients: { shop, billing: declared('billing') } }, { keepsPods: true });
    await addShop(db, shopNamespace);

    const secret = await db.mount('binnacle-billing');
    using leaked = db.members.connect({ secret });
    using notYetConnected = db.members.connect({ secret });
    await leaked.put('/billing/a', 'x');
    await assert.rejects(leaked.get('/shop/a'), DENIED);
    await assert.rejects(leaked.put('/shop/a', ''), DENIED);
    const reconciler = `--as=system:serviceaccount:${db.namespace.namespace}:binnacle-reconcile`;
    const may = async (...request: string[]) =>
      (await shopNamespace.try(['auth', 'can-i', ...request, reconciler])).stdout.trim();
    assert.equal(await may('update', 'secret/binnacle-shop'), 'yes');
    assert.deepEqual(
      [await may('get', 'secret/other'), await may('create', 'secrets')],
      ['no', 'no'],
    );

    await db.change({ clients: { billing: declared('billing', { credentialGeneration: 2 }) } });
    for (const client of [leaked, notYetConnected])
      await assert.rejects(client.get('/billing/a'), DENIED);
    using replaced = db.members.connect({ secret });
    const watch = replaced.watch('/billing/', { prefix: true });
    await watch.created;
    const watchEnded = watch[Symbol.asyncIterator]()
      .next()
      .then(() => '', String);

    db.config = { ...db.config, clients: { shop } };
    await db.change({});
    await assert.rejects(replaced.get('/billing/a'), DENIED);
    assert.match(await watchEnded, /permission denied/);
    await db.namespace.wait('delete', 'secret/binnacle-billing');

    await db.uninstall();
    await db.install({}, { disruption: 'outage' });
    assert.equal(await ctlInPod(shopNamespace, 'binnacle-shop', 'put', '/shop/a', 'x'), 'OK');
  },
);

scenario('keep a client working through rotations and mistakes', { all: ['helm'] }, async (db) => {
  const { namespace } = db;
  await db.install({ clients: { shop: declared('shop', { credentialGeneration: 2 }) } });
  const secret = await addShop(db);

  await db.step('a manual change to a role is reverted', {}, async () => {
    await db.exec('ctl', 'role', 'grant-permission', 'shop', 'read', '--prefix', '/billing/');
    await namespace.untilEvent(
      'ClientDriftCorrected',
      'revoke read on ["/billing/", "/billing0") from role shop',
    );
    assert.doesNotMatch(await db.exec('ctl', 'role', 'get', 'shop'), /billing/);
  });

  const log = () => namespace.run('logs', 'binnacle-0');
  const seen = async () => [
    (await log()).match(/.*applied the TLS policy.*/g),
    await db.exec('ctl', 'user', 'list'),
  ];
  const repair = async () =>
    assert.doesNotMatch(
      await namespace.runCronJob('binnacle-reconcile'),
      /accept both|create user/,
    );
  await db.step('a deleted or outdated TLS policy opens nothing', {}, async () => {
    const before = await seen();
    await namespace.run('delete', 'configmap/binnacle-tls', '--wait=false');
    await namespace.wait('create', 'configmap/binnacle-tls');
    await repair();
    // Without the reconciler, the old policy reaches the member, and the Job does the work.
    await namespace.run('scale', 'deployment/binnacle-reconciler', '--replicas=0');
    await namespace.wait('delete', 'pod', '-l=app.kubernetes.io/component=reconciler');
    const data = { 'policy.json': '{"accept":"plain","advertise":"http"}', 'clients.json': null };
    await namespace.run('patch', 'configmap/binnacle-tls', '-p', JSON.stringify({ data }));
    await until('the member to ignore the old policy', async () => {
      // Makes the kubelet refresh the mount.
      await namespace.run(
        'annotate',
        '--overwrite',
        'pod/binnacle-0',
        `binnacle.dev/refresh=${Date.now()}`,
      );
      return (await log()).includes('differs from');
    });
    await repair();
    await namespace.run('scale', 'deployment/binnacle-reconciler', '--replicas=1');
    assert.deepEqual(await seen(), before);
    assert.match(await db.report('status'), /shop: ready \(user shop\.2\)/);
  });

  for (const tls of [{ certificateGeneration: 2 }, { caGeneration: 2 }]) {
    const before = secret.entry('tls.crt');
    await replaceCertificates(db, tls);
    assert.notEqual(secret.entry('tls.crt'), before);
  }
});

scenario(
  "keep a client's Secret complete while TLS is turned off",
  { all: ['helm'] },
  async (db) => {
    await db.install({ members: 1, clients: { shop: declared('shop') } });
    const secret = await db.mount('binnacle-shop');
    // The bystanders have no password.
    await db.configure({ tls: { mode: 'plain' } });
    await db.installer.deploy();
    const withTls = secret.versions.filter((each) =>
      each['ETCDCTL_ENDPOINTS']!.startsWith('https'),
    );
    assert.ok(withTls.length > 1 && withTls.every((each) => each['tls.crt'] && each['ca.crt']));
    assert.equal(await ctlInPod(db.namespace, 'binnacle-shop', 'put', '/shop/a', 'x'), 'OK');
  },
);
