/**
 * `npm run test:histories` carries out random histories of an operator on local clusters. See
 * docs/design/operator-histories.md.
 *
 *   FILE...        play these histories instead of seeds
 *   --seed N       start at this seed, and run only it unless --seeds is given
 *   --seeds COUNT  the number of seeds
 *   --steps COUNT  the length of each seed's history
 *   --shrink       leave out every step that a failure does not need
 *   --verbose      print the commands as they run
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import * as fc from 'fast-check';
import { Report } from '../support/report.ts';
import { historyOf, stepsAmong } from './generator.ts';
import type { History } from './history.ts';
import { play, type Outcome } from './play.ts';

const DEFAULT_SEEDS = [1, 2];

const [text, flag] = [{ type: 'string' }, { type: 'boolean' }] as const;
const { values, positionals: files } = parseArgs({
  allowPositionals: true,
  options: { seed: text, seeds: text, steps: text, shrink: flag, verbose: flag },
});
const numbers = [values.seed ?? 1, values.seeds ?? 1, values.steps ?? 6].map(Number);
if (!numbers.every((number) => Number.isInteger(number) && number > 0))
  throw new Error('--seed, --seeds and --steps must be positive integers');
const [first, length, maxSteps] = numbers as [number, number, number];
const isDefault = values.seed === undefined && values.seeds === undefined;
const seeds = isDefault ? DEFAULT_SEEDS : Array.from({ length }, (_, at) => first + at);
const echo = values.verbose ? console.log : () => {};

/** Keeps the smallest history that violates the same invariant. */
async function shrink(failed: Outcome): Promise<Outcome> {
  const { setup, steps } = failed.played;
  const { invariant } = failed.violations[0]!;
  let smallest = failed;
  const holds = fc.property(stepsAmong(), async (fewer) => {
    if (fewer.length === steps.length) return false;
    const outcome = await play({ setup, steps: fewer }, { maxSteps: Infinity, echo });
    const isSame = outcome.violations.some((one) => one.invariant === invariant);
    if (isSame) smallest = outcome;
    return !isSame;
  });
  await fc.assert(holds, { examples: [[[...steps]]], numRuns: 1 }).catch(() => {});
  return smallest;
}

function explain({ played, violations, transcript, directory }: Outcome): string {
  const file = join(directory, 'history.json');
  writeFileSync(file, JSON.stringify(played, undefined, 2));
  return [
    ...violations.map(({ invariant, message }) => `Violated (${invariant}): ${message}`),
    '\nThe commands, in an empty directory:\n',
    ...transcript,
    `\nThe sites' logs are in ${directory}. To repeat it: npm run test:histories -- ${file}`,
  ].join('\n');
}

const report = new Report();

async function test(title: string, history: History, limit: number): Promise<void> {
  const startMs = Date.now();
  const outcome = await play(history, { maxSteps: limit, echo });
  const steps = outcome.played.steps.map(({ step, site }) => `${site}: ${step}`).join('; ');
  const name = `${title} (${Math.round((Date.now() - startMs) / 1000)} s): ${steps}`;
  if (outcome.violations.length === 0) return report.pass(name);
  report.fail(name, explain(values.shrink ? await shrink(outcome) : outcome));
}

const crashed = (title: string) => (error: unknown) => report.fail(title, error);
for (const file of files) {
  const history = JSON.parse(readFileSync(file, 'utf8')) as History;
  await test(file, history, Infinity).catch(crashed(file));
}
for (const seed of files.length > 0 ? [] : seeds)
  await test(`seed ${seed}`, await historyOf(seed), maxSteps).catch(crashed(`seed ${seed}`));
process.exit(report.finish());
