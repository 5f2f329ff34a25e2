// The three measures of a shape, and their targets.
import { PAUSE_MS, type Waits } from './bystander.ts';

export interface Cost extends Waits {
  readonly cpuMs: number;
}

export interface Pair {
  readonly ours: Cost;
  readonly etcd: Cost;
}

export interface Costs {
  readonly small: Pair;
  readonly large: Pair;
}

/** A connection, a few timers or a minor collection take this much, so less is not compared. */
const NOISE_MS = 5;
const MAX_GROWTH = 13;
const MAX_WAIT_MS = 100;
const CLIFF = 3;
/** Compiling its code alone can make a shorter job three times as slow. */
const CLIFF_MS = 100;

export const growthOf = ({ small, large }: Costs, server: keyof Pair = 'ours'): number =>
  large[server].cpuMs / Math.max(small[server].cpuMs, NOISE_MS);

export const ratioOf = ({ large }: Costs): number =>
  large.ours.cpuMs / Math.max(large.etcd.cpuMs, NOISE_MS);

/** Each measure as a multiple of its target, so that a value above 1 is a miss. */
export const MEASURES = {
  growth: (costs: Costs) => growthOf(costs) / MAX_GROWTH,
  cpu: ratioOf,
  wait: ({ large }: Costs) =>
    large.ours.waitMs / Math.min(MAX_WAIT_MS, large.etcd.waitMs + PAUSE_MS),
};

export const missesOf = (costs: Costs): string[] =>
  Object.entries(MEASURES).flatMap(([name, measure]) => (measure(costs) > 1 ? name : []));

/** Other load only adds to a cost, so the lowest of several runs is the most accurate. */
export function lowest(a: Pair, b: Pair): Pair {
  const of = (server: keyof Pair): Cost => ({
    cpuMs: Math.min(a[server].cpuMs, b[server].cpuMs),
    waitMs: Math.min(a[server].waitMs, b[server].waitMs),
    wallMs: Math.min(a[server].wallMs, b[server].wallMs),
  });
  return { ours: of('ours'), etcd: of('etcd') };
}

/** Whether a miss is too large to be noise. */
export const isCliff = (costs: Costs): boolean =>
  costs.large.ours.cpuMs > CLIFF_MS &&
  Object.values(MEASURES).some((measure) => measure(costs) > CLIFF);

/** Whether V8 was probably still compiling the shape's code in the earlier runs. */
export const hasImproved = ({ ours: before }: Pair, { ours: after }: Pair): boolean =>
  after.cpuMs < 0.9 * before.cpuMs || after.waitMs < before.waitMs - PAUSE_MS;
