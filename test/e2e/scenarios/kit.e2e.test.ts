// The commands of `npm run kit`.
import assert from 'node:assert/strict';
import { isFullRun } from '../../../node/src/platform/testing/variants.ts';
import { scratchDirectory } from '../../support/paths.ts';
import { Background } from '../../support/process.ts';
import { imageNamed } from '../cluster/images.ts';
import { ownKindCluster, routeThrough } from '../cluster/kind.ts';
import { MEMBERS } from '../cluster/kubectl.ts';
import { Namespace } from '../cluster/namespace.ts';
import { attempt, LIMIT_MS, print, succeed } from '../commands.ts';
import { CHANGED_SOURCE, Checkout } from '../installers/checkout.ts';
import { Kit } from '../installers/kit.ts';
import { repeatableTest, scenario } from '../scenario.ts';
import { backUp, replaceCertificates, restore, rotateCa } from '../store/operations.ts';
import { Store, type Effects } from '../store/store.ts';

scenario(
  'scale, rotate, back up and restore with commands',
  { all: ['kit'], needsAdministrator: true },
  async (db) => {
    const { installer: kit } = db;
    // Each command edits the configuration itself.
    const command = (...args: string[]): Effects => {
      const { config } = db;
      return { by: () => (kit.configure(config, 'current'), kit.run(...args, '--yes')) };
    };
    await db.install({ members: 1, backup: { enabled: true } });
    await db.change({ members: 3 }, command('scale', '3'));
    await replaceCertificates(db, { certificateGeneration: 2 }, command('rotate', '--leaf-only'));
    await rotateCa(db, command('rotate'));
    await restore(db, await backUp(db, () => kit.run('backup')), () => kit.run('restore', '--yes'));
    assert.match(await db.plugin('backup', 'list'), /manual/);
    await db.uninstall();
    await db.configure({
      clients: { shop: { namespace: 'missing', permissions: [{ prefix: '/shop/' }] } },
    });
    await assert.rejects(
      kit.deploy(),
      /clients.shop.namespace: the namespace missing does not exist/,
    );
    await db.install({ clients: undefined }, { disruption: 'outage' });
    assert.match(db.output, /the cluster resumes with its existing data/);
  },
);

// It stops the control plane, so it needs a cluster of its own.
if (isFullRun)
  repeatableTest(
    'create a kind cluster, rebuild the image, and explain stopped nodes',
    { concurrent: false },
    async () => {
      await using _ = await ownKindCluster();
      const checkout = await Checkout.copyTo(scratchDirectory('kit'));
      const options = { cwd: checkout.directory };
      const args = (command: string) => [
        'run',
        '--silent',
        'kit',
        '--',
        ...command.split(' '),
        '--target=kind',
      ];
      const kit = (command: string) => succeed('npm', args(command), options);

      assert.match(await kit('up --yes --engine=kubectl'), /a new cluster of 3 members/);
      const kubectl = new Namespace('default', process.env['KUBECONFIG']);
      await using db = new Store(kubectl, new Kit(kubectl));
      await routeThrough('binnacle-control-plane');
      await db.restartClients();
      const nodes = (await kubectl.field('pods', '..spec.nodeName', MEMBERS)).split(' ');
      assert.deepEqual(nodes.toSorted(), [
        'binnacle-worker',
        'binnacle-worker2',
        'binnacle-worker3',
      ]);
      const unchanged = await kit('up');
      assert.match(unchanged, /No changes/);
      assert.doesNotMatch(unchanged, /will be built/);
      checkout.changeSource();
      await db.step('rebuild the image', {}, async () =>
        assert.match(await kit('up --yes'), /building image/),
      );
      assert.match(
        await kubectl.run('exec', 'binnacle-0', '--', 'binnacle', '--version'),
        CHANGED_SOURCE,
      );

      await kubectl.run('drain', nodes[0]!, '--ignore-daemonsets', '--delete-emptydir-data');
      const up = new Background('npm', args('up'), options);
      await up.until(
        (output) => /pod\/binnacle-0: Unschedulable: .*\n.*uncordon NODE/.test(output),
        LIMIT_MS,
      );
      await db.step('uncordon the drained node', {}, () => kubectl.run('uncordon', nodes[0]!));
      assert.equal(await up.ended(), 0, up.output);
      await db.disposeAsync();

      await kubectl.run('config', 'delete-context', 'kind-binnacle');
      await assert.rejects(kit('status'), /kind export kubeconfig --name binnacle/);
      await succeed('kind', ['export', 'kubeconfig', '--name', 'binnacle']);
      for (const node of ['binnacle-worker', 'binnacle-control-plane']) {
        await succeed('docker', ['kill', node]);
        await assert.rejects(kit('up --yes'), new RegExp(`docker start ${node}`));
      }

      await buildWithoutBuildx(checkout);
    },
  );

async function buildWithoutBuildx(checkout: Checkout): Promise<void> {
  // An empty DOCKER_CONFIG hides the plugin, unless it is installed for all users.
  const bare = {
    cwd: checkout.directory,
    env: { DOCKER_CONFIG: checkout.path('.binnacle/docker') },
  };
  if ((await attempt('docker', ['buildx', 'version'], bare)).code === 0)
    return print('skipped: Docker without buildx, because buildx is installed system-wide');
  await succeed('npm', ['run', '--silent', 'image', '--', '--tag', imageNamed('e2e-bare')], bare);
  assert.match(
    await succeed('docker', ['run', '--rm', '--network=none', imageNamed('e2e-bare'), '--version']),
    CHANGED_SOURCE,
  );
}
