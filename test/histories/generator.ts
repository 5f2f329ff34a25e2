// Draws a history from a seed.
import * as fc from 'fast-check';
import { SITES, type History, type Setup } from './history.ts';
import { STEPS } from './steps/index.ts';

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

const NAMES = Object.keys(STEPS);

/** Shrinks only by leaving out steps, because each attempt takes a minute. */
export const stepsAmong = (names: readonly string[] = NAMES, minLength = 0) =>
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

/** Most faults are where data goes back, or changes its site. */
const weighted = NAMES.map((name) => ({
  arbitrary: fc.constant(name),
  weight: STEPS[name]?.isRisky ? 4 : 1,
}));

/** Each history uses a few kinds of steps, so that they meet often, and those that they need. */
const histories = fc.record({
  setup: setups,
  steps: fc.uniqueArray(fc.oneof(...weighted), { minLength: 8, maxLength: 8 }).chain((names) => {
    const needed = names.flatMap((name) => STEPS[name]?.needs ?? []);
    return stepsAmong([...names, ...names, ...new Set(needed)], 400);
  }),
});

export async function historyOf(seed: number): Promise<History> {
  const [history] = await fc.sample(fc.noBias(histories), { seed, numRuns: 1 });
  return history!;
}
