// Lists the worst shapes by each measure, as Markdown.
import { median } from '../lib/statistics.ts';
import { asMarkdown, number } from '../lib/table.ts';
import { titleOf, type Shape } from './shape.ts';
import { MEASURES, growthOf, missesOf, ratioOf, type Costs } from './verdict.ts';

export interface Finding extends Costs {
  readonly shape: Shape;
}

const LISTED = 10;
const HEADINGS: Record<keyof typeof MEASURES, string> = {
  growth: 'CPU at ten times the size',
  cpu: 'CPU compared with etcd',
  wait: 'The longest wait of another client',
};
const HEAD = ['seed', 'shape', 'growth', 'CPU ms', 'CPU ratio', 'wait ms', 'by the clock'];

const both = (of: (server: 'ours' | 'etcd') => number): string =>
  `${number(of('ours'))} (${number(of('etcd'))})`;

export const cellsOf = (finding: Finding): string[] => [
  String(finding.shape.seed),
  titleOf(finding.shape),
  both((server) => growthOf(finding, server)),
  both((server) => finding.large[server].cpuMs),
  ratioOf(finding).toFixed(2),
  both((server) => finding.large[server].waitMs),
  both((server) => finding.large[server].wallMs),
];

export function reportOf(findings: readonly Finding[]): string {
  const missing = findings.filter((finding) => missesOf(finding).length > 0);
  const sections = Object.entries(MEASURES).map(([name, measure]) => {
    const sorted = findings.toSorted((a, b) => measure(b) - measure(a));
    const misses = sorted.filter((finding) => measure(finding) > 1).length;
    const table = asMarkdown([HEAD, ...sorted.slice(0, LISTED).map(cellsOf)], 2);
    const heading = HEADINGS[name as keyof typeof MEASURES];
    return `## ${heading}\n\nShapes that miss the target: ${misses}.\n\n${table}`;
  });
  const summary =
    `Of ${findings.length} shapes, ${missing.length} miss a target. The median CPU ratio is ` +
    `${median(findings.map(ratioOf)).toFixed(2)}. The figures in parentheses are etcd's.`;
  return [summary, ...sections].join('\n\n');
}
