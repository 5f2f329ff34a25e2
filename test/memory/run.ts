/**
 * `npm run test:memory` looks for a load that gets a member killed for lack of memory. It requires
 * permission to create a memory cgroup. See docs/design/testing.md#the-memory-generator.
 *
 *   --sample         three of the default seeds
 *   --seed N         start at this seed, and run only it unless --seeds is given
 *   --seeds COUNT    the number of seeds
 *   --limit-mib MIB  every member's memory limit, instead of the seed's
 *   --scenario NAME  clients, background, full or sequence, instead of the seed's
 */
import { parseArgs } from 'node:util';
import { limitMemory } from '../bench/pressure/cgroups.ts';
import { Report } from '../support/report.ts';
import { MIB } from './data.ts';
import { SCENARIOS, planOf, titleOf } from './plan.ts';
import { runSeed } from './seed.ts';

/**
 * Clients with large and with tiny values and on three members, tasks on one member and on three,
 * a full member at each limit, and a sequence.
 */
const DEFAULT_SEEDS = [1, 86, 6, 2, 57, 5, 8, 29];
const SAMPLE = [6, 57, 5];

const text = { type: 'string' } as const;
const { values } = parseArgs({
  options: {
    seed: text,
    seeds: text,
    'limit-mib': text,
    scenario: text,
    sample: { type: 'boolean' },
  },
});
const [first, length] = [Number(values.seed ?? 1), Number(values.seeds ?? 1)];
if (![first, length].every((number) => Number.isInteger(number) && number > 0))
  throw new Error('--seed and --seeds must be positive integers');
const limitBytes =
  values['limit-mib'] === undefined ? undefined : Number(values['limit-mib']) * MIB;
if (limitBytes !== undefined && !(Number.isInteger(limitBytes) && limitBytes >= 512 * MIB))
  throw new Error('--limit-mib must be at least 512');
const scenario = SCENARIOS.find((name) => name === values.scenario);
if (scenario !== values.scenario)
  throw new Error(`--scenario must be one of ${SCENARIOS.join(', ')}`);
const isDefault = values.seed === undefined && values.seeds === undefined;
const defaults = values.sample ? SAMPLE : DEFAULT_SEEDS;
const seeds = isDefault ? defaults : Array.from({ length }, (_, at) => first + at);

try {
  limitMemory(512 * MIB)[Symbol.dispose]();
} catch (error) {
  console.log(`skipped: cannot create a memory cgroup: ${(error as Error).message}`);
  process.exit(0);
}

const report = new Report();
for (const seed of seeds) {
  const plan = planOf(seed, scenario, limitBytes);
  await runSeed(plan).then(
    (summary) => report.pass(`${titleOf(plan)}: ${summary}`),
    (error: unknown) => report.fail(titleOf(plan), error),
  );
}
// The stalled clients of a failed seed still have timers.
process.exit(report.finish());
