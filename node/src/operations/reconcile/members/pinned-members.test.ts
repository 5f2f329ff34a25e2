import { expect, test } from 'vitest';
import {
  PERSISTENT_VOLUME_CLAIMS,
  PODS,
  SPREAD_EXEMPT_LABEL,
  STATEFUL_SETS,
} from '../../kubernetes/index.ts';
import { admitPinnedMembers } from './pinned-members.ts';
import { testKit } from '../../cluster-config/testing/kit.ts';
import { MemoryApi } from '../../kubernetes/testing/memory-api.ts';

const SPREAD = "1 node(s) didn't match pod topology spread constraints";
const creationTimestamp = '2026-01-01T00:00:00Z';

function cluster({
  isUpdating = false,
  phase = 'Bound',
  message = SPREAD,
  installed = creationTimestamp,
}) {
  const api = new MemoryApi();
  const setRollout = (isUnderWay: boolean) =>
    api.put(STATEFUL_SETS, {
      metadata: { name: 'binnacle', creationTimestamp: installed },
      spec: { replicas: 3 },
      status: { currentRevision: 'a', updateRevision: isUnderWay ? 'b' : 'a' },
    });
  const setPod = (ordinal: number, isPending: boolean) =>
    api.put(PODS, {
      metadata: { name: `binnacle-${ordinal}`, creationTimestamp },
      ...(isPending
        ? {
            status: {
              conditions: [
                { type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message },
              ],
            },
          }
        : { spec: { nodeName: 'only' } }),
    });
  setRollout(isUpdating);
  for (const ordinal of [0, 1, 2]) {
    setPod(ordinal, ordinal === 2);
    const metadata = { name: `data-binnacle-${ordinal}`, creationTimestamp };
    api.put(PERSISTENT_VOLUME_CLAIMS, {
      metadata,
      status: { phase: ordinal === 2 ? phase : 'Bound' },
    });
  }
  const world = {
    api,
    now: () => new Date('2026-02-01'),
    print: () => {},
    emitEvent: () => Promise.resolve(),
  };
  const exempted = async () => {
    const set = api.peek(STATEFUL_SETS, 'binnacle')!;
    await admitPinnedMembers(world, testKit(), set, api.all(PODS));
    const labeled = api.all(PODS).filter(({ metadata }) => metadata.labels?.[SPREAD_EXEMPT_LABEL]);
    return labeled.map(({ metadata }) => metadata.name?.at(-1)).join('');
  };
  return { setRollout, setPod, exempted };
}

test('a member that a rolling update leaves Pending is let through, also at later restarts', async () => {
  const { setRollout, setPod, exempted } = cluster({ isUpdating: true });
  expect(await exempted()).toBe('01');
  setPod(2, false);
  setRollout(false);
  expect(await exempted()).toBe('');
  setPod(0, true);
  expect(await exempted()).toBe('12');
});

test('so is one whose volume is from an earlier installation', async () => {
  expect(await cluster({ installed: '2026-01-15T00:00:00Z' }).exempted()).toBe('01');
});

test.each([
  ['whose node was drained', {}],
  ['that is new', { isUpdating: true, phase: 'Pending' }],
  ['that fits nowhere', { isUpdating: true, message: '1 Insufficient cpu' }],
])('a member %s stays Pending', async (_, options) => {
  expect(await cluster(options).exempted()).toBe('');
});
