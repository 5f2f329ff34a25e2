// A pod template that does not start, deployed as GitOps tools do: it costs one member at most, and the release fails.
import assert from 'node:assert/strict';
import { eventually, sleep } from '../../../../node/src/platform/testing/waiting.ts';
import { isReady, RELEASE, type Kit } from '../kit.ts';
import type { Pod } from '../kubectl.ts';
import type { Step } from '../step.ts';

const MISSING_TAG = 'not-there';
const MISSING = `localhost/binnacle:${MISSING_TAG}`;
/** Long enough for the leader to replace a pod that is down, which is when it switches to OnDelete. */
const HELM_TIMEOUT = '--timeout=15s';
/** The controller would stop the next pod within a second. */
const WATCHED_MS = 3_000;

interface Job {
  readonly metadata: { readonly name: string };
  readonly spec: { readonly template: Pick<Pod, 'spec'> };
}

async function setImage(kit: Kit, image: string): Promise<void> {
  await kit.kubectl.run('set', 'image', `statefulset/${RELEASE}`, `binnacle=${image}`);
}

/** With the chart, `helm upgrade --wait` has to fail. */
async function deployMissingImage(kit: Kit, ...flags: string[]): Promise<void> {
  const { upgrade } = kit.installation;
  if (upgrade === undefined) return setImage(kit, MISSING);
  const config = { ...kit.config, image: { ...kit.config.image, tag: MISSING_TAG } };
  await assert.rejects(upgrade(config, ['--wait', HELM_TIMEOUT, ...flags]), /deadline exceeded/);
}

/** With the chart, `helm upgrade --wait` has to succeed, and leave no gate of the failed release behind. */
async function correct(kit: Kit, image: string): Promise<void> {
  const { upgrade } = kit.installation;
  if (upgrade === undefined) return setImage(kit, image);
  await upgrade(kit.config, ['--wait', '--timeout=110s']);
  const selector = `${kit.selector},app.kubernetes.io/component=rollout`;
  const gates = await kit.kubectl.list<{ spec: { replicas: number } }>('deployments', selector);
  assert.notDeepEqual(gates, []);
  assert.deepEqual(
    gates.filter(({ spec }) => spec.replicas > 0),
    [],
  );
  // Helm does not delete what a failed upgrade has created.
  for (const { metadata, spec } of await kit.kubectl.list<Job>('jobs', kit.selector))
    if (spec.template.spec.containers[0]?.image === MISSING)
      await kit.kubectl.run('delete', 'job', metadata.name, '--wait=false');
}

/** Waits until the pod has the missing image, and checks that no other pod is touched. */
async function onlyBroken(kit: Kit, ordinal: number, others: readonly string[]): Promise<void> {
  await eventually(
    `the missing image in ${kit.podName(ordinal)}`,
    async () => {
      const pod = (await kit.pods()).find(({ metadata }) => metadata.name === kit.podName(ordinal));
      return pod?.spec.containers[0]?.image === MISSING || undefined;
    },
    60_000,
  );
  await sleep(WATCHED_MS);
  const running = await kit.incarnations();
  assert.deepEqual(
    running.filter((each) => !each.startsWith(`${kit.podName(ordinal)} `)),
    others,
    'the pods that run',
  );
  assert.equal((await kit.pods()).filter(isReady).length, others.length, 'members that serve');
}

/** `kubectl replace` with the StatefulSet of the last revision, as Argo CD's Replace=true does. */
async function replaceStatefulSet(kit: Kit): Promise<void> {
  const manifest = await kit.installation.manifest?.();
  const input = manifest?.split(/^---$/m).find((each) => /^kind: StatefulSet$/m.test(each));
  if (input === undefined) return;
  // Helm adds these when it deploys, and needs them to recognize the object.
  const owner = `$&\n    meta.helm.sh/release-name: ${RELEASE}\n    meta.helm.sh/release-namespace: ${kit.namespace}`;
  const owned = input.replace(/^ {2}annotations:$/m, owner);
  const { code, stderr } = await kit.kubectl.try(['replace', '-f', '-'], owned);
  assert.equal(code, 0, stderr);
}

const memberDown: Step = {
  title: 'a missing image by helm --force and kubectl replace, with a member down',
  group: 'rollout',
  async run(kit) {
    const [first, ...rest] = await kit.pods();
    assert.ok(first !== undefined && rest.length >= 2, 'three members');
    const image = first.spec.containers[0]?.image ?? '';
    const node = first.spec.nodeName ?? '';
    const others = (await kit.incarnations()).slice(1);
    await kit.kubectl.run('cordon', node);
    try {
      await kit.kubectl.run('delete', 'pod', first.metadata.name);
      await deployMissingImage(kit, '--force');
      await replaceStatefulSet(kit);
      await onlyBroken(kit, 0, others);
    } finally {
      await kit.kubectl.run('uncordon', node);
      await correct(kit, image);
    }
    await kit.settled(kit.members);
    assert.deepEqual((await kit.incarnations()).slice(1), others, 'pods of the same template');
  },
};

export const brokenRelease: Step = {
  title: 'a missing image fails helm --wait, and is corrected',
  group: 'rollout',
  async run(kit) {
    const last = kit.members - 1;
    const before = await kit.incarnations();
    const image = (await kit.pods())[0]?.spec.containers[0]?.image ?? '';
    try {
      await deployMissingImage(kit);
      await onlyBroken(kit, last, before.slice(0, last));
    } finally {
      await correct(kit, image);
    }
    await kit.settled(kit.members);
  },
};

export const rollouts: readonly Step[] = [memberDown, brokenRelease];
