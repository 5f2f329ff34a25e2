// The interface for running scenarios, implemented by child-pool.ts and by test fakes.
import type { RunReport } from '../report.ts';
import type { Scenario } from '../scenario.ts';

/** Which events a report includes: none, the main ones, or also messages and disk operations. */
export type Keep = 'none' | 'some' | 'all';

export interface Task {
  readonly scenario: Scenario;
  readonly keep: Keep;
  /** Run in a new process, so that no state from earlier runs can affect it. */
  readonly isFresh?: boolean;
  /** The number of warm-up runs of the same scenario in the same process. */
  readonly rehearsals?: number;
}

export interface Run {
  readonly report: RunReport;
  /** Wall-clock duration. */
  readonly realMs: number;
}

export interface Runner {
  /** The maximum number of concurrent runs. */
  readonly jobs: number;
  /** Never rejects. A run that crashes or hangs gives a report with a violation. */
  run(task: Task): Promise<Run>;
  /** Stops all runs. Pending ones never settle. */
  close(): void;
}

/** Checks performed by the runner itself. */
export const RunnerCheck = {
  /** The run threw, or its process died. */
  Crash: 'crash',
  /** The run exceeded the time limit. */
  Hang: 'hang',
  /** The same scenario produced different traces. */
  Determinism: 'determinism',
} as const;

/** A report for a run that could not produce one. */
export function failedReport(scenario: Scenario, check: string, text: string): RunReport {
  return {
    scenario,
    traceHash: '',
    events: 0,
    simulatedMs: 0,
    requests: 0,
    responded: 0,
    faults: {},
    elections: 0,
    messages: 0,
    diskOperations: 0,
    violations: [{ check, atMs: 0, text }],
    trace: [],
  };
}

export const hasFailed = (report: RunReport): boolean => report.violations.length > 0;
