// Formats the findings of `binnacle doctor` as text.
import { styleText } from 'node:util';
import { printable } from '../../foundation/base/index.ts';
import { archiveSummary } from '../../foundation/client/archive-summary.ts';
import { toleratedFailures } from '../../operations/kubernetes/index.ts';
import { isDoingItsJob, type ClusterState } from './cluster-state.ts';
import type { Observation } from './observation.ts';
import { responds } from './rejections.ts';
import type { Finding } from './finding.ts';

const NO_PROBLEMS = 'No problems found.';

const MARKS = {
  critical: ['CRITICAL', 'red'],
  warning: ['WARNING ', 'yellow'],
  note: ['note    ', 'cyan'],
} as const;

export function report(
  { endpoints, members, archive, nodes = [] }: Observation,
  state: ClusterState,
  findings: readonly Finding[],
  facts: readonly Finding[] = [],
): string {
  const responding = endpoints.filter(responds).length;
  const voters = members.filter((one) => !one.isLearner).length;
  const votes = members.length === 0 ? '' : `; ${voters} voting`;
  const tolerated = toleratedFailures(nodes);
  const lines = [
    stateLine(state),
    `${responding} of ${endpoints.length} members responded${votes}.`,
    ...(tolerated === undefined ? [] : [`Placement: ${tolerated}.`]),
    ...(archive === undefined ? [] : [`Archive: ${printable(archiveSummary(archive))}`]),
    ...facts.map(({ what }) => printable(what)),
    ...findings.flatMap(findingLines),
  ];
  if (findings.length === 0 && state.isHealthy) lines.push(styleText('green', NO_PROBLEMS));
  return `${lines.join('\n')}\n`;
}

const colorOf = (state: ClusterState) =>
  state.isHealthy ? 'green' : isDoingItsJob(state) || state.code === 'degraded' ? 'yellow' : 'red';

/** For a report that goes on to list the findings. */
export const stateLine = (state: ClusterState): string =>
  styleText(colorOf(state), `${state.title}.`);

/** For a display that does not. */
export function stateLines(state: ClusterState, hasColor: boolean): string[] {
  const { title, cause, action, isHealthy } = state;
  const ending =
    cause !== '' ? `: ${printable(cause)}` : isHealthy ? '.' : ', but `doctor` has warnings.';
  const line = hasColor ? styleText(colorOf(state), title + ending) : title + ending;
  return action === '' ? [line] : [line, `→ ${printable(action)}`];
}

/** `styleText` adds color only on a terminal, and honors NO_COLOR. */
export function findingLines({ severity, what, advice }: Finding): string[] {
  const [mark, colour] = MARKS[severity];
  return ['', `${styleText(colour, mark)}  ${printable(what)}`, `          → ${printable(advice)}`];
}
