import { expect, test, vi } from 'vitest';
import { SILENT_LOGGER } from '../../foundation/base/index.ts';
import { FakeClock } from '../../foundation/base/testing/fake-clock.ts';
import { LEADER_ZONES, type StatefulSet } from '../kubernetes/index.ts';
import { realWorld } from '../../foundation/platform/index.ts';
import { LeaderZone } from './leader-zone.ts';
import { podsOf } from './pods.ts';

const pods = podsOf(
  { statefulSet: 'b', service: 'b-headless', clusterDomain: 'cluster.local' },
  { POD_NAME: 'b-1', POD_NAMESPACE: 'shop' },
);

const slices = (zone?: string) => [
  {
    endpoints: [
      { targetRef: { name: 'b-0' }, zone: 'north' },
      { targetRef: { name: 'b-1' }, zone },
    ],
  },
];

function setUp() {
  const clock = new FakeClock();
  const list = vi.fn().mockResolvedValue(slices('south'));
  const api = { list };
  const world = { ...realWorld(), clock };
  const leaderZone = new LeaderZone({ api, pods, world, logger: SILENT_LOGGER });
  const isListedIn = (zones?: string) => {
    const annotations = zones === undefined ? {} : { [LEADER_ZONES]: zones };
    return leaderZone.isListedIn({ metadata: { name: 'b', annotations } } as StatefulSet);
  };
  return { clock, list, isListedIn };
}

test('without a preference, the zone is not looked up', async () => {
  const { list, isListedIn } = setUp();
  expect(await isListedIn()).toBe(false);
  expect(list).not.toHaveBeenCalled();
});

test('the result follows the list, and the zone is looked up once', async () => {
  const { clock, list, isListedIn } = setUp();
  expect(await isListedIn('north,south')).toBe(true);
  clock.advance(3_600_000);
  expect(await isListedIn('north,south-2')).toBe(false);
  expect(await isListedIn('south')).toBe(true);
  expect(await isListedIn()).toBe(false);
  expect(list).toHaveBeenCalledOnce();
});

test('a failed lookup and a missing zone are retried after a pause', async () => {
  const { clock, list, isListedIn } = setUp();
  list.mockRejectedValueOnce(new Error('forbidden')).mockResolvedValueOnce(slices());
  for (let attempt = 1; attempt <= 2; attempt++) {
    expect(await isListedIn('south')).toBe(false);
    expect(await isListedIn('south')).toBe(false);
    expect(list).toHaveBeenCalledTimes(attempt);
    clock.advance(30_000);
  }
  expect(await isListedIn('south')).toBe(true);
});
