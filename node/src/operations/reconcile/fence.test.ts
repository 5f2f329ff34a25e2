import { expect, test } from 'vitest';
import { KubernetesError, PODS, STATEFUL_SETS } from '../kubernetes/index.ts';
import { assertUnchanged } from './fence.ts';
import { refresh } from './pods.ts';
import { MemoryApi } from '../kubernetes/testing/memory-api.ts';
import { observeCluster } from './observation/observe.ts';

const KIT = { namespace: 'db', name: 'binnacle' };

function cluster({ deniesPodUpdates }: { deniesPodUpdates: boolean }) {
  const api = new MemoryApi();
  api.put(STATEFUL_SETS, { metadata: KIT, spec: { replicas: 3 } });
  const touch = (ordinal: number) =>
    api.put(PODS, { metadata: { ...KIT, name: `binnacle-${ordinal}` } });
  [0, 1, 2].forEach(touch);
  const patch = api.patch.bind(api);
  api.patch = (of, ...rest) =>
    deniesPodUpdates && of.kind === 'Pod'
      ? Promise.reject(new KubernetesError(422, 'Invalid', 'CPU limits are required', 'patch'))
      : patch(of, ...rest);
  /** A reconciler that has read the state, and has chosen a member. */
  const plan = async (ordinal: number) => {
    const state = (await observeCluster(api, KIT, () => Promise.reject(new Error('unused'))))!;
    const slot = state.members[ordinal]!;
    const { resourceVersion = '' } = slot.pod!.metadata;
    return {
      fence: (nowMs = 0) => assertUnchanged(api, state, slot, new Date(nowMs)),
      stop: () => api.delete(PODS, { ...KIT, name: slot.name }, { resourceVersion }),
    };
  };
  return { api, plan, touch };
}

const CONFLICT = { status: 409 };

test('of two reconcilers with the same view, only the first proceeds', async () => {
  const { plan } = cluster({ deniesPodUpdates: true });
  const [first, second] = [await plan(2), await plan(1)];
  await first.fence();
  await expect(second.fence()).rejects.toMatchObject(CONFLICT);
  expect(await first.stop()).toBe(true);
});

test('a change of another pod needs a new plan', async () => {
  const { plan, touch } = cluster({ deniesPodUpdates: true });
  const planned = await plan(2);
  touch(0);
  await expect(planned.fence()).rejects.toMatchObject(CONFLICT);
});

test('a later reconciler cancels the stop of one that has stalled', async () => {
  const { plan } = cluster({ deniesPodUpdates: false });
  const stalled = await plan(2);
  await stalled.fence();
  await (await plan(1)).fence();
  await expect(stalled.stop()).rejects.toMatchObject(CONFLICT);
});

test('if it cannot cancel that stop, it completes it, or waits until it has expired', async () => {
  const { plan } = cluster({ deniesPodUpdates: true });
  await (await plan(2)).fence();
  await (await plan(2)).fence(1_000);
  await expect((await plan(1)).fence(15_000)).rejects.toThrow(/stopping binnacle-2/);
  await (await plan(1)).fence(30_000);
});

test('the stop of a pod that has changed since holds up nothing', async () => {
  const { plan, touch } = cluster({ deniesPodUpdates: true });
  await (await plan(2)).fence();
  touch(2);
  await (await plan(1)).fence();
});

test('a denied refresh is not an error', async () => {
  const { api } = cluster({ deniesPodUpdates: true });
  await expect(refresh(api, KIT, ['binnacle-0'], new Date(0))).resolves.toBeUndefined();
});
