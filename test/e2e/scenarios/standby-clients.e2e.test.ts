// Follows docs/tasks/standby-clients.md with its own commands, and then moves to the standby.
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { Client } from '../../../node/src/foundation/client/index.ts';
import { blocksOf, runInTerminal, withValues } from '../../support/manual.ts';
import { until } from '../commands.ts';
import { scenario } from '../scenario.ts';
import type { MountedSecret } from '../store/mounted-secret.ts';
import {
  deploy,
  following,
  tokenOf,
  untilFollows,
  untilStatus,
  withSecondSite,
} from '../store/sites.ts';
import type { Store } from '../store/store.ts';

const BLOCKS = blocksOf('docs/tasks/standby-clients.md');
const clients = { shop: { permissions: [{ prefix: '/shop/', access: 'readwrite' as const }] } };

const commandsUnder = (title: string): string =>
  (BLOCKS.find(({ heading }) => heading === title) ?? assert.fail(`no block under ${title}`)).text;

/** As the administrator, because the commands use both namespaces. */
function type(commands: string, east: Store, west: Store): Promise<string> {
  const namespaces = { east: east.namespace.namespace, west: west.namespace.namespace };
  const { directory, kubeconfig } = east.namespace;
  const shell = { cwd: directory, env: { ...process.env, KUBECONFIG: kubeconfig } };
  return runInTerminal(withValues(commands, namespaces), shell);
}

/** What an application has that has just read its Secret. */
const loaded = (secret: MountedSecret) => ({
  tls: secret.tls,
  login: { user: secret.entry('username'), password: secret.entry('password') },
});

/** With the certificate, and with the password. */
async function assertAccess(site: Store, { tls, login }: ReturnType<typeof loaded>): Promise<void> {
  const endpoints = [`https://${site.members.address}:2379`];
  for (const credentials of [{ tls }, { tls, ...login }]) {
    using client = new Client({ endpoints, ...credentials });
    await client.put('/shop/order', '');
    await assert.rejects(client.get('/other'), { code: 'PermissionDenied' });
  }
}

scenario('keep declared clients through a rotation and a move', { all: ['helm'] }, (east) =>
  withSecondSite(east, async (west) => {
    const trustBoth = commandsUnder('Trust both CAs');
    await east.install({ members: 1, clients });
    const shop = await east.mount('binnacle-shop');
    const oldCa = new X509Certificate(shop.entry('ca.crt'));
    await west.namespace.requireLabel(false);
    await type(commandsUnder('Declared clients'), east, west);
    await deploy(west, { members: 1, clients, standby: following(east) });
    await west.restartClients();

    await east.namespace.requireLabel(false);
    await type(trustBoth, east, west);
    for (const site of [east, west])
      await deploy(site, { tls: { trustBundle: { name: 'sites' } } });
    await untilFollows(west, east);

    await deploy(east, { tls: { caGeneration: 2, oldCaIdleMinutes: 0 } });
    await untilStatus(east, /waiting until ConfigMap \S+ lists the new CA/);
    await type(commandsUnder('Rotate a CA'), east, west);
    const [, updateBoth = ''] = trustBoth.split('\n');
    await type(updateBoth.replace('east west', 'west'), east, west);
    await untilStatus(west, /config +applied/);
    await type(updateBoth.replace('east west', 'east'), east, west);
    await until('a certificate of the new CA', () =>
      assert.ok(!new X509Certificate(shop.entry('tls.crt')).verify(oldCa.publicKey)),
    );
    await untilStatus(east, /config +applied/);
    await type(trustBoth, east, west);
    for (const { secret } of [east, west])
      await until('the removal of the old CA', () =>
        assert.ok(!secret.entry('ca.crt').includes(oldCa.toString().trim())),
      );
    const ofEast = loaded(shop);
    await assertAccess(east, ofEast);

    await deploy(west, { standby: { promote: 'planned' } });
    await deploy(east, { standby: { stepDownFor: await tokenOf(west) } });
    await untilStatus(west, /promoted +planned promotion/);
    await until('access with the credentials of the first site', () => assertAccess(west, ofEast));
    const ofWest = loaded(await west.mount('binnacle-shop'));
    assert.deepEqual(ofWest.login, ofEast.login);
    await assertAccess(west, ofWest);
    await untilStatus(west, /config +applied/);
  }),
);
