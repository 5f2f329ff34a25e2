// Formats the findings of `binnacle doctor` as text.
import { styleText } from 'node:util';
import { printable } from '../base/index.ts';
import { archiveSummary } from '../client/archive-summary.ts';
import { toleratedFailures } from '../kubernetes/index.ts';
import type { Observation } from './observation.ts';
import { responds } from './rejections.ts';
import type { Finding } from './finding.ts';

export const NO_PROBLEMS = 'No problems found.';

const MARKS = {
  critical: ['CRITICAL', 'red'],
  warning: ['WARNING ', 'yellow'],
  note: ['note    ', 'cyan'],
} as const;

export function report(
  { endpoints, members, archive, nodes = [] }: Observation,
  findings: readonly Finding[],
  facts: readonly Finding[] = [],
): string {
  const responding = endpoints.filter(responds).length;
  const voters = members.filter((one) => !one.isLearner).length;
  const votes = members.length === 0 ? '' : `; ${voters} voting`;
  const tolerated = toleratedFailures(nodes);
  const lines = [
    `${responding} of ${endpoints.length} members responded${votes}.`,
    ...(tolerated === undefined ? [] : [`Placement: ${tolerated}.`]),
    ...(archive === undefined ? [] : [`Archive: ${printable(archiveSummary(archive))}`]),
    ...facts.map(({ what }) => printable(what)),
    ...findings.flatMap(findingLines),
  ];
  if (findings.length === 0) lines.push(styleText('green', NO_PROBLEMS));
  return `${lines.join('\n')}\n`;
}

/** `styleText` adds color only on a terminal, and honors NO_COLOR. */
export function findingLines({ severity, what, advice }: Finding): string[] {
  const [mark, colour] = MARKS[severity];
  return ['', `${styleText(colour, mark)}  ${printable(what)}`, `          → ${printable(advice)}`];
}
