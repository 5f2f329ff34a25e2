/** One published figure of one workload, on both servers. */
import { compare, median, type Comparison, type Round } from '../lib/statistics.ts';
import { number, type Row } from '../lib/table.ts';
import type { Server } from '../lib/workload.ts';
import type { Entry, Measure } from './entries.ts';
import { ENTRIES } from './published.ts';

export interface Finding {
  readonly entry: Entry;
  readonly measure: Measure;
  /** The rounds in which both servers have the figure. */
  readonly rounds: readonly Round[];
  /** Its ratio is that of the medians as they are printed, so that readers can check it. */
  readonly comparison: Comparison | undefined;
  /** A server has a median even if the other one always failed. */
  readonly medians: Readonly<Record<Server, number>>;
  /** Whether the operation was abandoned in any round, so that its duration is a lower bound. */
  readonly timedOut: Readonly<Record<Server, boolean>>;
}

/** @throws Error if the figure is not published */
export function findingOf(rows: readonly Row[], name: string, figure: string): Finding {
  const entry = ENTRIES.find((each) => each.name === name);
  const measure = entry?.measures.find((each) => each.figure === figure);
  if (entry === undefined || measure === undefined)
    throw new Error(`${figure} of ${name} is not published`);
  const all = rows.find((row) => row.name === name)?.rounds ?? [];
  const comparison = compare(all, figure);
  const medianOf = (server: Server): number =>
    comparison?.[server] ?? median(all.flatMap((round) => round[server][figure] ?? []));
  const hasTimedOut = (server: Server): boolean =>
    figure === 'actionMs' && all.some((round) => round[server]['timedOut'] === 1);
  return {
    entry,
    measure,
    rounds: all.filter(({ ours, etcd }) => figure in ours && figure in etcd),
    comparison: comparison && { ...comparison, ratio: ratioAsShown(figure, comparison) },
    medians: { ours: medianOf('ours'), etcd: medianOf('etcd') },
    timedOut: { ours: hasTimedOut('ours'), etcd: hasTimedOut('etcd') },
  };
}

function ratioAsShown(figure: string, { ours, etcd }: Comparison): number {
  const mine = asShown(figure, ours);
  const other = asShown(figure, etcd);
  return mine === other ? 1 : mine / other;
}

export function findingsOf(rows: readonly Row[], entries: readonly Entry[]): Finding[] {
  return entries.flatMap(({ name, measures }) =>
    measures.map(({ figure }) => findingOf(rows, name, figure)),
  );
}

/** The cells Binnacle, etcd and Ratio. */
export function valueCells({ measure, medians, comparison, timedOut }: Finding): string[] {
  const cell = (server: Server): string => {
    const value = withUnit(measure.figure, medians[server]);
    return timedOut[server] ? `timed out (${value})` : value;
  };
  const hasRatio = measure.better !== undefined && !timedOut.ours && !timedOut.etcd;
  return [cell('ours'), cell('etcd'), hasRatio ? shortRatio(comparison?.ratio ?? NaN) : '–'];
}

export function shortRatio(ratio: number): string {
  return ratio > 0 && ratio < 0.01 ? '<0.01' : number(ratio);
}

/** By the suffix of a figure's name: its units, each with its size. */
const UNITS: Readonly<Record<string, Readonly<Record<string, number>>>> = {
  Us: { ' µs': 1, ' ms': 1e3, ' s': 1e6 },
  Ms: { ' ms': 1, ' s': 1e3 },
  Bytes: { ' MiB': 2 ** 20, ' GiB': 2 ** 30 },
  Percent: { '%': 1 },
  Millicores: { ' millicores': 1 },
  Cores: { ' cores': 1 },
};

export function withUnit(figure: string, value: number): string {
  if (!Number.isFinite(value)) return '–';
  const [unit, size] = unitOf(figure, value);
  return `${number(value / size)}${unit}`;
}

/** Rounds a value as `withUnit` does. */
function asShown(figure: string, value: number): number {
  const [, size] = unitOf(figure, value);
  return Number(number(value / size).replaceAll(',', '')) * size;
}

function unitOf(figure: string, value: number): [unit: string, size: number] {
  const suffix = Object.keys(UNITS).find((each) => figure.endsWith(each)) ?? '';
  const units = Object.entries(UNITS[suffix] ?? {});
  return units.findLast(([, each]) => value >= each) ?? units[0] ?? ['', 1];
}
