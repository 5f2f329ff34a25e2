// Tries one seed after another until a check fails with the mutant and passes without it.
import { ChildPool } from '../cli/child-pool.ts';
import { hasFailed, RunnerCheck, type Runner, type Task } from '../cli/runner.ts';
import type { Violation } from '../checks/observer.ts';
import type { Scenario } from '../scenario.ts';
import type { Mutant } from './mutant.ts';
import { firstFailedTest, isTestFile } from './test-file.ts';

export interface MutantTask extends Task {
  /**
   * The mutant's name, or undefined for unmodified sources. The same for all tasks of a process.
   */
  readonly mutant: string | undefined;
}

/** Identifies a reproducible run. */
export interface Place {
  readonly seed: number;
  /**
   * A profile name, or a scenario file relative to test/simulation. For a file, seed 1 uses its
   * stored seed and later seeds count up from it.
   */
  readonly profile: string;
}

export interface Finding extends Place {
  /** The number of runs up to and including this one. */
  readonly runs: number;
  readonly check: string;
}

export interface Outcome {
  readonly mutant: Mutant;
  /** Undefined if the mutant was not detected. */
  readonly finding: Finding | undefined;
  readonly violation: Violation | undefined;
  readonly runs: number;
  readonly realMs: number;
}

export interface SearchParts {
  readonly program: URL;
  readonly hangLimitMs: number;
  scenarioOf(place: Place): Scenario;
  /** Whether the run also fails without the mutant, which makes it inconclusive. */
  failsAnyway(place: Place): Promise<boolean>;
  nowMs(): number;
}

export async function search(
  mutant: Mutant,
  places: Iterable<Place>,
  parts: SearchParts,
): Promise<Outcome> {
  const { program, hangLimitMs } = parts;
  const startMs = parts.nowMs();
  const runner = new ChildPool({ jobs: 1, program, hangLimitMs });
  let runs = 0;
  try {
    for (const place of places) {
      runs++;
      const violation = isTestFile(place.profile)
        ? await firstFailedTest(mutant.name, place.profile)
        : await firstViolation(runner, mutant.name, parts.scenarioOf(place));
      // A run that exceeds the time limit may only show that the machine is slow.
      if (violation?.check === RunnerCheck.Hang) continue;
      if (violation === undefined || (await parts.failsAnyway(place))) continue;
      const finding = { ...place, runs, check: violation.check };
      return { mutant, finding, violation, runs, realMs: parts.nowMs() - startMs };
    }
  } finally {
    runner.close();
  }
  const realMs = parts.nowMs() - startMs;
  return { mutant, finding: undefined, violation: undefined, runs, realMs };
}

export async function firstViolation(
  runner: Runner,
  mutant: string | undefined,
  scenario: Scenario,
): Promise<Violation | undefined> {
  const task: MutantTask = { mutant, scenario, keep: 'none' };
  const { report } = await runner.run(task);
  return hasFailed(report) ? report.violations[0] : undefined;
}
