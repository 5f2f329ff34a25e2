import { expect, test } from 'vitest';
import { methodAt } from '../../../node/src/store/rpc/gateway/routes.ts';
import { AuthService, KVService, LeaseService } from '../../../node/src/foundation/wire/gen/rpc.ts';
import { routeOf } from '../../support/transports.ts';
import { SIZES } from './data.ts';
import { shapeOf, titleOf } from './shape.ts';
import { numbers } from './subject.ts';
import { hasImproved, isCliff, lowest, missesOf, type Cost, type Costs } from './verdict.ts';

const cost = (cpuMs: number, waitMs = 1): Cost => ({ cpuMs, waitMs, wallMs: waitMs });
const costs = (smallMs: number, ours: Cost, etcd: Cost): Costs => ({
  small: { ours: cost(smallMs), etcd: cost(smallMs) },
  large: { ours, etcd },
});

test.each([
  [costs(10, cost(100, 15), cost(200, 8)), [], false],
  [costs(10, cost(140), cost(200)), ['growth'], false],
  [costs(10, cost(1000), cost(2000)), ['growth'], true],
  [costs(10, cost(100), cost(90)), ['cpu'], false],
  [costs(0.1, cost(4), cost(1)), [], false],
  [costs(10, cost(100, 30), cost(200, 8)), ['wait'], false],
  [costs(10, cost(120, 400), cost(200, 900)), ['wait'], true],
])('costs %# miss the right targets', (found, misses, isFar) => {
  expect([missesOf(found), isCliff(found)]).toEqual([misses, isFar]);
});

test('a repeat counts for both servers, and is worth another while it helps', () => {
  const first = { ours: cost(100, 5), etcd: cost(50, 9) };
  const best = lowest(first, { ours: cost(60, 7), etcd: cost(55, 3) });
  expect(best).toEqual({ ours: cost(60, 5), etcd: cost(50, 3) });
  expect([hasImproved(first, best), hasImproved(best, best)]).toEqual([true, false]);
});

test('a seed always gives the same shape, whose data grows tenfold', () => {
  const shapes = numbers(306).map((at) => shapeOf(at + 1));
  expect(shapes.map(titleOf)).toEqual(shapes.map(({ seed }) => titleOf(shapeOf(seed))));
  expect(new Set(shapes.map(({ dataAt }) => dataAt(1).name)).size).toBe(9);
  for (const { dataAt } of shapes) {
    const [small, large] = SIZES.map(dataAt).map(({ keys, versions }) => keys * versions);
    expect(large).toBe(10 * small!);
  }
});

test('the JSON client finds the route of each method', () => {
  const { userGrantRole, roleRevokePermission, authStatus, authenticate, roleList } = AuthService;
  const methods = [userGrantRole, roleRevokePermission, authStatus, authenticate, roleList];
  for (const { path } of [...methods, ...Object.values(LeaseService), KVService.compact])
    expect(methodAt(routeOf(path))).toBe(path);
});
