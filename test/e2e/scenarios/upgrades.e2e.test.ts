// Clusters that are too old for a rolling upgrade, and those that `npm run kit` of 0.9.0 deployed.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { MEMBERS } from '../cluster/kubectl.ts';
import { rootOf } from '../cluster/releases.ts';
import { HELM_WAIT } from '../installers/helm.ts';
import { scenario } from '../scenario.ts';
import { backUp, rotateCa } from '../store/operations.ts';

const SETTINGS = {
  backup: { enabled: true },
  clients: { web: { permissions: [{ prefix: '/web/' }] } },
};

scenario(
  'reject a rolling upgrade of 0.7.0, and upgrade it while it is stopped',
  { all: ['helm', 'pulumi'] },
  async (db) => {
    const { namespace, installer } = db;
    await db.useVersion('0.7.0');
    await db.install(SETTINGS);
    const versions = () =>
      namespace.field(
        'serviceaccounts,roles,configmaps,services,statefulsets,deployments,cronjobs,jobs',
        '.items[*].metadata.labels.app\\.kubernetes\\.io/version',
      );
    const credentials = () => namespace.field('secret/binnacle-web', '.data.tls\\.crt');
    const before = await credentials();

    await db.useVersion('current');
    await db.configure({});
    await db.step('try a rolling upgrade', { keepsPods: true }, async () => {
      await assert.rejects(installer.deploy(), /from 0\.7\.0: .* Upgrade to 0\.9\.0 first/);
      assert.deepEqual(new Set((await versions()).match(/\S+/g)), new Set(['0.7.0']));
    });

    await db.step('stop, upgrade and resume', { disruption: 'outage' }, async () => {
      await namespace.run('scale', 'statefulset/binnacle', '--replicas=0');
      await namespace.wait('delete', 'pods', MEMBERS);
      for (const stopped of [true, false]) {
        await db.configure({ stopped });
        await installer.deploy();
      }
      await db.untilApplied();
    });
    assert.equal(await credentials(), before);
    await backUp(db);
  },
);

scenario(
  "adopt a cluster of the kit's kubectl engine",
  { all: ['helm'], needsAdministrator: true },
  async (db) => {
    const { namespace, installer: helm } = db;
    const file = join(namespace.directory, 'cluster.yaml');
    const deployWithKit = () => {
      writeFileSync(file, JSON.stringify({ namespace: namespace.namespace, ...db.config }));
      const flags = ['--yes', '--target=kubernetes', '--engine=kubectl', `--config=${file}`];
      return namespace.asUser('npm', ['run', 'kit', '--', 'up', ...flags], {
        cwd: rootOf('0.9.0'),
      });
    };
    await db.useVersion('0.9.0');
    await db.install(SETTINGS, { by: deployWithKit });
    await db.changeVersion(
      'current',
      {},
      { by: () => helm.upgrade('--take-ownership', ...HELM_WAIT) },
    );
    const leftovers = '-l=app.kubernetes.io/instance=binnacle,app.kubernetes.io/managed-by=Pulumi';
    await namespace.run('delete', 'jobs,deployments', leftovers);
    await rotateCa(db);
    await backUp(db);
    await db.uninstall();
  },
);

scenario(
  "adopt a cluster of the kit's Pulumi engine",
  { all: ['pulumi'], needsAdministrator: true },
  async (db) => {
    const up = 'cd ..; npm run kit -- up --yes --target=kubernetes --engine=pulumi --stack=kind';
    await db.useVersion('0.9.0');
    await db.install(SETTINGS, { by: () => db.installer.shell(up) });
    await db.changeVersion('current');
  },
);
