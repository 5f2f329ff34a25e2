// Pod templates that pass their trial, and fail in the first member. It returns to the previous
// template, and the deployment fails with the cause.
import assert from 'node:assert/strict';
import { imageNamed, imageTag } from '../cluster/images.ts';
import { isReady } from '../cluster/kubectl.ts';
import { LAST_RELEASE } from '../cluster/releases.ts';
import { print, until } from '../commands.ts';
import type { Config } from '../installers/installer.ts';
import { scenario } from '../scenario.ts';
import { TENANT_CONTAINER, backUp, deployMistake, restore } from '../store/operations.ts';
import type { Effects, Store } from '../store/store.ts';

const RECOVERY_LIMIT_MS = 180_000;
const SHOP = { shop: { permissions: [{ prefix: '/shop/', access: 'readwrite' as const }] } };

/** A member that serves no clients fails their requests until it has returned. */
async function expectRollback(
  db: Store,
  title: string,
  cause: RegExp,
  deploy: () => Promise<unknown>,
  effects: Effects = {},
): Promise<void> {
  const { namespace, members } = db;
  const revisionsOf = async () =>
    (await members.pods()).map(
      (pod) => isReady(pod) && pod.metadata.labels?.['controller-revision-hash'],
    );
  const revisions = await revisionsOf();
  const others = (await members.processes()).slice(0, -1);
  const event = (path: string) =>
    namespace.field('events', path, '--field-selector=reason=RolloutFailed');
  await namespace.run('delete', 'events', '--field-selector=reason=RolloutFailed');
  await db.step(title, effects, async () => {
    const beganMs = Date.now();
    await deploy();
    await until('the Event', async () => assert.match(await event('..message'), cause));
    assert.deepEqual(await revisionsOf(), revisions);
    assert.deepEqual((await members.processes()).slice(0, -1), others);
    // The Event follows the proof that the member serves again.
    const tookMs = Date.parse(await event('..firstTimestamp')) - beganMs;
    print(`  all members served again after ${tookMs} ms: ${await event('..message')}`);
    assert.ok(tookMs < RECOVERY_LIMIT_MS);
    await until('the status', async () => assert.match(await db.report('status'), cause));
  });
}

async function deployFailing(db: Store, change: Config, cause: RegExp, effects?: Effects) {
  const { config } = db;
  await db.configure(change);
  await expectRollback(
    db,
    `deploy ${JSON.stringify(change)}`,
    cause,
    () => deployMistake(db, cause),
    effects,
  );
  db.config = config;
}

const withFlag = ({ config }: Store, flag: string): Config => ({
  extraFlags: [...(config.extraFlags ?? []), flag],
});

scenario('deploy flags that lock clients out', { all: ['helm', 'pulumi'] }, async (db) => {
  await db.install({ clients: SHOP, backup: { enabled: true } });
  const failures = { disruption: 'restart' } as const;
  const hostname = withFlag(db, '--client-cert-allowed-hostname=shop.example.com');
  await deployFailing(db, hostname, /does not serve the release's credentials/, failures);
  await deployFailing(
    db,
    withFlag(db, '--max-request-bytes=80'),
    /max-request-bytes=80 is too small/,
    failures,
  );
  await restore(db, await backUp(db));
  await db.change({ podAnnotations: { corrected: 'yes' } });
});

scenario('deploy pods that cannot be scheduled', { all: ['helm4', 'pulumi'] }, async (db) => {
  const { namespace, members } = db;
  await db.install({ placement: { nodeSelector: {} } });
  const cpu = (amount: string) => ({
    resources: { requests: { cpu: amount, memory: '128Mi' } },
  });
  await deployFailing(db, cpu('64'), /exceeded quota/);
  await namespace.run('delete', 'resourcequota', 'tenant');
  await deployFailing(db, cpu('65'), /Insufficient cpu/);

  const pods = await members.pods();
  const nodeSelector = { 'kubernetes.io/hostname': pods[0]!.spec.nodeName };
  await deployFailing(db, { placement: { nodeSelector } }, /raise storage.generation/);
  await db.change({ podAnnotations: { corrected: 'yes' } });
});

scenario('deploy a sidecar that is never ready', { all: ['helm4', 'pulumi'] }, async (db) => {
  await db.install();
  const sidecar = {
    ...TENANT_CONTAINER,
    name: 'logs',
    image: imageNamed(await imageTag('current')),
    command: [
      'node',
      '-e',
      'process.on("SIGTERM", () => process.exit()); setInterval(() => {}, 1e6)',
    ],
    readinessProbe: { tcpSocket: { port: 9 } },
  };
  await deployFailing(db, { sidecars: [sidecar] }, /container logs is not ready/);
  await db.change({ sidecars: [] }, { keepsPods: true });
});

// The installers reject that limit, and kubectl does not.
scenario('give the only member too little memory, twice', { all: ['helm'] }, async (db) => {
  await db.install({ members: 1 });
  const kubectl = (command: string) => () => db.namespace.asUser('kubectl', command.split(' '));
  const outage = { disruption: 'outage' } as const;
  const limit =
    'set resources statefulset/binnacle -c binnacle --requests=memory=32Mi --limits=memory=32Mi';
  const retry = 'annotate statefulset binnacle binnacle.dev/rollout-failed-';
  await expectRollback(db, limit, /ran out of memory/, kubectl(limit), outage);
  await expectRollback(db, retry, /ran out of memory/, kubectl(retry), outage);
  await deployFailing(db, withFlag(db, '--max-request-bytes=250'), /request is too large/, outage);
  await db.change({ podAnnotations: { corrected: 'yes' } }, outage);
});

scenario(
  'time a good rolling update, and that of the last release',
  { all: ['helm'], disruptsNodes: true },
  async (db) => {
    for (const version of [LAST_RELEASE, 'current'] as const) {
      await db.useVersion(version);
      await (version === 'current' ? db.change({}) : db.install());
      for (const round of ['1', '2']) await db.change({ podAnnotations: { round } });
    }
  },
);
