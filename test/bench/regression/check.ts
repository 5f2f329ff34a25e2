/**
 * `--short` runs this version and a baseline at the same time, so that a disturbance affects both.
 * Unlike a recorded figure, this does not depend on the machine.
 */
import { serverBinary } from '../../support/paths.ts';
import { chosen, type Options } from '../lib/options.ts';
import { openTurn, stagesOf, type Stage, type Turn } from '../lib/stage.ts';
import { allWorkloads } from '../workloads/all.ts';
import { BASELINE, baselineBinary } from './baseline.ts';
import { describeRatios, verdictOf } from './verdict.ts';

interface Contender {
  readonly binary: string;
  /** A workload holds its load generator, so each contender has its own. */
  readonly stages: readonly Stage[];
}

/** @returns the workloads that cost more than in the baseline */
export async function checkRegressions(
  options: Options,
  log: (line: string) => void,
): Promise<string[]> {
  const commit = options.against ?? BASELINE;
  const baseline = await baselineBinary(commit);
  const ratios = new Map(chosen(allWorkloads(), options).map(({ name }) => [name, [] as number[]]));
  const isUndecided = ({ name }: { name: string }): boolean =>
    verdictOf(ratios.get(name) ?? []) === 'undecided';
  const contender = (binary: string): Contender => ({
    binary,
    // A workload's cost depends on those that ran before it, so whole stages are repeated.
    stages: stagesOf(chosen(allWorkloads(), options)).filter(({ workloads }) =>
      workloads.some(isUndecided),
    ),
  });
  for (let round = 1; ; round++) {
    const ours = contender(serverBinary);
    const theirs = contender(baseline);
    if (ours.stages.length === 0) break;
    for (const [index, { title }] of ours.stages.entries()) {
      log(`round ${round}: ${title}`);
      const order = round % 2 === 1 ? [ours, theirs] : [theirs, ours];
      for (const [name, costs] of await measureStage(order, index, options.scale)) {
        const [ourUs = NaN, theirUs = NaN] = order[0] === ours ? costs : costs.toReversed();
        log(`  ${name.padEnd(36)}${ourUs.toFixed(1)} µs, baseline ${theirUs.toFixed(1)} µs`);
        ratios.get(name)?.push(ourUs / theirUs);
      }
    }
  }
  console.log(`\ncompared with ${commit}:`);
  for (const [name, all] of ratios) console.log(`  ${name.padEnd(36)}${describeRatios(all)}`);
  const failed = [...ratios].filter(([, all]) => verdictOf(all) === 'failed');
  console.log(`\n${ratios.size - failed.length} passed, ${failed.length} failed`);
  return failed.map(([name, all]) => `${name}: ${describeRatios(all)}`);
}

/** @returns each workload's CPU per request, in the order of the contenders */
async function measureStage(
  contenders: readonly Contender[],
  index: number,
  scale: number,
): Promise<Map<string, number[]>> {
  const turns: [Turn, Stage][] = [];
  const costs = new Map<string, number[]>();
  try {
    for (const { binary, stages } of contenders) {
      const stage = stages[index]!;
      turns.push([await openTurn(stage, 'ours', { scale, breaksIn: false, binary }), stage]);
    }
    for (const [n, { name }] of turns[0]![1].workloads.entries()) {
      const measuring = turns.map(([turn, stage]) => turn.measure(stage.workloads[n]!));
      costs.set(
        name,
        (await Promise.all(measuring)).map(({ cpuUs = NaN }) => cpuUs),
      );
    }
    return costs;
  } finally {
    for (const [turn] of turns) await turn.close();
  }
}
