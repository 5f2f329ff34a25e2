// Draws a history from a seed.
import * as fc from 'fast-check';
import type { Driver } from './driver.ts';
import { SITES, type History, type Setup, type Step } from './history.ts';
import { PREPARATIONS, type Steps } from './steps/step.ts';

/** The last release has faults that would end a history before its upgrade. */
const BEFORE_UPGRADE = ['back up', 'compact', 'declare a client', 'scale', 'set up a standby'];

/** True in `percent` of the cases. */
const chance = (percent: number) => fc.noBias(fc.nat(99)).map((n) => n < percent);

const setups: fc.Arbitrary<Setup> = fc.record({
  members: chance(10).map((isLarge) => (isLarge ? 3 : 1)),
  tls: fc.constantFrom('plain', 'mutual'),
  sites: fc.constantFrom('own destinations', 'one destination', 'equal names'),
  archives: chance(40),
  declaresClient: chance(40),
  encrypts: chance(40),
  compresses: chance(30),
  startsWithLastRelease: chance(5),
});

/** Is not shrunk, because each attempt takes a minute. */
export const stepOf = (step: fc.Arbitrary<string>): fc.Arbitrary<Step> =>
  fc.noShrink(fc.record({ step, site: fc.constantFrom(...SITES), choice: fc.nat(11) }));

const stepsOf = (step: fc.Arbitrary<string>, length: number) =>
  fc.array(stepOf(step), { minLength: length, maxLength: length });

/** Prefers risky kinds, and those that need the same preparation as the featured one. */
function kindsBeside(featured: string, steps: Steps<never>): fc.Arbitrary<string> {
  const weighted = Object.entries(steps).map(([name, { isRisky, needs = [] }]) => {
    const isRelated = needs.some((need) => steps[featured]?.needs?.includes(need));
    return { arbitrary: fc.constant(name), weight: (isRisky ? 3 : 1) * (isRelated ? 2 : 1) };
  });
  return fc.oneof(...weighted);
}

/**
 * Draws `count` steps, and puts their preparations before them. Consecutive seeds feature one kind
 * of step after the other, so a few dozen cover all of them.
 */
export async function historyOf(
  { steps, adapt }: Pick<Driver<never>, 'steps' | 'adapt'>,
  seed: number,
  count: number,
): Promise<History> {
  const names = Object.keys(steps);
  const kind = names[seed % names.length]!;
  const parts = fc.record({
    drawn: setups,
    early: stepsOf(fc.constantFrom(...BEFORE_UPGRADE), 2),
    preparations: fc.tuple(...PREPARATIONS.map((name) => stepOf(fc.constant(name)))),
    featured: stepOf(fc.constant(kind)),
    position: fc.nat(count - 1),
    others: stepsOf(kindsBeside(kind, steps), count - 1),
  });
  const [sample] = await fc.sample(fc.noBias(parts), { seed, numRuns: 1 });
  const { drawn, early, preparations, featured, position, others } = sample!;

  const main = others.toSpliced(position, 0, featured);
  const needs = new Set<string>(main.flatMap(({ step }) => steps[step]?.needs ?? []));
  const later = [...preparations.filter(({ step }) => needs.has(step)), ...main];
  const required = later.map(({ step }) => steps[step]?.setup);
  const setup = adapt(Object.assign(drawn, ...required) as Setup);
  const upgrade = { step: 'upgrade', site: 'east', choice: 0 } as const;
  return { setup, steps: setup.startsWithLastRelease ? [...early, upgrade, ...later] : later };
}
