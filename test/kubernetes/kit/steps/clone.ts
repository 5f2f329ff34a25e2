// A clone in another namespace, created by bootstrap.from. A second Kubernetes control plane then uses the clone as its store,
// and a namespace that is deleted there is restored by prefix.
import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '../../../../node/src/platform/testing/waiting.ts';
import { run } from '../../../support/process.ts';
import { environmentOf, script } from '../../scripts.ts';
import { chart } from '../chart.ts';
import { Kit, RELEASE } from '../kit.ts';
import { PodLogs } from '../pod-logs.ts';
import type { S3Server } from '../s3.ts';
import type { Step } from '../step.ts';
import { plugin } from './backup.ts';
import {
  RESTORE_TIMEOUT_MS,
  archiveConfig,
  createBackupSecret,
  untilArchived,
} from './point-in-time.ts';

const CONTROL_PLANE = 'binnacle-kit-tenant';

type Kubectl = (...args: string[]) => Promise<string>;

export const clone = (s3: S3Server): Step => ({
  title: 'clone at a point in time; a Kubernetes namespace restored by prefix',
  group: 'pitr',
  // The source stays up, but a second control plane starts on the same machine.
  stopsTheCluster: true,
  async run(source) {
    await source.client.put('before', 'yes');
    const time = await untilArchived(source);
    await source.client.put('after', 'yes');
    await untilArchived(source);
    const timeline = (await source.client.archive.status())?.timeline;

    const copy = cloneOf(source, s3, time);
    await copy.kubectl.freshNamespace();
    const logs = new PodLogs(copy.kubectl, join(copy.directory, 'pods'));
    try {
      await createBackupSecret(copy.kubectl, s3);
      await copy.installation.apply(copy.config);
      await copy.access.start();
      const firstRead = async () => ({ value: (await copy.client.get('before'))?.text() });
      const { value } = await eventually('the clone', firstRead, RESTORE_TIMEOUT_MS);
      assert.equal(value, 'yes', 'the first response already has the data');
      assert.equal(await copy.client.get('after'), undefined);
      await untilArchived(copy);
      assert.notEqual((await copy.client.archive.status())?.timeline, timeline);

      await withControlPlane(copy, (kubectl) => restoreNamespace(copy, kubectl));

      await untilArchived(source);
      assert.equal((await source.client.archive.status())?.timeline, timeline);
      assert.ok((await plugin(source, 'restore', '--plan')).includes(`--timeline=${timeline}`));
    } finally {
      await copy.stop();
      await logs.stop();
      await copy.kubectl.deleteNamespace();
    }
  },
});

/** Without TLS, so that kube-apiserver on this machine can reach it by address. */
function cloneOf(source: Kit, s3: S3Server, time: string): Kit {
  const directory = join(source.directory, 'clone');
  mkdirSync(directory);
  const cluster = `${source.namespace}/${RELEASE}`;
  return new Kit({
    namespace: `${source.namespace}-clone`,
    config: {
      ...source.config,
      members: 1,
      tls: { mode: 'plain' },
      backup: archiveConfig(s3),
      bootstrap: { from: { destination: { kind: 'backup' }, cluster, time } },
    },
    installation: (kubectl) => chart(kubectl, directory),
    directory,
  });
}

async function withControlPlane(store: Kit, work: (kubectl: Kubectl) => Promise<void>) {
  const name = ['--name', CONTROL_PLANE];
  await script('down.sh', name, 120_000);
  try {
    const flags = [...name, '--control-plane-only', '--etcd-servers', `${store.access.way}:2379`];
    const env = environmentOf(await script('up.sh', flags, 300_000));
    await work(async (...args) => {
      const { code, stdout, stderr } = await run('kubectl', args, { env, timeoutMs: 180_000 });
      assert.equal(code, 0, `kubectl ${args.join(' ')}: ${stderr}`);
      return stdout.trim();
    });
  } finally {
    await script('down.sh', name, 120_000);
  }
}

async function restoreNamespace(store: Kit, kubectl: Kubectl): Promise<void> {
  const shop: Kubectl = (...args) => kubectl('-n', 'shop', ...args);
  const uids = () =>
    shop('get', 'secrets,deployments,replicasets,pods', '-o', 'jsonpath={.items[*].metadata.uid}');
  await kubectl('create', 'namespace', 'shop');
  await shop('create', 'secret', 'generic', 'login', '--from-literal=password=hunter2');
  await shop('create', 'deployment', 'web', '--image=localhost/pause:1', '--replicas=2');
  const complete = async () => {
    const found = await uids();
    return found.split(' ').length === 5 ? found : undefined;
  };
  const before = await eventually('the pods of the Deployment', complete, 120_000);
  const time = await untilArchived(store);

  await kubectl('delete', 'namespace', 'shop');
  await kubectl('create', 'namespace', 'later');
  await kubectl('-n', 'later', 'create', 'configmap', 'kept', '--from-literal=a=b');
  await untilArchived(store);
  const selection = ['--kubernetes-namespace', 'shop'];
  const changes = await plugin(store, 'backup', 'changes', ...selection, '--since', time);
  assert.match(changes, /delete.*\/registry\/secrets\/shop\/login/i);

  await plugin(store, 'restore', ...selection, '--time', time, '--yes');
  assert.equal(await shop('get', 'namespace', 'shop', '-o', 'jsonpath={.status.phase}'), 'Active');
  // Once the controllers have acted on the restored objects, they would have replaced any that they took for orphans.
  await shop('scale', 'deployment', 'web', '--replicas=3');
  await shop('wait', 'deployment/web', '--for=jsonpath={.status.replicas}=3', '--timeout=120s');
  const after = (await uids()).split(' ');
  assert.deepEqual(
    before.split(' ').filter((uid) => !after.includes(uid)),
    [],
  );
  assert.equal(await kubectl('-n', 'later', 'get', 'cm', 'kept', '-o', 'jsonpath={.data.a}'), 'b');
}
