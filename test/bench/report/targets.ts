/** The performance targets, and whether a run meets them. */
import type { Cells, Row } from '../lib/table.ts';
import { asShown, findingOf, shortRatio, valueCells, withUnit, type Finding } from './finding.ts';

interface Bound {
  describe(figure: string): string;
  /** Undefined if the figures that it needs are missing. */
  isMet(finding: Finding): boolean | undefined;
  /** Whether the printed figure equals the limit, so that it shows neither result. */
  isAtLimit?(finding: Finding): boolean;
}

const atMost = (limit: number): Bound => ({
  describe: (figure) => `≤ ${withUnit(figure, limit).replace(/\.0+(?!\d)/, '')}`,
  isMet: ({ medians }) => (Number.isNaN(medians.ours) ? undefined : medians.ours <= limit),
  isAtLimit: ({ measure, medians }) => asShown(measure.figure, medians.ours) === limit,
});

const showsRatio =
  (limit: number) =>
  ({ comparison }: Finding) =>
    shortRatio(comparison?.ratio ?? NaN) === shortRatio(limit);

const timesEtcd = (limit: number): Bound => ({
  describe: () => (limit === 1 ? '≤ etcd' : `≤ ${limit} × etcd`),
  isMet: ({ comparison }) => (comparison === undefined ? undefined : comparison.ratio <= limit),
  isAtLimit: showsRatio(limit),
});

const atLeastTimesEtcd = (limit: number): Bound => ({
  describe: () => `≥ ${limit} × etcd`,
  isMet: ({ comparison }) => (comparison === undefined ? undefined : comparison.ratio >= limit),
  isAtLimit: showsRatio(limit),
});

const completes: Bound = {
  describe: () => 'Completes',
  isMet: ({ medians, timedOut }) => (Number.isNaN(medians.ours) ? undefined : !timedOut.ours),
};

const MIB = 2 ** 20;

type Target = readonly [workload: string, figure: string, bound: Bound];

function controlPlaneTargets(members: '1m' | '3m'): Target[] {
  return ['idle', '100-nodes', '500-nodes'].flatMap((size): Target[] => {
    const name = `apiserver-${size}-${members}`;
    const latencies = size === 'idle' ? [] : ['p50Ms', 'p99Ms'];
    return [
      [name, 'cpuMillicores', timesEtcd(0.6)],
      [name, 'residentBytes', timesEtcd(1.4)],
      ...latencies.map((figure): Target => [name, figure, timesEtcd(1)]),
    ];
  });
}

const TARGETS: readonly Target[] = [
  ...controlPlaneTargets('3m'),
  ...controlPlaneTargets('1m'),
  ['apiserver-failover-3m', 'gapMs', timesEtcd(1)],
  ['apiserver-start-range-1m', 'storeCpuUs', timesEtcd(0.5)],
  ['apiserver-start-range-1m', 'peakBytes', timesEtcd(0.5)],
  ['apiserver-start-stream-1m', 'storeCpuUs', timesEtcd(0.5)],
  ['apiserver-start-stream-1m', 'peakBytes', timesEtcd(0.5)],
  ['kubernetes-profile-3m-mtls', 'cpuUs', timesEtcd(0.5)],
  ['kubernetes-profile-3m-mtls', 'peakBytes', timesEtcd(1.4)],
  ['kubernetes-profile-3m-mtls', 'p50Ms', timesEtcd(1)],
  ['kubernetes-profile-3m-mtls', 'p99Ms', timesEtcd(1)],
  ['kubernetes-capacity-3m-mtls', 'nodes', atLeastTimesEtcd(2)],
  ['large-compaction', 'actionMs', timesEtcd(1)],
  ['large-compaction', 'longestStallMs', atMost(250)],
  ['large-compaction', 'anonymousBytes', timesEtcd(0.4)],
  ['large-restart-sigterm', 'startMs', timesEtcd(0.25)],
  ['large-restart-sigkill', 'startMs', timesEtcd(0.25)],
  ['large-hashkv', 'actionMs', timesEtcd(1.5)],
  ['large-hashkv', 'longestStallMs', atMost(250)],
  ['large-defragmentation', 'actionMs', timesEtcd(1)],
  ['large-defragmentation', 'longestStallMs', atMost(250)],
  ['large-join-20-puts', 'actionMs', completes],
  ['large-join-5mb', 'actionMs', completes],
  ['sustained-overwrite-1m-plain', 'growthPercent', atMost(10)],
  ['slow-leader-disk-3m-plain', 'afterP99Ms', atMost(100)],
  ['idle-1m-plain', 'residentBytes', atMost(80 * MIB)],
  ['idle-1m-plain', 'anonymousBytes', atMost(35 * MIB)],
  ['range-linearizable-1m-plain-1000c', 'peakBytes', atMost(150 * MIB)],
  ['put-256b-1m-plain-1000c', 'peakBytes', atMost(150 * MIB)],
  ['ctl-get-1m-plain', 'clientCpuUs', atMost(120_000)],
  ['ctl-health-1m-mtls', 'clientCpuUs', timesEtcd(4)],
  ['first-puts-3m-mtls-1000c', 'p99Ms', timesEtcd(1)],
];

export function targetCells(rows: readonly Row[]): Cells {
  const lines = TARGETS.map(([name, figure, bound]) => {
    const finding = findingOf(rows, name, figure);
    const isMet = bound.isMet(finding);
    const result = isMet === undefined ? 'Not measured' : isMet ? 'Met' : 'Missed';
    const verdict = bound.isAtLimit?.(finding) === true ? 'At the limit' : result;
    const { title, measure } = finding;
    return [title, measure.label, ...valueCells(finding), bound.describe(figure), verdict];
  });
  return [['Workload', 'Measure', 'Binnacle', 'etcd', 'Ratio', 'Target', 'Result'], ...lines];
}
