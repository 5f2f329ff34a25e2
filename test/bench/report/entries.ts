/** The kinds of rows on the results page. */

export interface Measure {
  /** The name of the figure, which ends with its unit. */
  readonly figure: string;
  readonly label: string;
  /** Undefined for a figure that only gives context. */
  readonly better?: 'lower' | 'higher';
}

export interface Entry {
  /** The name of the workload. */
  readonly name: string;
  readonly title: string;
  readonly measures: readonly Measure[];
}

export interface Section {
  readonly title: string;
  readonly text: string;
  readonly entries: readonly Entry[];
}

export const lower = (figure: string, label: string): Measure => ({
  figure,
  label,
  better: 'lower',
});
export const higher = (figure: string, label: string): Measure => ({
  figure,
  label,
  better: 'higher',
});
export const entry = (name: string, title: string, ...measures: Measure[]): Entry => ({
  name,
  title,
  measures,
});

export const p99 = lower('p99Ms', 'p99 latency');
export const cpu = lower('cpuUs', 'CPU per request');
export const peak = lower('peakBytes', 'Peak memory');
export const anonymous = lower('anonymousBytes', 'Anonymous memory');
export const duration = lower('actionMs', 'Duration');
export const slowestPut = lower('longestStallMs', 'Slowest put');
export const start = lower('startMs', 'Time to the first read');
export const REQUESTS = [higher('perSecond', 'Requests per second'), p99, cpu];
export const FLOOD = [
  lower('calmP99Ms', 'p99 latency before the flood'),
  lower('p99Ms', 'p99 latency during the flood'),
  higher('floodPerSecond', 'Flood requests per second'),
];

export const STORE = [lower('cpuMillicores', 'CPU'), lower('residentBytes', 'Resident memory')];
export const WRITES = [
  ...STORE,
  lower('p50Ms', 'Median write latency'),
  lower('p99Ms', 'p99 write latency'),
];
export const LOADING = [
  lower('storeCpuUs', 'CPU'),
  peak,
  lower('peakAnonymousBytes', 'Peak anonymous memory'),
  lower('startMs', 'Time until the watch cache is full'),
];

const COPIES = {
  defragmentation: 'Defragmentation',
  hashkv: 'HashKV',
  'snapshot-save': '`etcdctl snapshot save`',
  'backup-job': 'Backup job',
  'join-20-puts': 'New member',
};

export const copying = (group: string, size: string, ...names: (keyof typeof COPIES)[]): Entry[] =>
  names.map((name) => entry(`${group}-${name}`, `${COPIES[name]}, ${size}`, duration, slowestPut));

export const command = (name: string, title: string): Entry =>
  entry(
    `command-${name}-1m-plain`,
    `\`${title}\``,
    lower('clientCpuUs', 'CPU'),
    lower('workCpuUs', 'CPU without the start'),
  );

export const bulk = (name: string, title: string): Entry =>
  entry(`bulk-${name}-1m-plain`, title, cpu, lower('bystanderMs', 'Bystander’s slowest read'));
