// Draws a history from a seed.
import * as fc from 'fast-check';
import type { Driver } from './driver.ts';
import { SITES, type History, type Setup } from './history.ts';

/** True in `percent` of the cases. */
const chance = (percent: number) => fc.noBias(fc.nat(99)).map((n) => n < percent);

const setups: fc.Arbitrary<Setup> = fc.record({
  members: chance(25).map((isLarge) => (isLarge ? 3 : 1)),
  tls: fc.constantFrom('plain', 'mutual'),
  sites: fc.constantFrom('own destinations', 'one destination', 'equal names'),
  archives: chance(80),
  declaresClient: chance(60),
  encrypts: chance(40),
  compresses: chance(30),
  startsWithLastRelease: chance(10),
});

/** The last release has faults that would end a history before its upgrade. */
const BEFORE_UPGRADE = ['back up', 'compact', 'declare a client', 'scale', 'set up a standby'];

/** Shrinks only by leaving out steps, because each attempt takes a minute. */
export const stepsAmong = (names: readonly string[], minLength = 0) =>
  fc.array(
    fc.noShrink(
      fc.record({
        step: fc.constantFrom(...names),
        site: fc.constantFrom(...SITES),
        choice: fc.nat(11),
      }),
    ),
    { minLength, maxLength: 400 },
  );

/** Each history uses a few kinds of steps, so that they meet often, and those that they need. */
function stepsOf({ steps }: Pick<Driver, 'steps'>) {
  const weighted = Object.entries(steps).map(([name, { isRisky }]) => ({
    arbitrary: fc.constant(name),
    weight: isRisky ? 4 : 1,
  }));
  return fc.uniqueArray(fc.oneof(...weighted), { minLength: 8, maxLength: 8 }).chain((names) => {
    const needed = names.flatMap((name) => steps[name]?.needs ?? []);
    return stepsAmong([...names, ...names, ...new Set(needed)], 400);
  });
}

export async function historyOf(
  driver: Omit<Driver, 'createSites'>,
  seed: number,
): Promise<History> {
  const parts = fc.tuple(setups, stepsAmong(BEFORE_UPGRADE, 4), stepsOf(driver));
  const [drawn] = await fc.sample(fc.noBias(parts), { seed, numRuns: 1 });
  const [setup, early, steps] = drawn!;
  const upgrade = { step: 'upgrade', site: 'east', choice: 0 } as const;
  const first = setup.startsWithLastRelease ? [...early.slice(0, 4), upgrade] : [];
  return { setup: driver.adapt(setup), steps: [...first, ...steps] };
}
