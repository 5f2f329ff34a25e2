// A failing scenario saved as a file, for `npm run sim -- --scenario FILE` and
// regressions/regressions.slow.test.ts.
import { z } from 'zod';
import type { Violation } from '../checks/observer.ts';
import type { RunReport } from '../report.ts';
import { scenarioSchema, type Scenario } from '../scenario.ts';

export const regressionSchema = z.strictObject({
  /** Describes the original bug. Used as the test name. */
  title: z.string().min(1),
  /** The first violation of the original run. */
  found: z.strictObject({ check: z.string(), atMs: z.number(), text: z.string() }),
  scenario: scenarioSchema,
});

export type Regression = z.infer<typeof regressionSchema>;

/** @param report the report of a failed run */
export function regressionOf(report: RunReport): Regression {
  const { scenario } = report;
  const found = report.violations[0]!; // the caller's report failed
  const kinds = [...new Set(scenario.faults.map(({ kind }) => kind))].sort();
  const faults = kinds.length === 0 ? 'no fault' : kinds.join(', ');
  const { check, atMs } = found;
  const members = `${scenario.members} ${scenario.members === 1 ? 'member' : 'members'}`;
  return {
    title: `${check} with ${faults} (${members}, seed ${scenario.seed})`,
    // Later lines are a stack trace with machine-specific paths.
    found: { check, atMs, text: firstLine(found.text) },
    scenario,
  };
}

/** Checks whose name does not identify the cause. */
const BROAD_CHECKS = new Set(['crash', 'unhandledRejection', 'unexpectedError', 'unexpectedExit']);

/**
 * Groups failures with the same likely cause: by check, and for generic checks also by their text
 * without numbers.
 */
export function failureKey({ check, text }: Violation): string {
  return BROAD_CHECKS.has(check) ? `${check}: ${firstLine(text).replace(/\d+/g, '0')}` : check;
}

const firstLine = (text: string): string => text.split('\n', 1)[0] ?? '';

export function regressionFileName({ found, scenario }: Regression): string {
  const words = found.check.match(/[A-Z]?[a-z0-9]+|[A-Z]+/g) ?? ['unknown'];
  return `${words.join('-').toLowerCase()}-${scenario.seed}.json`;
}

/**
 * Parses a regression file or a bare scenario.
 * @throws Error naming the invalid field
 */
export function parseScenario(text: string): Scenario {
  const content: unknown = JSON.parse(text);
  const isRegression = typeof content === 'object' && content !== null && 'scenario' in content;
  const parsed = isRegression
    ? regressionSchema.safeParse(content)
    : scenarioSchema.safeParse(content);
  if (!parsed.success) throw new Error(z.prettifyError(parsed.error));
  return 'scenario' in parsed.data ? parsed.data.scenario : parsed.data;
}
