/** Generates the figures in README.md. */
import type { Results } from '../lib/results.ts';
import { asMarkdown } from '../lib/table.ts';
import { asShown, findingOf, type Finding } from './finding.ts';
import { findingCells, HEAD, originsOf, warningsOf } from './page.ts';

const BEGIN = '<!-- Start of the figures that `npm run bench` generates. Do not edit. -->';
const END = '<!-- End of the generated figures. -->';

const FIGURES = [
  ['apiserver-idle-3m', 'cpuMillicores'],
  ['apiserver-idle-3m', 'residentBytes'],
  ['apiserver-100-nodes-3m', 'cpuMillicores'],
  ['apiserver-500-nodes-3m', 'cpuMillicores'],
  ['apiserver-500-nodes-3m', 'residentBytes'],
  ['apiserver-500-nodes-3m', 'p50Ms'],
  ['apiserver-500-nodes-3m', 'p99Ms'],
  ['apiserver-500-nodes-1m', 'cpuMillicores'],
  ['apiserver-500-nodes-1m', 'residentBytes'],
  ['apiserver-failover-3m', 'gapMs'],
  ['apiserver-start-range-1m', 'storeCpuUs'],
  ['apiserver-start-range-1m', 'peakBytes'],
  ['apiserver-start-stream-1m', 'storeCpuUs'],
  ['apiserver-start-stream-1m', 'peakBytes'],
  ['kubernetes-profile-3m-mtls', 'cpuUs'],
  ['kubernetes-profile-3m-mtls', 'peakBytes'],
  ['kubernetes-capacity-3m-mtls', 'nodes'],
  ['put-256b-3m-mtls-100c', 'perSecond'],
  ['put-256b-3m-mtls-100c', 'cpuUs'],
  ['range-linearizable-3m-mtls-100c', 'perSecond'],
  ['idle-1m-plain', 'residentBytes'],
  ['large-compaction', 'actionMs'],
  ['large-compaction', 'anonymousBytes'],
  ['large-restart-sigkill', 'startMs'],
  ['large-defragmentation', 'longestStallMs'],
] as const;

/** The README has no rounds, so its ratio is one that readers can compute from the row. */
function withRatioOfMedians(finding: Finding): Finding {
  const { comparison, medians, measure } = finding;
  const ratio = asShown(measure.figure, medians.ours) / asShown(measure.figure, medians.etcd);
  return { ...finding, comparison: comparison && { ...comparison, ratio } };
}

/** @throws Error if the markers are missing */
export function withFigures(readme: string, results: Results): string {
  const [from, to] = [readme.indexOf(BEGIN), readme.indexOf(END)];
  if (from < 0 || to < from) throw new Error(`README.md must contain ${BEGIN} and ${END}`);
  const { commit, machine, versions, rows } = results;
  const findings = FIGURES.map(([name, figure]) => findingOf(rows, name, figure));
  const measured = findings.filter(({ comparison }) => comparison !== undefined);
  const apiServer =
    versions.kubernetes === undefined ? '' : `, kube-apiserver ${versions.kubernetes}`;
  const block = [
    BEGIN,
    ...warningsOf(results),
    asMarkdown([HEAD, ...measured.map(withRatioOfMedians).map(findingCells)], 2),
    `Binnacle ${versions.binnacle} (commit ${commit})${apiServer} and etcd ${versions.etcd}, on ${machine}.`,
    ...originsOf(rows.filter(({ name }) => measured.some(({ entry }) => entry.name === name))),
  ];
  return `${readme.slice(0, from)}${block.join('\n\n')}\n\n${readme.slice(to)}`;
}
