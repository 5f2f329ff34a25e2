/**
 * `npm run test:histories` carries out random histories of an operator on local clusters. See
 * docs/design/operator-histories.md.
 *
 *   FILE...        play these histories instead of seeds
 *   --seed N       start at this seed, and run only it unless --seeds is given
 *   --seeds COUNT  the number of seeds
 *   --steps COUNT  the number of steps in each seed's history, without their preparations
 *   --without STEP leave out this step, to search past a known fault. May be repeated
 *   --shrink       leave out every step that a failure does not need
 *   --verbose      print the commands as they run
 */
import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import * as fc from 'fast-check';
import { Report } from '../support/report.ts';
import { historyOf, stepOf } from './generator.ts';
import type { History } from './history.ts';
import { LOCAL } from './local/driver.ts';
import { explain, play, summaryOf, type Outcome } from './play.ts';

/** Restores and their undo, and a standby that is promoted. */
const DEFAULT_SEEDS = [1, 8];

const [text, flag] = [{ type: 'string' }, { type: 'boolean' }] as const;
const { values, positionals: files } = parseArgs({
  allowPositionals: true,
  options: {
    seed: text,
    seeds: text,
    steps: text,
    shrink: flag,
    verbose: flag,
    without: { ...text, multiple: true },
  },
});
const numbers = [values.seed ?? 1, values.seeds ?? 1, values.steps ?? 3].map(Number);
if (!numbers.every((number) => Number.isInteger(number) && number > 0))
  throw new Error('--seed, --seeds and --steps must be positive integers');
const [first, length, count] = numbers as [number, number, number];
const isDefault = values.seed === undefined && values.seeds === undefined;
const seeds = isDefault ? DEFAULT_SEEDS : Array.from({ length }, (_, at) => first + at);
const drawn = Object.fromEntries(
  Object.entries(LOCAL.steps).filter(([name]) => !values.without?.includes(name)),
);
const echo = values.verbose ? console.log : () => {};

/** Keeps the smallest history that violates the same invariant. */
async function shrink(failed: Outcome): Promise<Outcome> {
  const { setup, steps } = failed.played;
  const { invariant } = failed.violations[0]!;
  let smallest = failed;
  const holds = fc.property(
    fc.array(stepOf(fc.constantFrom(...Object.keys(LOCAL.steps))), { maxLength: steps.length }),
    async (fewer) => {
      if (fewer.length === steps.length) return false;
      const outcome = await play(LOCAL, { setup, steps: fewer }, echo);
      const isSame = outcome.violations.some((one) => one.invariant === invariant);
      if (isSame) smallest = outcome;
      return !isSame;
    },
  );
  await fc.assert(holds, { examples: [[[...steps]]], numRuns: 1 }).catch(() => {});
  return smallest;
}

const report = new Report();

async function test(title: string, history: History): Promise<void> {
  const startMs = Date.now();
  const outcome = await play(LOCAL, history, echo);
  const name = `${title} (${Math.round((Date.now() - startMs) / 1000)} s): ${summaryOf(outcome)}`;
  if (outcome.violations.length === 0) return report.pass(name);
  report.fail(name, explain(values.shrink ? await shrink(outcome) : outcome));
}

for (const file of files) await test(file, JSON.parse(readFileSync(file, 'utf8')) as History);
for (const seed of files.length > 0 ? [] : seeds)
  await test(`seed ${seed}`, await historyOf({ ...LOCAL, steps: drawn }, seed, count));
process.exit(report.finish());
