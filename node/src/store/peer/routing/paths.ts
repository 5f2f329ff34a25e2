// Finds the cheapest path to each member from the members' reports. Links have a direction.
import type { MemberId } from '../../../foundation/base/index.ts';
import type { Reception } from './packets.ts';

/** Each path includes both ends. A member that no path leads to is absent. */
export function cheapestPaths(
  source: MemberId,
  receptions: ReadonlyMap<MemberId, readonly Reception[]>,
): Map<MemberId, { readonly cost: number; readonly route: readonly MemberId[] }> {
  const best = new Map([[source, { cost: 0, route: [source] }]]);
  // A cluster has few members, so relaxing every link repeatedly is fast enough.
  for (let improved = true; improved;) {
    improved = false;
    for (const [to, links] of receptions) {
      for (const link of links) {
        const before = best.get(link.from);
        if (before === undefined || link.cost === 0) continue;
        const cost = before.cost + link.cost;
        if (cost >= (best.get(to)?.cost ?? Infinity)) continue;
        best.set(to, { cost, route: [...before.route, to] });
        improved = true;
      }
    }
  }
  return best;
}
