/** Formats results for a terminal and as Markdown. */
import { compare, throughputLimit, type Round } from './statistics.ts';

/** One workload's results, from lib/session.ts or results/latest.json. */
export interface Row {
  readonly name: string;
  readonly rounds: readonly Round[];
}

interface Column {
  readonly title: string;
  readonly figure: string;
  readonly divisor: number;
}

const columns: readonly Column[] = [
  { title: 'requests/s', figure: 'perSecond', divisor: 1 },
  { title: 'p50 ms', figure: 'p50Ms', divisor: 1 },
  { title: 'p99 ms', figure: 'p99Ms', divisor: 1 },
  { title: 'CPU µs', figure: 'cpuUs', divisor: 1 },
  { title: 'peak MiB', figure: 'peakBytes', divisor: 1024 * 1024 },
  { title: 'disk B', figure: 'writtenBytes', divisor: 1 },
];

/** Figures that already have a column or need none. */
const shown = new Set([
  ...columns.map((column) => column.figure),
  ...['operations', 'seconds', 'maxMs', 'generatorCpuUs', 'failed'],
]);

export type Cells = readonly (readonly string[])[];

/**
 * A header and one row per workload, with both servers' values and their ratio. `limit` is the
 * highest throughput ratio that the generator allows.
 */
export function resultCells(rows: readonly Row[]): Cells {
  const head = ['workload', ...columns.flatMap(({ title }) => [title, 'etcd', 'ratio']), 'limit'];
  const lines = rows.map(({ name, rounds }) => {
    const cells = columns.flatMap(({ figure, divisor }) => {
      const found = compare(rounds, figure);
      if (found === undefined) return ['', '', ''];
      return [number(found.ours / divisor), number(found.etcd / divisor), ratio(found.ratio)];
    });
    const limit = throughputLimit(rounds);
    return [name, ...cells, limit === undefined ? '' : ratio(limit)];
  });
  return [head, ...lines];
}

/** The figures that only some workloads have. */
export function ownFigureCells(rows: readonly Row[]): Cells {
  const lines = rows.flatMap(({ name, rounds }) => {
    const figures = Object.keys(rounds[0]?.ours ?? {}).filter((figure) => !shown.has(figure));
    return figures.flatMap((figure) => {
      const found = compare(rounds, figure);
      if (found === undefined) return [];
      return [[name, figure, number(found.ours), number(found.etcd), ratio(found.ratio)]];
    });
  });
  return lines.length === 0 ? [] : [['workload', 'figure', 'Binnacle', 'etcd', 'ratio'], ...lines];
}

/** Pads the columns. The first is left-aligned. */
export function asText(cells: Cells): string {
  const widths = widthsOf(cells);
  return cells
    .map((line) =>
      line
        .map((cell, i) => (i === 0 ? cell.padEnd(widths[i] ?? 0) : cell.padStart(widths[i] ?? 0)))
        .join('  ')
        .trimEnd(),
    )
    .join('\n');
}

/** @param textColumns how many columns are left-aligned */
export function asMarkdown(cells: Cells, textColumns = 1): string {
  const [head = [], ...lines] = cells;
  const line = (words: readonly string[]): string => `| ${words.join(' | ')} |`;
  const rule = head.map((_, i) => (i < textColumns ? '---' : '--:'));
  return [line(head), line(rule), ...lines.map(line)].join('\n');
}

function widthsOf(cells: Cells): number[] {
  const widths: number[] = [];
  for (const line of cells) {
    line.forEach((cell, i) => (widths[i] = Math.max(widths[i] ?? 0, cell.length)));
  }
  return widths;
}

/** Three significant digits, without rounding the integer part. */
export function number(value: number): string {
  if (!Number.isFinite(value)) return '–';
  const size = Math.abs(value);
  const digits = size >= 100 || size === 0 ? 0 : size >= 10 ? 1 : 2;
  return value.toLocaleString('en-US', {
    minimumFractionDigits: digits,
    maximumFractionDigits: digits,
  });
}

function ratio(value: number): string {
  return Number.isFinite(value) ? value.toFixed(2) : '–';
}
