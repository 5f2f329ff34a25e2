// Every way to run `helm upgrade` and `helm rollback`.
import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { configurations } from '../../../infra/chart/testing/matrix.ts';
import { clusterObjects } from '../../../infra/objects/index.ts';
import { clusterSchema } from '../../../node/src/operations/cluster-config/index.ts';
import type { Pod } from '../cluster/kubectl.ts';
import { attempt } from '../commands.ts';
import { HELM_WAIT } from '../installers/helm.ts';
import type { Config } from '../installers/installer.ts';
import { scenario } from '../scenario.ts';
import { ctlInPod } from '../store/operations.ts';
import type { Store } from '../store/store.ts';

const MODES = ['--reset-values', '--reuse-values', '--reset-then-reuse-values', '--force'];

/** Changes if the member is about to restart, or if a certificate is reissued. */
async function fingerprint({ namespace }: Store): Promise<object> {
  const secrets = await namespace.list<Pod & { data: object }>('secrets', '--selector=owner!=helm');
  return {
    template: await namespace.field('statefulset/binnacle', '.spec.template'),
    ...Object.fromEntries(
      secrets.map(({ metadata, data }) => [metadata.name, hash('sha1', JSON.stringify(data))]),
    ),
  };
}

// Only an administrator can see that a namespace is missing.
scenario('upgrade in every mode', { all: ['helm'], needsAdministrator: true }, async (db) => {
  const { namespace, installer: helm } = db;
  const web = (watchers: number): Config => ({
    clients: {
      web: { permissions: [{ prefix: '/web/', access: 'readwrite' }], limits: { watchers } },
    },
  });
  const withMissingNamespace = () => helm.upgrade('--set=clients.web.namespace=missing');
  const jobs = () => namespace.field('jobs', '.items[*].metadata.uid');
  await db.configure({ members: 1, backup: { enabled: true }, tls: { mode: 'server' }, ...web(1) });
  await assert.rejects(withMissingNamespace(), /namespace missing does not exist; create/);
  await db.install();

  const installed = await fingerprint(db);
  const processes = await db.members.processes();
  for (const [index, mode] of MODES.entries()) {
    const before = await jobs();
    await helm.upgrade(mode);
    await db.configure({ service: { annotations: { mode } } });
    await helm.upgrade(mode);
    await db.change(web(index + 2), { by: () => helm.upgrade(mode, ...HELM_WAIT) });
    assert.notEqual(await jobs(), before, `${mode} did not replace the reconcile Job`);
    await helm.assertNoDiff();
  }
  await helm.upgrade('--force');
  await helm.run('rollback', 'binnacle', '--force', ...HELM_WAIT);
  assert.deepEqual([await fingerprint(db), await db.members.processes()], [installed, processes]);
  assert.equal(await ctlInPod(namespace, 'binnacle-web', 'put', '/web/a', 'x'), 'OK');

  assert.match(await withMissingNamespace(), /namespace missing does not exist, so/);
  await db.step('remove the client', {}, () =>
    helm.upgrade('--set=clients.web=null', ...HELM_WAIT),
  );
  await db.configure({ clients: undefined });
  assert.equal(await db.exec('ctl', 'user', 'list'), 'root');
});

scenario(
  'have the API server validate every test configuration',
  { all: ['helm'], needsAdministrator: true },
  async ({ namespace }) => {
    await namespace.run('delete', 'quota', 'tenant');
    // Pod templates get only a warning.
    await namespace.run(
      'label',
      'namespace',
      namespace.namespace,
      'pod-security.kubernetes.io/warn=restricted',
    );
    const objects = [...configurations()]
      .flatMap(([, input]) =>
        clusterObjects(clusterSchema.parse(input), {
          namespace: namespace.namespace,
          managedBy: 'Helm',
        }),
      )
      .filter(
        ({ apiVersion }) => !/^(cert-manager\.io|monitoring\.coreos\.com)\//.test(apiVersion),
      );
    const distinct = [...new Set(objects.map((object) => JSON.stringify(object)))];
    // Helm 4 and Pulumi use server-side apply, which is stricter than `create`.
    const args = ['apply', '--server-side', '--dry-run=server', '--validate=strict', '-f', '-'];
    const { stdout, stderr } = await attempt('kubectl', args, {
      input: distinct.join('\n'),
      env: namespace.env,
    });
    assert.equal(stderr, '');
    assert.equal(stdout.trim().split('\n').length, distinct.length);
  },
);
