// Roles survive a drill, old settings and an upgrade.
import assert from 'node:assert/strict';
import { LAST_RELEASE } from '../cluster/releases.ts';
import { print, until } from '../commands.ts';
import { HELM_WAIT, Helm } from '../installers/helm.ts';
import type { Config } from '../installers/installer.ts';
import type { Pulumi } from '../installers/pulumi.ts';
import { scenario } from '../scenario.ts';
import {
  deploy,
  following,
  shareCas,
  tokenOf,
  untilFollows,
  untilStatus,
  withSecondSite,
  withStandby,
} from '../store/sites.ts';
import type { Store } from '../store/store.ts';
import { TwoSiteClient } from '../store/two-site-client.ts';

type Site = Store<Helm | Pulumi>;

/** Both sites get the same settings, as from one configuration. */
async function move(from: Site, to: Site, change: typeof deploy = deploy): Promise<void> {
  const standby = { promote: 'planned', stepDownFor: await tokenOf(to) } as const;
  await Promise.all([change(to, { standby }), change(from, { standby })]);
  await untilStatus(to, /role +primary\n *promoted +planned promotion/);
}

async function drill(east: Site, west: Site, change: typeof deploy): Promise<void> {
  await east.members.call((one) => one.put('before-the-drill', 'yes'));
  await tokenOf(west);
  await change(west, { standby: { promote: 'detached' } });
  await untilStatus(west, /role +detached for a drill/);
  await until('the members of the drill', () => west.members.assertVoters(3));
  assert.ok(await west.members.call((one) => one.get('before-the-drill')));
  await west.members.call((one) => one.put('drill', 'yes'));
  await until('a healthy drill', () => west.plugin('doctor'));
  await change(west, { standby: { promote: 'none' } });
  await untilFollows(west, east);
}

scenario(
  'rehearse, move there and back, and roll back',
  { all: ['helm', 'pulumi'], runsAlone: true },
  (east) =>
    withStandby(east, async (west) => {
      const revisions = new Map<Store, Config[]>([
        [east, [east.config]],
        [west, [west.config]],
      ]);
      const change: typeof deploy = async (site, settings) => {
        await deploy(site, settings);
        revisions.get(site)!.push(site.config);
      };
      await change(east, { standby: following(west) });
      await using client = await new TwoSiteClient(east).start();
      client.timeoutMs = 20_000;
      await drill(east, west, change);
      assert.deepEqual(client.failures, []);

      await move(east, west, change);
      assert.equal(await west.members.call((one) => one.get('drill')), undefined);
      await untilFollows(east, west);
      await move(west, east, change);
      await untilFollows(west, east);
      await client.assertWrites(east);

      client.failures.length = 0;
      for (const site of [west, east]) {
        const earlier = [...revisions.get(site)!.entries()].slice(0, -1);
        for (const [index, config] of earlier.toReversed()) {
          site.config = config;
          await site.configure({});
          const { installer } = site;
          // Revision 1 has no trust bundle, without which the sites' clients differ.
          if (installer instanceof Helm)
            await installer.run('rollback', 'binnacle', `${index + 2}`, ...HELM_WAIT);
          else await installer.deploy();
          await client.assertWrites(east);
          assert.match(await east.report('status'), /role +primary/);
          print(
            `  ok   ${site.namespace.namespace}: rollback to ${JSON.stringify(config.standby)}`,
          );
        }
      }
      await untilFollows(west, east);
      await client.assertWrites(east);
      assert.deepEqual(client.failures, []);
    }),
);

scenario('upgrade a pair, and then move', { all: ['helm'], runsAlone: true }, (east) =>
  withSecondSite(east, async (west) => {
    for (const site of [east, west]) await site.useVersion(LAST_RELEASE);
    await Promise.all([east.install(), deploy(west, { standby: following(east) })]);
    await west.restartClients();
    await shareCas(east, west);
    await using client = await new TwoSiteClient(east, west).start();
    for (const site of [west, east]) {
      await site.useVersion('current');
      await deploy(site, {});
      await untilFollows(west, east);
    }
    await move(east, west);
    await client.assertWrites(west);
    await client.assertUninterrupted(west);
  }),
);
