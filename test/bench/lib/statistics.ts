/** Medians, and ratios of figures that were measured round by round. */

/** NaN for an empty list. */
export function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  const upper = sorted[Math.floor(sorted.length / 2)] ?? NaN;
  const lower = sorted[Math.ceil(sorted.length / 2) - 1] ?? NaN;
  return (lower + upper) / 2;
}

/** One server's results in one round. Names end with their unit. */
export type Figures = Readonly<Record<string, number>>;

/** Takes the place of a server's figures. A server that has not run yet has none. */
export const FAILED: Figures = { failed: 1 };

export const hasFailed = (figures: Figures): boolean => 'failed' in figures;

export const isMeasured = (figures: Figures = {}): boolean => 'operations' in figures;

export interface Round {
  readonly ours: Figures;
  readonly etcd: Figures;
}

export interface Comparison {
  /** Medians over the rounds. */
  readonly ours: number;
  readonly etcd: number;
  /** The median of the rounds' ratios, ours over etcd's. */
  readonly ratio: number;
}

/**
 * Compares one figure. Each ratio is taken within a round, so that changes in machine speed affect
 * both servers. Returns undefined if no round has the figure for both, and treats 0/0 as 1.
 */
export function compare(rounds: readonly Round[], figure: string): Comparison | undefined {
  const pairs = rounds.flatMap(({ ours, etcd }) => {
    const mine = ours[figure];
    const other = etcd[figure];
    return mine === undefined || other === undefined ? [] : [{ mine, other }];
  });
  if (pairs.length === 0) return undefined;
  return {
    ours: median(pairs.map(({ mine }) => mine)),
    etcd: median(pairs.map(({ other }) => other)),
    ratio: median(pairs.map(({ mine, other }) => (mine === other ? 1 : mine / other))),
  };
}

/**
 * The highest possible throughput ratio, given the CPU that the load generator itself needs;
 * undefined if that is unknown.
 */
export function throughputLimit(rounds: readonly Round[]): number | undefined {
  const limits = rounds.flatMap(({ etcd }) => {
    const { cpuUs, generatorCpuUs } = etcd;
    if (cpuUs === undefined || generatorCpuUs === undefined || generatorCpuUs <= 0) return [];
    return [(cpuUs + generatorCpuUs) / generatorCpuUs];
  });
  return limits.length === 0 ? undefined : median(limits);
}
