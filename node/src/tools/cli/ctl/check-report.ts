// Turns the measurements of `check` into its report. Scripts match these lines, so they are
// etcdctl's.
import type { LoadResult } from './load.ts';

export interface Report {
  readonly lines: readonly string[];
  readonly passed: boolean;
}

interface Objective {
  readonly met: string;
  readonly missed: string;
  holds(result: LoadResult, offeredPerSecond: number): boolean;
  figure(result: LoadResult): string;
}

const atMostSeconds = (measure: 'slowestSeconds' | 'deviationSeconds', limit: number) => ({
  holds: (result: LoadResult) => result[measure] <= limit,
  figure: (result: LoadResult) => `${result[measure].toFixed(6)}s`,
});

const OBJECTIVES: readonly Objective[] = [
  {
    met: 'PASS: Throughput is',
    missed: 'FAIL: Throughput too low:',
    holds: ({ putsPerSecond }, offered) => putsPerSecond > 0.9 * offered,
    figure: ({ putsPerSecond }) => `${Math.ceil(putsPerSecond)} writes/s`,
  },
  {
    met: 'PASS: Slowest request took',
    missed: 'Slowest request took too long:',
    ...atMostSeconds('slowestSeconds', 0.5),
  },
  { met: 'PASS: Stddev is', missed: 'Stddev too high:', ...atMostSeconds('deviationSeconds', 0.1) },
];

function errorLines({ errors }: LoadResult): string[] {
  const lines = [...errors].map(([text, count]) => `FAIL: ERROR(${text}) -> ${count}`);
  return lines.length === 0 ? [] : ['FAIL: too many errors', ...lines];
}

export function speedReport(result: LoadResult, offeredPerSecond: number): Report {
  const holds = (objective: Objective): boolean => objective.holds(result, offeredPerSecond);
  const passed = result.errors.size === 0 && OBJECTIVES.every(holds);
  const figures = OBJECTIVES.map(
    (one) => `${holds(one) ? one.met : one.missed} ${one.figure(result)}`,
  );
  return { passed, lines: [...errorLines(result), ...figures, passed ? 'PASS' : 'FAIL'] };
}

export function memoryReport(result: LoadResult, grownBytes: number): Report {
  const passed = result.errors.size === 0;
  const figure = `PASS: Approximate system memory used : ${(grownBytes / 2 ** 20).toFixed(2)} MB.`;
  return { passed, lines: passed ? [figure] : errorLines(result) };
}
