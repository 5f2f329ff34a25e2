// The same scenario must have the same trace every time and everywhere.
import type { RunReport } from '../report.ts';
import type { TraceEvent } from '../world/trace.ts';
import { RunnerCheck, type Runner, type Task } from './runner.ts';

/** In a campaign, one seed in this many is run twice. */
export const CHECKED_ONE_IN = 20;

/**
 * Reruns a scenario in a fresh process. Returns the report with a violation for the first differing
 * event, or unchanged if the traces match.
 */
export async function compareWithSecondRun(report: RunReport, runner: Runner): Promise<RunReport> {
  const { scenario } = report;
  if (report.traceHash === '') return report; // it never came to its end: nothing to compare
  const { report: second } = await runner.run({ scenario, keep: 'none', isFresh: true });
  if (second.traceHash === report.traceHash) return report;
  const first = `${report.traceHash} (${report.events} events)`;
  const again = `${second.traceHash} (${second.events} events)`;
  const text = `trace ${first} became ${again} in a second run: ${await explain(scenario, runner)}`;
  const violation = { check: RunnerCheck.Determinism, atMs: 0, text };
  return { ...report, violations: [...report.violations, violation] };
}

/**
 * Looks for two differing runs: two in fresh processes, then one in a process that has already run
 * the scenario.
 */
async function explain(scenario: RunReport['scenario'], runner: Runner): Promise<string> {
  const fresh: Task = { scenario, keep: 'all', isFresh: true };
  const first = await traceOf(fresh, runner);
  const apart = firstDifference(first, await traceOf(fresh, runner));
  if (apart !== undefined) return `two fresh processes differ ${apart}`;
  const again = firstDifference(first, await traceOf({ ...fresh, rehearsals: 1 }, runner));
  if (again !== undefined) return `a second run in the same process differs ${again}`;
  return 'three more runs, with their traces kept, did not differ';
}

async function traceOf(task: Task, runner: Runner): Promise<readonly TraceEvent[]> {
  return (await runner.run(task)).report.trace;
}

/** Describes the first difference; undefined if the traces are equal. */
export function firstDifference(
  left: readonly TraceEvent[],
  right: readonly TraceEvent[],
): string | undefined {
  for (let i = 0; i < Math.max(left.length, right.length); i++) {
    const a = eventText(left[i]);
    const b = eventText(right[i]);
    if (a !== b) return `first at event ${i}:\n    ${a}\n    ${b}`;
  }
  return undefined;
}

function eventText(event: TraceEvent | undefined): string {
  if (event === undefined) return '(no more events)';
  return `${event.atMs} ms, ${event.lane}, ${event.kind}: ${event.text}`;
}
