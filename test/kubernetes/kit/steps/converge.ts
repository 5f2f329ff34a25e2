// A cluster of 0.5.0 is upgraded. One commit then changes its image, size, node pool and
// storage class, is reverted halfway, and is applied again.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { eventually } from '../../../../node/src/platform/testing/waiting.ts';
import { oracle } from '../../../support/paths.ts';
import { Background } from '../../../support/process.ts';
import type { Config } from '../installation.ts';
import { RELEASE, type Kit } from '../kit.ts';
import type { Kubectl } from '../kubectl.ts';
import type { Step } from '../step.ts';
import { tryPlugin } from './backup.ts';
import { assertVolumes, createClass, untilEvent } from './replace-volumes.ts';

const LIMIT_MS = 15 * 60_000;
const POOL = 'binnacle.test/pool';

export const IN_OLD_POOL: Config = {
  members: 3,
  placement: { nodeSelector: { [POOL]: 'old' } },
  storage: { class: '', size: '8Gi', generation: 1 },
};

/** The quota has room for the members, the Job and the rollout gate, as the manual of 0.5.0 says. */
export async function preparePools(kubectl: Kubectl): Promise<void> {
  const [first = '', ...others] = (await kubectl.run('get', 'nodes', '-o=name'))
    .split('\n')
    .reverse();
  await kubectl.run('label', '--overwrite', first, `${POOL}=old`);
  await kubectl.run('label', '--overwrite', ...others, `${POOL}=new`);
  await kubectl.run('create', 'quota', 'pods', '--hard=pods=5');
}

/** Runs `work` while etcd's Go client writes, and checks every write that it was acknowledged. */
export async function withGoClient(kit: Kit, work: () => Promise<void>): Promise<void> {
  const address = await kit.kubectl.run('get', 'service', RELEASE, '-o=jsonpath={.spec.clusterIP}');
  const writer = new Background(oracle('writer'), [
    `${address}:2379`,
    join(kit.directory, 'client'),
  ]);
  await work().finally(() => writer.stop());
  const acknowledged = writer.output.match(/(?<=^ok ).*/gm) ?? [];
  const { kvs } = await kit.client.range('go/', { prefix: true, keysOnly: true });
  const stored = new Set(kvs.map(({ key }) => Buffer.from(key).toString()));
  const failures = writer.output.match(/^failed/gm)?.length ?? 0;
  console.log(`       Go client: ${acknowledged.length} writes acknowledged, ${failures} failed`);
  assert.ok(acknowledged.length > 0, writer.output);
  assert.deepEqual(
    acknowledged.filter((key) => !stored.has(key)),
    [],
  );
}

/** Waits until the plugin says so, and then checks that it is true. */
export async function untilApplied(kit: Kit): Promise<void> {
  await kit.untilJobs(LIMIT_MS);
  const isApplied = async () => {
    assert.match((await tryPlugin(kit, 'status')).stdout, /config +applied/);
    return true;
  };
  await eventually('the status', isApplied, LIMIT_MS);
  const pods = await kit.pods();
  assert.equal(pods.length, kit.members);
  const { image, placement } = kit.config;
  const selector = Object.entries(placement?.nodeSelector ?? {}).map((pair) => pair.join('='));
  for (const { spec } of pods)
    assert.equal(spec.containers[0]?.image, `localhost/binnacle:${image?.tag}`);
  // Any node will do, and a tenant cannot list them.
  if (selector.length === 0) return;
  const nodes = await kit.kubectl.run('get', 'nodes', `--selector=${selector.join()}`, '-o=name');
  for (const { spec } of pods) {
    assert.ok(
      nodes.split('\n').includes(`node/${spec.nodeName}`),
      `${spec.nodeName} is in another pool`,
    );
  }
}

export function convergence(
  tags: { current: string; next: string },
  rollBack: (kit: Kit) => Promise<void>,
): Step[] {
  const upgraded = { ...IN_OLD_POOL, image: { tag: tags.current } };
  const commit = {
    image: { tag: tags.next },
    members: 4,
    placement: { nodeSelector: { [POOL]: 'new' } },
    storage: { class: 'fast', size: '10Gi', generation: 2 },
  };
  const step = (title: string, run: Step['run']): Step => ({
    title,
    group: 'converge',
    run: (kit) => withGoClient(kit, () => run(kit)),
  });
  return [
    step('upgrade from 0.5.0, within its quota', async (kit) => {
      await kit.deploy(upgraded);
      await untilApplied(kit);
      await kit.kubectl.run('delete', 'quota', 'pods');
    }),
    step('image, size, node pool and class in one commit, reverted halfway', async (kit) => {
      await createClass(kit, 'fast');
      await kit.deploy(commit);
      await untilEvent(kit, 'VolumeReplacement', `replace the volume of ${kit.podName(1)}`);
      await kit.deploy(upgraded);
      await untilApplied(kit);
    }),
    step('the same commit again', async (kit) => {
      await kit.deploy(commit);
      await untilApplied(kit);
      await assertVolumes(kit, 'fast', '10Gi');
    }),
    step('back to 0.5.0', async (kit) => {
      const before = await kit.incarnations();
      await rollBack(kit);
      await kit.replaced(before, LIMIT_MS);
      await kit.untilJobs();
      await kit.settled(kit.members);
    }),
  ];
}
