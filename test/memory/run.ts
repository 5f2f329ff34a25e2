/**
 * `npm run test:memory` looks for a load that gets a member killed for lack of memory. It requires
 * permission to create a memory cgroup. See docs/design/testing.md#the-memory-generator.
 *
 *   --seed N       start at this seed, and run only it unless --seeds is given
 *   --seeds COUNT  the number of seeds
 */
import { parseArgs } from 'node:util';
import { limitMemory } from '../bench/pressure/cgroups.ts';
import { Report } from '../support/report.ts';
import { MIB } from './data.ts';
import { planOf, runSeed } from './seed.ts';

/** Large and tiny values at 512 MiB, and long keys at 2 GiB. */
const DEFAULT_SEEDS = [1, 2, 4];

const { values } = parseArgs({ options: { seed: { type: 'string' }, seeds: { type: 'string' } } });
const [first, length] = [Number(values.seed ?? 1), Number(values.seeds ?? 1)];
if (![first, length].every((number) => Number.isInteger(number) && number > 0))
  throw new Error('--seed and --seeds must be positive integers');
const isDefault = values.seed === undefined && values.seeds === undefined;
const seeds = isDefault ? DEFAULT_SEEDS : Array.from({ length }, (_, at) => first + at);

try {
  limitMemory(512 * MIB)[Symbol.dispose]();
} catch (error) {
  console.log(`skipped: cannot create a memory cgroup: ${(error as Error).message}`);
  process.exit(0);
}

const report = new Report();
for (const seed of seeds) {
  const { shape, limitBytes } = planOf(seed);
  await report.test(`--seed ${seed}: ${shape}, ${limitBytes / MIB} MiB`, async () =>
    console.log(`       ${await runSeed(seed)}`),
  );
}
// The stalled clients of a failed seed still have timers.
process.exit(report.finish());
