// Reports a search like a simulation run, so that it can detect mutants.
import { present } from '../../../node/src/foundation/base/index.ts';
import { failedReport } from '../cli/runner.ts';
import type { RunReport } from '../report.ts';
import type { Scenario } from '../scenario.ts';
import { CASES } from './cases.ts';
import { explore } from './search.ts';

export function runSearch(scenario: Scenario, name: string): RunReport {
  const { violation } = explore(present(CASES[name], `there is a search named ${name}`));
  const report = failedReport(scenario, 'search', violation ?? '');
  return violation === undefined ? { ...report, violations: [] } : report;
}
