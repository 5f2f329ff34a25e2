// storage.generation under load: classes that cannot provision, interruptions, a failed node, one member.
import assert from 'node:assert/strict';
import { eventually, sleep } from '../../../../node/src/platform/testing/waiting.ts';
import { RELEASE, type Kit } from '../kit.ts';
import { isKind, whileNodeIsDown } from '../nodes.ts';
import type { Step } from '../step.ts';

const LIMIT_MS = 15 * 60_000;
const SPARE = `${RELEASE}-9`;

interface Claim {
  readonly metadata: {
    readonly name: string;
    readonly uid: string;
    readonly deletionTimestamp?: string;
  };
  readonly spec: {
    readonly storageClassName: string;
    readonly resources: { readonly requests: { readonly storage: string } };
  };
}

const claims = (kit: Kit) =>
  kit.kubectl.list<Claim>('pvc', `${kit.selector},app.kubernetes.io/component=member`);
const uids = async (kit: Kit) => (await claims(kit)).map(({ metadata }) => metadata.uid);
/** The size after the volumes were shrunk and expanded again. kind cannot expand them. */
const finalSize = () => (isKind() ? '4Gi' : '8Gi');
const nextGeneration = (kit: Kit) => (kit.config.storage?.generation ?? 1) + 1;

/** Another name for the default class. */
export async function createClass(kit: Kit, name: string): Promise<void> {
  const usual = await kit.kubectl.get<object>('storageclass', 'standard');
  await kit.kubectl.apply({ ...usual, metadata: { name } });
}

export async function assertVolumes(kit: Kit, storageClass: string, size: string): Promise<void> {
  const found = (await claims(kit))
    .slice(0, kit.members)
    .map(({ spec }) => `${spec.storageClassName} ${spec.resources.requests.storage}`);
  assert.deepEqual(found, Array<string>(kit.members).fill(`${storageClass} ${size}`));
  assert.equal(await kit.kubectl.get('pvc', `data-${SPARE}`), undefined);
}

export async function untilEvent(kit: Kit, reason: string, text: string): Promise<void> {
  const selector = `--field-selector=reason=${reason}`;
  const messages = () => kit.kubectl.run('get', 'events', selector, '-o=jsonpath={..message}');
  await eventually(text, async () => (await messages()).includes(text) || undefined, LIMIT_MS);
}

/** Runs `work`, and checks throughout that the cluster has at least the configured number of voters. */
async function withAllVoters(kit: Kit, work: () => Promise<void>): Promise<void> {
  const state = { isOver: false, fewest: Infinity };
  const watching = (async () => {
    for (; !state.isOver; await sleep(200)) {
      const members = await kit.memberList().catch(() => undefined);
      const voters = members?.filter(({ isLearner }) => !isLearner).length;
      state.fewest = Math.min(state.fewest, voters ?? Infinity);
    }
  })();
  await work().finally(() => (state.isOver = true));
  await watching;
  assert.equal(state.fewest, kit.members, 'the fewest voters');
}

const rejected = (title: string, storage: object, reason: string, cause: string): Step => ({
  title: `${title}, and its revert`,
  group: 'zones',
  withoutFailures: true,
  async run(kit) {
    const [before, pods] = [await uids(kit), await kit.incarnations()];
    const usual = { class: '', size: '8Gi', generation: 1, ...kit.config.storage };
    await kit.deploy({ storage: { ...storage, generation: nextGeneration(kit) } });
    await untilEvent(kit, reason, cause);
    await kit.configure({ storage: usual }, LIMIT_MS);
    assert.deepEqual(await uids(kit), before, 'the volumes are the same');
    assert.deepEqual(await kit.incarnations(), pods, 'no member is restarted');
  },
});

const toAnotherClass: Step = {
  title: 'smaller volumes of another class, with the reconciler killed twice',
  group: 'zones',
  withoutFailures: true,
  async run(kit) {
    await createClass(kit, 'encrypted');
    await withAllVoters(kit, async () => {
      const generation = nextGeneration(kit);
      await kit.deploy({ storage: { class: 'encrypted', size: '4Gi', generation } });
      for (const step of ['delete the old volume', `replace the volume of ${kit.podName(1)}`]) {
        await untilEvent(kit, 'VolumeReplacement', step);
        const job = `--selector=${kit.selector},app.kubernetes.io/component in (reconcile,reconciler)`;
        await kit.kubectl.run('delete', 'pods', job, '--force', '--grace-period=0');
      }
      await kit.untilJobs(LIMIT_MS);
    });
    await assertVolumes(kit, 'encrypted', '4Gi');
    const zones = new Set((await kit.pods()).map(({ spec }) => spec.nodeName));
    assert.equal(zones.size, 3, 'the members are in three zones');
  },
};

const withoutRaise: Step = {
  title: 'a lower generation, and another class alone',
  group: 'zones',
  withoutFailures: true,
  async run(kit) {
    const [before, { storage }] = [await uids(kit), kit.config];
    await kit.configure({ storage: { class: 'standard' } });
    await untilEvent(kit, 'VolumeClassIgnored', 'Raise storage.generation');
    await kit.deploy({ storage: { class: '', size: '8Gi', generation: 1 } });
    await (isKind() ? untilEvent(kit, 'ReconcileFailed', 'cannot expand') : kit.untilJobs());
    assert.deepEqual(await uids(kit), before);
    await kit.configure({ storage: { ...storage, size: finalSize() } });
  },
};

const lostVolume: Step = {
  title: 'a lost volume comes back in the new class',
  group: 'zones',
  async run(kit) {
    const before = await uids(kit);
    await kit.kubectl.run('delete', `pvc/data-${kit.podName(0)}`, `pod/${kit.podName(0)}`);
    await kit.settled(kit.members, LIMIT_MS);
    await assertVolumes(kit, 'encrypted', finalSize());
    assert.deepEqual((await uids(kit)).slice(1), before.slice(1), 'the others are the same');
  },
};

const failedNode: Step = {
  title: 'a node fails halfway through a replacement',
  group: 'zones',
  // A client that is connected to the failed node waits for its own timeout.
  stopsTheCluster: true,
  async run(kit) {
    const last = kit.podName(kit.members - 1);
    await kit.deploy({ storage: { generation: nextGeneration(kit) } });
    const isDeleted = async () =>
      (await claims(kit)).some(({ metadata }) => metadata.deletionTimestamp) || undefined;
    await eventually(`the deletion of the volume of ${last}`, isDeleted, LIMIT_MS);
    const node = (await kit.pods()).at(-1)?.spec.nodeName ?? '';
    await whileNodeIsDown(kit, node);
    await kit.untilJobs(LIMIT_MS);
    await assertVolumes(kit, 'encrypted', finalSize());
  },
};

export const singleVolumeReplacement: Step = {
  title: 'the volume of a single member',
  group: 'zones',
  withoutFailures: true,
  async run(kit) {
    await kit.configure({ members: 1 });
    await kit.settled(1);
    const storage = { class: 'standard', generation: nextGeneration(kit) };
    await withAllVoters(kit, () => kit.configure({ storage }, LIMIT_MS));
    await assertVolumes(kit, 'standard', finalSize());
  },
};

/** For a cluster of three members with a quota below 200Mi. */
export const volumeReplacements: readonly Step[] = [
  rejected(
    'a class that does not exist',
    { class: 'missing' },
    'VolumeReplacementWaiting',
    '"missing" not found',
  ),
  rejected(
    'a volume that is too small',
    { size: '200Mi' },
    'ReconcileFailed',
    'too small for the database',
  ),
  toAnotherClass,
  withoutRaise,
  lostVolume,
  failedNode,
];
