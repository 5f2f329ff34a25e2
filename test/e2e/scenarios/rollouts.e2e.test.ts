// Rolling updates. A pod template that does not start costs no member.
import assert from 'node:assert/strict';
import { imageNamed, nextImageTag } from '../cluster/images.ts';
import { MEMBERS } from '../cluster/kubectl.ts';
import { LAST_RELEASE } from '../cluster/releases.ts';
import { until } from '../commands.ts';
import { Helm } from '../installers/helm.ts';
import type { Config } from '../installers/installer.ts';
import { scenario } from '../scenario.ts';
import { whileCordoned } from '../store/faults.ts';
import {
  TENANT_CONTAINER,
  backUp,
  backupStatus,
  deployMistake,
  restore,
} from '../store/operations.ts';
import type { Store } from '../store/store.ts';

const MISTAKES: [change: Config, cause: RegExp][] = [
  [{ image: { tag: 'missing' } }, /ErrImagePull.*binnacle:missing/],
  [{ podSpec: { schedulerName: 'not-installed' } }, /NotScheduled.*not-installed/],
  [
    {
      extraVolumes: [{ name: 'key', secret: { secretName: 'absent' } }],
      extraVolumeMounts: [{ name: 'key', mountPath: '/key' }],
    },
    /FailedMount.*"absent" not found/,
  ],
  [{ extraFlags: ['--no-such-flag=1'] }, /no-such-flag/],
];

const rolloutStatus = (db: Store) => db.namespace.field('configmap/binnacle-status', '.data.*');

async function untilImage(db: Store, pod: string, tag: string): Promise<void> {
  const image = () => db.namespace.field(`pod/${pod}`, '.spec.containers[0].image');
  await until(`the image ${tag} in ${pod}`, async () => (await image()) === imageNamed(tag));
  // The controller would stop the next pod within this time.
  await db.oldClient.untilProgress();
}

/** Helm 3 would keep the fields that the mistake has added. */
async function undoMistake({ installer }: Store): Promise<void> {
  if (installer instanceof Helm) await installer.run('rollback', 'binnacle');
}

async function backUpAndRestore(db: Store): Promise<void> {
  await restore(db, await backUp(db));
  const before = (await backupStatus(db, 'status')).lastVerified.name;
  await backUp(db, async () => {
    await db.namespace.run('create', 'job', 'scheduled', '--from=cronjob/binnacle-backup');
    const latest = async () => (await backupStatus(db, 'status')).lastVerified.name;
    await until('the scheduled backup', async () => (await latest()) !== before);
  });
}

/** The same deployment succeeds once its cause is fixed. */
async function retryWithSecret(db: Store): Promise<void> {
  const late = { name: 'late', image: imageNamed(`${db.config.image?.tag}`), args: ['--version'] };
  const envFrom = [{ secretRef: { name: 'late' } }];
  await db.configure({ initContainers: [{ ...late, envFrom, ...TENANT_CONTAINER }] });
  await deployMistake(db, /secret "late" not found/);
  await db.namespace.add('Secret', 'late', {});
  await until('the trial', async () => assert.doesNotMatch(await rolloutStatus(db), /Failed/));
  await db.change({});
}

/** Exactly the quota of restricted-namespaces.md, and one member on each of three nodes. */
async function installWithoutSlack(db: Store): Promise<void> {
  const resources = { requests: { cpu: '50m', memory: '96Mi' } };
  const hard = { pods: 6, 'requests.cpu': '300m', 'requests.memory': `${3 * 128 + 3 * 96}Mi` };
  await db.namespace.add('ResourceQuota', 'exact', { spec: { hard } });
  const labelSelector = {
    matchLabels: {
      'app.kubernetes.io/instance': 'binnacle',
      'app.kubernetes.io/component': 'member',
    },
  };
  const apart = [{ topologyKey: 'kubernetes.io/hostname', labelSelector }];
  const affinity = { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: apart } };
  await db.install({ reconcile: { resources }, placement: { affinity } });
}

scenario(
  'deploy four mistakes, and correct them',
  { all: ['helm', 'helm4', 'pulumi'] },
  async (db) => {
    await db.install({ backup: { enabled: true }, rollout: { startTimeoutSeconds: 30 } });
    const { config } = db;
    const reconciler = () =>
      db.namespace.field('lease/binnacle-reconciler', '.spec.holderIdentity');
    const before = await reconciler();
    for (const [change, cause] of MISTAKES) {
      await db.step(`deploy ${JSON.stringify(change)}`, { keepsPods: true }, async () => {
        await db.configure(change);
        await deployMistake(db, cause);
        assert.equal(await reconciler(), before);
      });
      if (change.image !== undefined) await backUpAndRestore(db);
      await undoMistake(db);
      db.config = { ...config, podSpec: {}, extraVolumes: [], extraVolumeMounts: [] };
    }
    await db.change({ podAnnotations: { corrected: 'yes' } });
    await retryWithSecret(db);
  },
);

