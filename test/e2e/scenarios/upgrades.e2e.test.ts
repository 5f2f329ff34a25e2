// Clusters that are too old for a rolling upgrade.
import assert from 'node:assert/strict';
import { MEMBERS } from '../cluster/kubectl.ts';
import { scenario } from '../scenario.ts';
import { backUp } from '../store/operations.ts';

const SETTINGS = {
  backup: { enabled: true },
  clients: { web: { permissions: [{ prefix: '/web/' }] } },
};

scenario(
  'reject a rolling upgrade of 0.9.0, and upgrade it while it is stopped',
  { all: ['helm', 'pulumi'] },
  async (db) => {
    const { namespace, installer } = db;
    await db.useVersion('0.9.0');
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
      await assert.rejects(installer.deploy(), /from 0\.9\.0: .* Upgrade to 0\.10\.0 first/);
      assert.deepEqual(new Set((await versions()).match(/\S+/g)), new Set(['0.9.0']));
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
