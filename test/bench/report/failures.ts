/** The failure table, for the results page. */
import { FAILURE_CASES, type FailureCase } from '../failures/cases.ts';
import { SLOW_MS } from '../failures/load.ts';
import { hasFailed, median } from '../lib/statistics.ts';
import { asMarkdown, type Row } from '../lib/table.ts';
import type { Server } from '../lib/workload.ts';
import { withUnit } from './finding.ts';

const SERVERS = ['ours', 'etcd'] as const;
const HEAD = ['Fault', 'Endpoints', 'Binnacle', 'etcd'];

function summaryOf(rows: readonly Row[]): string {
  const measured = rows.filter(({ name }) => FAILURE_CASES.some((one) => one.name === name));
  const rounds = Math.min(...measured.map((row) => row.rounds.length));
  const source = rounds === 1 ? 'in a single round' : `as the median of ${rounds} rounds`;
  return [
    'kube-apiserver receives 924 requests in 22 s, during which one of three members has a fault for 15 s.',
    `Each cell counts the requests that **failed / took longer than ${SLOW_MS} ms**, ${source}.`,
  ].join('\n');
}

const medianOf = ({ rounds }: Row, server: Server, figure: string): number =>
  median(rounds.flatMap((round) => round[server][figure] ?? []));

/** Only the head, if no failure was measured. */
export function failureCells(rows: readonly Row[]): string[][] {
  const lines = FAILURE_CASES.flatMap((failure) =>
    rows.filter(({ name }) => name === failure.name).map((row) => cellsOf(failure, row)),
  );
  return [[...HEAD, 'Binnacle’s watch', 'etcd’s watch'], ...lines];
}

function cellsOf({ title, endpoints }: FailureCase, row: Row): string[] {
  const pairs = (...figures: string[]): string[] =>
    SERVERS.map((server) => {
      if (row.rounds.some((round) => hasFailed(round[server]))) return 'run failed';
      const texts = figures.map((figure) => {
        const value = medianOf(row, server, figure);
        return figure.endsWith('Ms') || Number.isNaN(value) ? withUnit(figure, value) : value;
      });
      return texts.join(' / ');
    });
  return [
    title,
    endpoints,
    ...pairs('failedRequests', 'slowRequests'),
    ...pairs('eventDelayMs', 'brokenWatches'),
  ];
}

export function failureSection(rows: readonly Row[]): string[] {
  if (failureCells(rows).length === 1) return [];
  const details = [
    'The API server has all three endpoints, or only that of its local member, as with kubeadm. The watch columns show the longest delay of an event, and how',
    'often the watch broke. No server can save a write that is in flight to a killed member, or a request that is sent to a host without power.',
  ];
  return [
    '## When one member fails',
    summaryOf(rows),
    details.join('\n'),
    asMarkdown(failureCells(rows), 2),
  ];
}