scenario(
  'roll out a mistake, a new image and a restart, without spare capacity',
  { all: ['helm4'] },
  async (db) => {
    const { namespace, members } = db;
    await installWithoutSlack(db);
    const { config } = db;
    await db.step('deploy an unknown flag', { keepsPods: true }, async () => {
      await db.configure({ extraFlags: ['--no-such-flag=1'] });
      await deployMistake(db, /no-such-flag/);
      await undoMistake(db);
    });
    db.config = config;
    await db.change(
      { image: { tag: await nextImageTag() } },
      { by: () => db.installer.upgrade('--wait') },
    );
    const gates = await namespace.field(
      'deployments',
      '..spec.replicas',
      '-l=app.kubernetes.io/component=rollout',
    );
    assert.match(gates, /^0( 0)*$/);

    const setImage = (tag: string) =>
      namespace.asUser('kubectl', [
        'set',
        'image',
        'statefulset/binnacle',
        `binnacle=${imageNamed(tag)}`,
      ]);
    await db.step('kubectl set image', { keepsPods: true }, async () => {
      await setImage('missing');
      await until('the cause', async () => assert.match(await rolloutStatus(db), /ErrImagePull/));
      await setImage(await nextImageTag());
    });
    await db.step('kubectl rollout restart', {}, async () => {
      const before = await members.processes();
      await namespace.asUser('kubectl', ['rollout', 'restart', 'statefulset/binnacle']);
      await until(
        'new pods',
        async () => !(await members.processes()).some((each) => before.includes(each)),
      );
    });
  },
);

scenario(
  'upgrade the last release and roll back, each with a member down',
  { all: ['helm'], disruptsNodes: true },
  async (db) => {
    const { namespace, members } = db;
    await db.useVersion(LAST_RELEASE);
    await db.install();
    for (const version of ['current', LAST_RELEASE] as const) {
      const [first] = await members.pods();
      const [, ...others] = await members.processes();
      await db.useVersion(version);
      await whileCordoned(first!.spec.nodeName, async () => {
        await namespace.run('delete', 'pod', 'binnacle-0');
        await db.configure({});
        await db.installer.upgrade();
        await untilImage(db, 'binnacle-0', `${db.config.image?.tag}`);
        assert.deepEqual((await members.processes()).slice(1), others);
      });
      await db.change({});
    }
  },
);

scenario(
  'force a missing image while a member is down',
  { all: ['helm'], disruptsNodes: true },
  async (db) => {
    const { namespace, members, installer } = db;
    await db.install();
    const [first] = await members.pods();
    const [, ...others] = await members.processes();
    await whileCordoned(first!.spec.nodeName, async () => {
      await namespace.run('delete', 'pod', 'binnacle-0');
      await until('the member to count as down', async () =>
        assert.match(await rolloutStatus(db), /2 of 3 healthy/),
      );
      const flags = ['--set=image.tag=missing', '--wait', '--timeout=15s', '--force'];
      await assert.rejects(installer.upgrade(...flags), /deadline exceeded/);
      // As Argo CD's Replace=true does, but with the annotations by which Helm recognizes the
      // object.
      const owner = `$&\n    meta.helm.sh/release-name: binnacle\n    meta.helm.sh/release-namespace: ${namespace.namespace}`;
      const input = (await installer.run('get', 'manifest', 'binnacle'))
        .split(/^---$/m)
        .find((each) => /^kind: StatefulSet$/m.test(each))!
        .replace(/^ {2}annotations:$/m, owner);
      await namespace.asUser('kubectl', ['replace', '-f', '-'], { input });
      await until('the cause', async () => assert.match(await rolloutStatus(db), /ErrImagePull/));
    });
    await db.change({});
    assert.deepEqual((await members.processes()).slice(1), others);
  },
);

scenario('sync a revert, an image, a replacement and a stop', { all: ['argo'] }, async (db) => {
  const { namespace, installer } = db;
  await db.install({ backup: { enabled: true } });
  await db.change({ tls: { mode: 'server' } });
  await db.change({ tls: { mode: 'mutual' } });

  const readiness = '{.metadata.name} {.metadata.uid} {.status.containerStatuses[0].ready}{"\\n"}';
  const watch = namespace.background('get', 'pods', MEMBERS, '--watch', `-o=jsonpath=${readiness}`);
  await watch.until((output) => output !== '');
  await db.change({ image: { tag: await nextImageTag() } }).finally(() => watch.stop());
  // A pod that is created just after a sync has the old template, and must never become ready.
  assert.equal(new Set(watch.output.match(/.* true$/gm)).size, 6, 'each member restarts once');

  await backUp(db);
  await db.change({}, { keepsPods: true, by: () => installer.deploy('-replace') });

  await db.configure({ stopped: true });
  await installer.deploy();
  await namespace.wait('delete', 'pods', MEMBERS);
  await db.change({ stopped: false }, { disruption: 'outage' });
});
