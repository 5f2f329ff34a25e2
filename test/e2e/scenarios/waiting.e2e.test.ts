// What deployment tools and kubectl wait for, and what they leave behind.
import assert from 'node:assert/strict';
import { blocksOf } from '../../support/manual.ts';
import { until } from '../commands.ts';
import { scenario } from '../scenario.ts';
import type { Store } from '../store/store.ts';

const withCpu = (cpu: string) => ({ resources: { requests: { cpu, memory: '128Mi' } } });
const updated = async ({ namespace }: Store) =>
  Number(await namespace.field('statefulset/binnacle', '.status.updatedReplicas'));

/** The command of the manual. */
function kubectlWait({ namespace }: Store): Promise<string> {
  const blocks = blocksOf('docs/tasks/check-convergence.md');
  const { text } = blocks.find(({ heading }) => heading === 'Wait with kubectl')!;
  return namespace.asUser('sh', ['-ec', text.replaceAll('-n db ', '')]);
}

scenario('run a canary', { all: ['helm4', 'pulumi', 'argo'] }, async (db) => {
  const deploy = (change: Parameters<Store['configure']>[0], count: number) =>
    db.step(`update ${count} members with ${JSON.stringify(change)}`, {}, async () => {
      await db.configure(change);
      await db.installer.deploy();
      assert.equal(await updated(db), count);
      await kubectlWait(db);
    });
  await db.install();
  await deploy({ ...withCpu('51m'), rollout: { partition: 2 } }, 1);
  await deploy({ rollout: { partition: 1 } }, 2);
  await deploy({ rollout: { partition: 2 } }, 2);
  await deploy({ rollout: { partition: 0 } }, 3);

  await db.namespace.run('annotate', 'statefulset/binnacle', 'binnacle.dev/partition=2');
  await deploy(withCpu('52m'), 1);
  await db.step('remove the annotation', {}, async () => {
    await db.namespace.run('annotate', 'statefulset/binnacle', 'binnacle.dev/partition-');
    await until('the rollout', async () => assert.equal(await updated(db), 3), 300_000);
    await kubectlWait(db);
  });
});

scenario('wait with kubectl, and uninstall', { all: ['helm'] }, async (db) => {
  const by = () => db.installer.upgrade().then(() => kubectlWait(db));
  await db.install({ members: 4, backup: { enabled: true } }, { by });
  await db.change({ members: 3 }, { by });
  assert.match(await db.report('status'), /delete pvc data-binnacle-3$/m);
  await db.change(withCpu('51m'), { by });
  await db.plugin('backup');

  // Helm forgets the Jobs of this revision.
  await assert.rejects(db.installer.upgrade('--set=image.tag=nope', '--wait', '--timeout=5s'));
  await db.change({}, { by });
  await db.uninstall();
});
