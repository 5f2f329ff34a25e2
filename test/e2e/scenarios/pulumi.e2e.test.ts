// The README's commands, and updates that are killed, interrupted or fail.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { ownArchitecture } from '../../../images/architecture.ts';
import { isFullRun } from '../../../node/src/foundation/platform/testing/variants.ts';
import { sleep } from '../../../node/src/foundation/platform/testing/waiting.ts';
import { Background } from '../../support/process.ts';
import { coreObject } from '../cluster/kubectl.ts';
import { TEAM } from '../cluster/policies.ts';
import { LIMIT_MS, print } from '../commands.ts';
import { Pulumi, UP } from '../installers/pulumi.ts';
import { scenario } from '../scenario.ts';
import { assertRejected, rotateCa, TENANT_CONTAINER } from '../store/operations.ts';
import type { Store } from '../store/store.ts';

/** Runs the README's command that starts like this. */
function fromReadme({ installer }: Store<Pulumi>, start: string, flags: string): Promise<string> {
  const lines = readFileSync(installer.checkout.path('README.md'), 'utf8').split('\n');
  const line =
    lines.find((each) => each.startsWith(start)) ??
    assert.fail(`the README has no command ${start}`);
  return installer.shell(`${line} ${flags}`);
}

// Whoever creates a kind cluster is its administrator.
scenario(
  'follow the README after a killed attempt',
  { always: ['pulumi'], needsAdministrator: true },
  async (db) => {
    const { namespace, installer: pulumi } = db;
    pulumi.buildsImage = true;
    await db.configure({
      members: 1,
      image: undefined,
      clients: { shop: { namespace: 'missing', permissions: [{ prefix: '/shop/' }] } },
    });
    await assert.rejects(pulumi.run('preview'), /the namespace missing does not exist/);
    await db.configure({ clients: undefined });
    await pulumi.set(
      'build.platform',
      ownArchitecture() === 'amd64' ? 'linux/arm64' : 'linux/amd64',
    );
    await assertRejected(db, () => pulumi.deploy(), /but the nodes' architecture is/);
    await pulumi.run('config', 'rm', '--path', 'build.platform');

    await pulumi.killUpdate(async (update) => {
      await update.until((output) => output.includes('binnacle-stateful-set creating'), LIMIT_MS);
      await namespace.wait('create', 'pod/binnacle-0');
    });
    await db.install({}, { by: () => fromReadme(db, 'pulumi up', '--yes') });
    assert.match(db.output, /docker:index:Image image/);
    // Only the count, which the step has checked, may say so.
    assert.doesNotMatch(db.output, /BinnacleCluster binnacle .*(?<!1 of 1 members) ready$/m);

    // By default, lifecycle.e2e.test.ts makes the same changes.
    if (isFullRun) {
      await db.change(
        { members: 5 },
        { by: () => fromReadme(db, 'pulumi config set members', '--yes') },
      );
      await namespace.run('patch', 'pdb/binnacle', '-p={"spec":{"maxUnavailable":2}}');
      await rotateCa(db, {
        by: () => fromReadme(db, 'pulumi config set --path tls.caGeneration', '--yes'),
      });
      assert.match(db.output, /the old one stays trusted until no client has used it/);
      assert.equal(await namespace.field('pdb/binnacle', '.spec.maxUnavailable'), '1');
      assert.doesNotMatch(db.output, /ExperimentalWarning/);
    }
    await pulumi.run('stack', 'rename', 'renamed');
    await db.uninstall();
  },
);

scenario('revert an interrupted update and a failed one', { all: ['pulumi'] }, async (db) => {
  const { namespace, installer: pulumi } = db;
  const names = async (kind: string) => (await namespace.run('get', kind, '-o=name')).split('\n');
  await db.install();
  const jobs = await names('jobs');
  const deployments = await names('deployments');

  // An added field, which a refresh does not read back.
  await db.configure({
    initContainers: [{ name: 'added', image: 'localhost/missing:1', ...TENANT_CONTAINER }],
  });
  const update = new Background('pulumi', UP, pulumi.options);
  await namespace.untilEvent('Failed', 'localhost/missing');
  await update.stop('SIGINT', LIMIT_MS);
  await db.change({ initContainers: undefined });
  assert.equal(
    await namespace.field('statefulset/binnacle', '.spec.template.spec.initContainers'),
    '',
  );

  // The Service is updated last, so the new Job and rollout gate already exist when it fails.
  await db.configure({
    podAnnotations: { release: 'broken' },
    service: { annotations: { 'a b': 'c' } },
  });
  await assert.rejects(pulumi.deploy(), /Invalid value: "a b"/);
  await db.change({ podAnnotations: undefined, service: undefined });
  assert.equal((await names('jobs')).length, jobs.length);
  assert.deepEqual(await names('deployments'), deployments);
});

const OPERATION = /kubernetes:\S+ \S+ +(creating|updating|deleting)[a-z ]* \(0s\) *$/gm;

/**
 * Each update continues the one before. PROPERTY_SEED selects the points at which they are killed.
 */
async function killRepeatedly(
  pulumi: Pulumi,
  numRuns: number,
  maxOperations: number,
): Promise<void> {
  const point = fc.noBias(fc.tuple(fc.integer({ min: 1, max: maxOperations }), fc.nat(4_000)));
  for (const [operations, delayMs] of await fc.sample(point, { numRuns }))
    await pulumi.killUpdate(async (update) => {
      const started = () => update.output.match(OPERATION) ?? [];
      await update.until(
        (output) => started().length >= operations || /^Duration/m.test(output),
        LIMIT_MS,
      );
      await sleep(delayMs);
      assert.doesNotMatch(update.output, /error:/);
      print(`  killed after ${started().at(-1)}`);
    });
}

scenario(
  'finish killed updates, and adopt nothing from others',
  { all: ['pulumi'] },
  async (db) => {
    const { namespace, installer: pulumi } = db;
    await namespace.add('Service', 'binnacle-0', { spec: { ports: [{ name: 'web', port: 80 }] } });
    // What remains if the very first operation is killed.
    const labels = {
      'binnacle.dev/storage': 'persistent',
      'app.kubernetes.io/instance': 'binnacle',
      ...TEAM,
    };
    await namespace.apply(coreObject('ServiceAccount', 'binnacle', {}, labels));
    await db.configure({ backup: { enabled: true } });
    await killRepeatedly(pulumi, 4, 20);
    await db.install({}, { by: () => pulumi.run('up', '--yes') });
    await db.configure({ members: 4, podAnnotations: { changed: 'once' } });
    await killRepeatedly(pulumi, 3, 8);
    await db.change({ podAnnotations: undefined });

    const objects = async () => [
      await namespace.field('serviceaccounts,statefulsets', '.items[*].metadata.uid'),
      await namespace.get('service', 'binnacle-0'),
    ];
    const before = await objects();
    await pulumi.shell('cp Pulumi.kind.yaml Pulumi.other.yaml; pulumi stack init other');
    await assertRejected(db, () => pulumi.deploy(), /already exists/);
    await pulumi.run('stack', 'select', 'kind');
    await db.configure({ memberServices: { enabled: true, type: 'NodePort' } });
    await assertRejected(db, () => pulumi.deploy(), /binnacle-0.*already exists/);
    assert.deepEqual(await objects(), before);
    await db.uninstall();
  },
);
