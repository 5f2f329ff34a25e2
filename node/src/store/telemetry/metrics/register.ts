// Registers metrics that are read from plain counters at scrape time. prom-client's own metrics
// look up labels and build strings on every update.
import type { Histogram, Registry } from 'prom-client';
import { printable, type Distribution } from '../../../foundation/base/index.ts';

export type Labels<Name extends string = string> = Readonly<Record<Name, string>>;
type Eventually<T> = T | Promise<T>;

interface Descriptor {
  readonly type: 'gauge' | 'counter' | 'histogram';
  readonly name: string;
  readonly help: string;
  /** Declared for the metrics reference, which also lists metrics that have no series yet. */
  readonly labelNames: readonly string[];
}

/** For a metric without labels. If `read` returns undefined, no series is exported. */
const scalar =
  (type: 'gauge' | 'counter') =>
  (
    registry: Registry,
    name: string,
    help: string,
    read: () => Eventually<number | undefined>,
  ): void =>
    register(registry, { type, name, help, labelNames: [] }, async () => {
      const value = await read();
      return value === undefined ? [] : [{ labels: {}, value }];
    });

/** For a metric with labels. `read` returns one value per series. */
const vector =
  (type: 'gauge' | 'counter') =>
  <const Name extends string>(
    registry: Registry,
    name: string,
    help: string,
    labelNames: readonly Name[],
    read: () => Eventually<readonly (readonly [Labels<NoInfer<Name>>, number])[]>,
  ): void =>
    register(registry, { type, name, help, labelNames }, async () =>
      (await read()).map(([labels, value]) => ({ labels: printableLabels(labels), value })),
    );

/**
 * Labels can contain key prefixes. Text that already looks like an escape is escaped too, so that
 * two series never collide.
 */
const printableLabels = (labels: Labels): Labels =>
  Object.fromEntries(
    Object.entries(labels).map(([name, text]) => [
      name,
      printable(text.replaceAll('\\u', '\\u005cu')),
    ]),
  );

export const registerGauge = scalar('gauge');
export const registerCounter = scalar('counter');
export const registerGaugeVec = vector('gauge');
export const registerCounterVec = vector('counter');

function register(
  registry: Registry,
  descriptor: Descriptor,
  samples: () => Promise<readonly object[]>,
): void {
  const { name, help, type } = descriptor;
  const get = async () => ({ name, help, type, aggregator: 'sum', values: await samples() });
  // The registry uses only `name` and `get`.
  registry.registerMetric({ ...descriptor, get } as unknown as Histogram);
}

export interface HistogramSeries extends Pick<Distribution, 'bounds' | 'sum'> {
  readonly labels?: Labels;
  readonly counts: ArrayLike<number>;
}

/** As in etcd, omits a series that has no observations. */
export function ifObserved(
  labels: Labels,
  { bounds, counts, sum }: HistogramSeries,
): HistogramSeries[] {
  return Array.from(counts).some((count) => count > 0) ? [{ labels, bounds, counts, sum }] : [];
}

/** Registers a histogram whose series are read at scrape time. */
export function registerHistogram(
  registry: Registry,
  name: string,
  help: string,
  labelNames: readonly string[],
  read: () => Iterable<HistogramSeries>,
): void {
  register(registry, { type: 'histogram', name, help, labelNames }, async () =>
    [...read()].flatMap((series) => samplesOf(name, series)),
  );
}

/** Prometheus buckets are cumulative. */
function samplesOf(name: string, { labels = {}, bounds, counts, sum }: HistogramSeries) {
  let count = 0;
  const buckets = [...bounds.map(boundText), '+Inf'].map((le, place) => {
    count += counts[place] ?? 0;
    return { metricName: `${name}_bucket`, labels: { ...labels, le }, value: count };
  });
  return [
    ...buckets,
    { metricName: `${name}_sum`, labels, value: sum },
    { metricName: `${name}_count`, labels, value: count },
  ];
}

/** Formats the bound as Go does, because a different `le` text would be a different series. */
function boundText(bound: number): string {
  if (bound < 1e6) return String(bound);
  return bound.toExponential().replace(/\+(\d)$/, '+0$1');
}
