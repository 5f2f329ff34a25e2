/**
 * `npm run bench:search` looks for workloads that cost more than they should. It prints each shape
 * to stderr, and the worst to stdout. See docs/design/performance.md#the-search-for-cost.
 *
 *   --seed N       start at this seed, and run only it unless --seeds is given
 *   --seeds COUNT  the number of seeds (default 306, which covers each kind of data twice)
 *   --scale N      multiply both sizes. With 4, the largest data has 100,000 keys
 *   --only REGEXP  run only the shapes whose `SEED TITLE` matches
 *   --list         print the shapes without running them
 */
import { parseArgs } from 'node:util';
import { oracle, serverBinary } from '../../support/paths.ts';
import { Bench } from './bench.ts';
import { Bystander } from './bystander.ts';
import { SIZES } from './data.ts';
import { EFFECTS } from './job.ts';
import { cellsOf, reportOf, type Finding } from './report.ts';
import { shapeOf, titleOf, type Shape } from './shape.ts';
import { Subject, numbers } from './subject.ts';
import { hasImproved, isCliff, lowest, missesOf, type Pair } from './verdict.ts';

/** How often a shape that misses a target may run again at the larger size. */
const REPEATS = 4;

const text = { type: 'string' } as const;
const { values } = parseArgs({
  options: { seed: text, seeds: text, scale: text, only: text, list: { type: 'boolean' } },
});
const first = Number(values.seed ?? 1);
const length = Number(values.seeds ?? (values.seed === undefined ? 306 : 1));
const scale = Number(values.scale ?? 1);
if (![first, length, scale].every((value) => Number.isInteger(value) && value > 0))
  throw new Error('--seed, --seeds and --scale must be positive integers');
const lineOf = (shape: Shape): string => `${shape.seed} ${titleOf(shape)}`;
const shapes = numbers(length)
  .map((at) => shapeOf(first + at))
  .filter((shape) => new RegExp(values.only ?? '').test(lineOf(shape)));
if (shapes.length === 0) throw new Error('no shape matches --only. See --list');

// Exiting kills the members, which a signal alone would leave running.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));

if (values.list) console.log(shapes.map(lineOf).join('\n'));
else {
  const findings = await search();
  console.log(reportOf(findings));
  const cliffs = findings.filter(isCliff);
  for (const { shape } of cliffs) console.error(`far from a target: ${lineOf(shape)}`);
  if (findings.length < shapes.length || cliffs.length > 0) process.exitCode = 1;
}

async function search(): Promise<Finding[]> {
  await using ours = await Subject.start(serverBinary);
  await using etcd = await Subject.start(oracle('etcd'));
  await using bystander = new Bystander();
  const bench = new Bench({ ours, etcd }, bystander);
  const findings: Finding[] = [];
  for (const group of Map.groupBy(shapes, ({ dataNumber }) => dataNumber).values())
    findings.push(...(await measureGroup(bench, group)));
  return findings;
}

/** Runs shapes with the same data in the order that needs it written least often. */
async function measureGroup(bench: Bench, group: readonly Shape[]): Promise<Finding[]> {
  const rank = ({ job }: Shape): number => EFFECTS.indexOf(job.effect);
  const smalls = new Map<Shape, Pair>();
  const findings: Finding[] = [];
  const fail = (shape: Shape, error: unknown): void =>
    console.error(`${lineOf(shape)} failed:`, error);
  for (const shape of group.toSorted((a, b) => rank(a) - rank(b))) {
    try {
      smalls.set(shape, await bench.measure(shape, scale * SIZES[0]));
    } catch (error) {
      fail(shape, error);
    }
  }
  for (const [shape, small] of smalls) {
    try {
      const finding = { shape, small, large: await bench.measure(shape, scale * SIZES[1]) };
      for (let left = REPEATS; left > 0 && missesOf(finding).length > 0; left--) {
        const before = finding.large;
        finding.large = lowest(before, await bench.measure(shape, scale * SIZES[1]));
        if (!hasImproved(before, finding.large)) break;
      }
      console.error([...cellsOf(finding), missesOf(finding).join(', ')].join(' | '));
      findings.push(finding);
    } catch (error) {
      fail(shape, error);
    }
  }
  return findings;
}
