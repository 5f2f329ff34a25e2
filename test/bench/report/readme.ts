/** Generates the figures in README.md. */
import type { Results } from '../lib/results.ts';
import { asMarkdown } from '../lib/table.ts';
import { findingOf } from './finding.ts';
import { findingCells, HEAD, warningsOf } from './page.ts';

const BEGIN = '<!-- Start of the figures that `npm run bench` generates. Do not edit. -->';
const END = '<!-- End of the generated figures. -->';

const FIGURES = [
  ['settled-apiserver-500-nodes-3m', 'cpuMillicores'],
  ['settled-apiserver-500-nodes-3m', 'residentBytes'],
  ['settled-apiserver-500-nodes-3m', 'p50Ms'],
  ['settled-apiserver-500-nodes-3m', 'p99Ms'],
  ['apiserver-500-nodes-3m', 'cpuMillicores'],
  ['apiserver-failover-3m', 'gapMs'],
  ['apiserver-start-range-1m', 'peakBytes'],
  ['put-256b-3m-mtls-100c', 'perSecond'],
  ['range-linearizable-3m-mtls-100c', 'perSecond'],
  ['idle-1m-plain', 'residentBytes'],
] as const;

/** @throws Error if the markers are missing */
export function withFigures(readme: string, results: Results): string {
  const from = readme.indexOf(BEGIN);
  const to = readme.indexOf(END);
  if (from < 0 || to < from) throw new Error(`README.md must contain ${BEGIN} and ${END}`);
  const { commit, machine, versions, rows } = results;
  const findings = FIGURES.map(([name, figure]) => findingOf(rows, name, figure));
  const measured = findings.filter(({ comparison }) => comparison !== undefined);
  const apiServer =
    versions.kubernetes === undefined ? '' : `, kube-apiserver ${versions.kubernetes}`;
  const block = [
    BEGIN,
    ...warningsOf(results),
    asMarkdown([HEAD, ...measured.map(findingCells)], 2),
    `Binnacle ${versions.binnacle} (commit ${commit})${apiServer} and etcd ${versions.etcd}, on ${machine}.`,
  ];
  return `${readme.slice(0, from)}${block.join('\n\n')}\n\n${readme.slice(to)}`;
}
