/** Generates the figures in README.md. */
import { isDeepStrictEqual } from 'node:util';
import type { Results } from '../lib/results.ts';
import { asMarkdown } from '../lib/table.ts';
import { findingOf } from './finding.ts';
import { findingCells, HEAD, originsOf, warningsOf } from './page.ts';

const BEGIN = '<!-- Start of the figures that `npm run bench` generates. Do not edit. -->';
const END = '<!-- End of the generated figures. -->';

const FIGURES = [
  ['apiserver-500-nodes-3m', 'cpuMillicores'],
  ['apiserver-500-nodes-3m', 'residentBytes'],
  ['apiserver-500-nodes-3m', 'p50Ms'],
  ['apiserver-500-nodes-3m', 'p99Ms'],
  ['settled-apiserver-100-nodes-3m', 'cpuMillicores'],
  ['settled-apiserver-500-nodes-3m', 'cpuMillicores'],
  ['apiserver-failover-3m', 'gapMs'],
  ['apiserver-start-range-1m', 'peakBytes'],
  ['put-256b-3m-mtls-100c', 'perSecond'],
  ['range-linearizable-3m-mtls-100c', 'perSecond'],
  ['idle-1m-plain', 'residentBytes'],
] as const;

/** If one earlier run has measured all the README's figures, they are presented as that run's. */
function ofOneRun(results: Results): Results {
  const shown = results.rows.filter((row) => FIGURES.some(([name]) => name === row.name));
  const origin = shown[0]?.origin;
  if (origin === undefined || shown.some((row) => !isDeepStrictEqual(row.origin, origin)))
    return results;
  return { ...origin, rows: shown.map(({ name, rounds }) => ({ name, rounds })) };
}

/** @throws Error if the markers are missing */
export function withFigures(readme: string, stored: Results): string {
  const results = ofOneRun(stored);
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
    ...originsOf(rows.filter((row) => measured.some(({ entry }) => entry.name === row.name))),
  ];
  return `${readme.slice(0, from)}${block.join('\n\n')}\n\n${readme.slice(to)}`;
}
